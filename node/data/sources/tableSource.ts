/**
 * A record source backed by a DuckDB table. It yields the codes of the schema's columns and, on request, the
 * raw and canonical codes of all columns.
 */

import bindings, { type DataChunk, type Vector } from "@duckdb/node-bindings";
import type { ColumnChunk, PassHints, RecordSource, SourcePart, SourceTexts } from "#src/data/columns.ts";
import type { Floats } from "#src/data/dataset.ts";
import { digestColumn } from "#src/data/features/embeddedCells.ts";
import { BETWEEN_KEY_COLUMNS } from "#src/data/features/keyColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { noHashes } from "#src/data/hashing/textHash.ts";
import { type PersonColumn, personHashesOfBytes } from "#src/data/persons/personIds.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { hashKeyBytes } from "#src/data/survey/repeatedKeys.ts";
import { MAX_NARROW_COLUMNS } from "../files/limits.ts";
import { buildCommaTest, type KnownFormats } from "../files/storedNumbers.ts";
import { type Asked, ColumnPlan } from "./columnPlan.ts";
import type { CellCounts } from "./columns/cellCounts.ts";
import { columnCodes } from "./columns/columnCodes.ts";
import { NumberColumn } from "./columns/numberColumn.ts";
import { ChunkCells, textsOf, wholeText } from "./engine/chunkTexts.ts";
import { engineChunks } from "./engine/engineChunks.ts";
import type { LockedEngine } from "./engine/lockedEngine.ts";
import { describedColumns } from "./engine/rowNames.ts";
import { sqlText } from "./engine/sql.ts";
import { inOrderOfNames, labelColumn, type Table, withLengths } from "./engine/table.ts";
import { isNumeric, tableTexts, textSql, withCommas } from "./engine/tableTexts.ts";

const ENGINE_CHUNK_ROWS = bindings.vector_size();

export interface TableSourceOptions extends KnownFormats {
	/** Whether to return {@link ColumnChunk.raw}. */
	readonly raw: boolean;
	/** Whether to return {@link ColumnChunk.cells}. */
	readonly cells?: boolean;
	/** Whether to return {@link ColumnChunk.written}. */
	readonly written?: boolean;
	/** Read only the key and person columns. */
	readonly keysOnly?: boolean;
	/** Receives the cells of every pass. */
	readonly counts?: CellCounts | undefined;
}

export class TableSource implements RecordSource {
	readonly name: string;
	readonly columns: readonly string[];
	readonly allColumns: readonly string[];
	readonly allPlaces: readonly number[];
	readonly cellColumns: readonly string[];
	readonly records: number | undefined;
	readonly texts: SourceTexts;
	readonly #engine: LockedEngine;
	readonly #table: Table;
	readonly #asked: readonly Asked[];
	/** Indices of the pass's buffers. */
	readonly #features: readonly number[];
	readonly #label: number | undefined;
	readonly #raw: readonly number[];
	readonly #cells: readonly number[];
	readonly #cellDigests: readonly (number | undefined)[];
	readonly #written: readonly (number | undefined)[];
	readonly #counts: CellCounts | undefined;
	readonly #counted: readonly number[];
	readonly #rooms: number;
	readonly #key: string | undefined;
	readonly #person: (PersonColumn & { readonly sql: string }) | undefined;
	#closed = false;

	/** @throws AlthingError `data.wrong_columns` and the like: see sourceColumns */
	constructor(
		engine: LockedEngine,
		stored: Table,
		description: DatasetSchema,
		{ raw, cells = false, written = false, keysOnly = false, counts, formats, stated }: TableSourceOptions,
	) {
		const table = withCommas(withLengths(stored, formats), buildCommaTest({ formats, stated }));
		const described = describedColumns(description, table.columns, table.name);
		const keys = described.keys.map(({ place }) => textSql(table.columns[place]!));
		const { features, label } = keysOnly ? { features: [], label: undefined } : described;
		this.name = table.name;
		this.columns = features.map(({ name }) => name);
		this.records = table.records;
		this.#engine = engine;
		this.#table = table;
		this.texts = tableTexts(engine, table);
		const plan = new ColumnPlan(table, columnCodes(formats, table.notation));
		this.#features = features.map(({ place, as }) => plan.code(place, as));
		this.#label = label && plan.code(label.place, labelColumn(description));
		this.#key = keys.length === 0 ? undefined : keys.join(` || ${sqlText(BETWEEN_KEY_COLUMNS)} || `);
		this.#person = described.person && personColumn(table, described.person.place);
		const byName = inOrderOfNames(table.columns.map(({ name, hashedAs = name }) => hashedAs));
		this.allColumns = byName.map(({ name }) => name);
		this.allPlaces = byName.map(({ place }) => place);
		this.#raw = raw ? byName.map(({ place }) => plan.value(place)) : [];
		const ownColumns = byName.filter(({ place }) => !table.columns[place]!.isRowNames);
		this.cellColumns = ownColumns.map(({ name }) => name);
		this.#cells = cells ? ownColumns.map(({ place }) => plan.canonical(place)) : [];
		this.#cellDigests = features.map(({ place, as }) => {
			const digested = cells ? digestColumn(as) : undefined;
			return digested && plan.code(place, digested);
		});
		const read = [...features, ...(label ? [{ ...label, as: labelColumn(description) }] : [])];
		this.#written = written ? read.map(({ place, as }) => plan.written(place, as)) : [];
		this.#counts = counts;
		this.#counted = counts?.places.map((place) => plan.text(place, counts.codeOf(place))) ?? [];
		this.#rooms = plan.rooms;
		this.#asked = plan.asked();
	}

	async parts(): Promise<readonly SourcePart[] | undefined> {
		const { seekable } = this.#table;
		if (seekable === undefined) return undefined;
		const result = await this.#engine.connection.runAndReadAll(seekable.parts).catch((error: unknown) => {
			throw this.#table.explain(error);
		});
		let first = 0;
		return result.getRows().map(([count]) => {
			const rows = Number(count);
			first += rows;
			return { first: first - rows, rows };
		});
	}

	async *chunks(parts?: readonly SourcePart[], hints: PassHints = {}): AsyncIterable<ColumnChunk> {
		const { seekable } = this.#table;
		const raw = new Set(this.#raw);
		// A wide table often has few records.
		const records = this.#rooms > MAX_NARROW_COLUMNS ? this.records : undefined;
		const length = Math.min(ENGINE_CHUNK_ROWS, records ?? ENGINE_CHUNK_ROWS);
		const room = Array.from({ length: this.#rooms }, (_, place) =>
			raw.has(place) ? new Float32Array(length) : new Float64Array(length),
		);
		if (parts === undefined || seekable === undefined) {
			yield* this.#chunksOf(this.#table, room, hints);
			return;
		}
		for (const { first, rows } of parts) {
			const within = `${seekable.place} BETWEEN ${first} AND ${first + rows - 1}`;
			const part = { ...this.#table, from: `${seekable.from} WHERE ${within}`, records: rows };
			let read = 0;
			for await (const chunk of this.#chunksOf(part, room, hints, first)) {
				yield { ...chunk, first: first + read };
				read += chunk.rows;
			}
		}
	}

	/** @param first the index of the table's first record in the source */
	async *#chunksOf(
		table: Table,
		room: readonly Floats[],
		{ lazy, features, raw, hashedKeys }: PassHints,
		first = 0,
	): AsyncIterable<ColumnChunk> {
		const person = this.#person;
		const ids = [this.#key, person?.sql].filter((sql) => sql !== undefined);
		const asked = features === undefined ? this.#asked : this.#askedFor(features, raw);
		const wanted = [...asked.map(({ sql }) => sql), ...ids];
		const columns = asked.map(({ reader, into }) => ({
			reader,
			codes: into.map((place) => room[place]!),
		}));
		const bufferAt = (place: number | undefined) =>
			place === undefined ? undefined : (room[place] as Float64Array);
		const [cellDigests, written] = [this.#cellDigests.map(bufferAt), this.#written.map(bufferAt)];
		let read = first;
		const chunks = engineChunks(this.#engine, table, wanted, (chunk, rows) => {
			copyColumns(chunk, rows, columns);
			const keys = this.#key && bindings.data_chunk_get_vector(chunk, asked.length);
			return {
				rows,
				...(person && {
					persons: personsIn(bindings.data_chunk_get_vector(chunk, wanted.length - 1), rows, person, read),
				}),
				columns: this.#features.map((place) => room[place] as Float64Array),
				labels: this.#label === undefined ? new Float64Array(rows) : (room[this.#label] as Float64Array),
				...(this.#raw.length === 0 ? {} : { raw: this.#raw.map((place) => room[place] as Float32Array) }),
				...(this.#cells.length === 0
					? {}
					: { cells: this.#cells.map((place) => room[place] as Float64Array) }),
				...(cellDigests.some(Boolean) && { cellDigests }),
				...(written.length > 0 && { written }),
				...(keys ? keysIn(keys, rows, hashedKeys) : {}),
			};
		});
		for await (const chunk of chunks) {
			read += chunk.rows;
			for (const place of this.#counted) this.#counts!.add(room[place]!, chunk.rows);
			if (!lazy) decodeNumbers(0, chunk.rows, columns);
			yield lazy ? { ...chunk, decode: (row) => decodeNumbers(row, row + 1, columns) } : chunk;
		}
	}

	/** Leaves out the expressions that only serve other features. One always remains, to count the rows. */
	#askedFor(features: readonly number[], raw: readonly number[] | undefined): readonly Asked[] {
		const [readFeatures, readRaw] = [new Set(features), raw && new Set(raw)];
		const unread = new Set([
			...this.#features.filter((_, i) => !readFeatures.has(i)),
			...this.#raw.filter((_, i) => readRaw?.has(i) === false),
		]);
		const asked = this.#asked.filter(({ into }) => into.some((room) => !unread.has(room)));
		return asked.length > 0 ? asked : this.#asked.slice(0, 1);
	}

	interrupt(): void {
		this.#engine.connection.interrupt();
	}

	async close(): Promise<void> {
		if (this.#closed) return;
		this.#closed = true;
		this.#engine.close();
	}
}

/** Describes a table's person column, with the SQL for its cells as text. */
function personColumn(
	table: Pick<Table, "name" | "columns">,
	place: number,
): PersonColumn & { readonly sql: string } {
	const column = table.columns[place]!;
	const type = column.type === "FLOAT" ? "float32" : isNumeric(column) ? "number" : "text";
	return { source: table.name, name: column.name, type, sql: textSql(column) };
}

/** @param first the index of the chunk's first record in the source */
function personsIn(vector: Vector, rows: number, person: PersonColumn, first: number): Uint32Array {
	const cells = new ChunkCells(vector, rows);
	return personHashesOfBytes((row) => cells.seek(row), rows, person, first);
}

function keysIn(vector: Vector, rows: number, isHashed = false): Pick<ColumnChunk, "keys" | "keyHashes"> {
	if (!isHashed) return { keys: textsOf(vector, rows, normalKey) };
	const keyHashes = noHashes(rows);
	const cells = new ChunkCells(vector, rows);
	for (let row = 0; row < rows; row++) hashKeyBytes(cells.seek(row), keyHashes, row);
	return { keyHashes };
}

function normalKey(bytes: Buffer, start: number, end: number): string {
	const text = wholeText(bytes, start, end);
	// With one byte for each character, it is ASCII and so in composed form.
	return text.length === end - start ? text.trim() : normalText(text);
}

type Copied = Pick<Asked, "reader"> & { readonly codes: readonly Floats[] };

/**
 * Copies a chunk out of the engine's memory, which is freed with the chunk. Numbers are decoded afterward.
 */
function copyColumns(chunk: DataChunk, rows: number, columns: readonly Copied[]): void {
	for (const [column, { reader, codes }] of columns.entries()) {
		const vector = bindings.data_chunk_get_vector(chunk, column);
		if (reader instanceof NumberColumn) reader.hold(vector, rows);
		else reader.copy(vector, rows, codes);
	}
}

function decodeNumbers(from: number, to: number, columns: readonly Copied[]): void {
	for (const { reader, codes } of columns) if (reader instanceof NumberColumn) reader.decode(from, to, codes);
}
