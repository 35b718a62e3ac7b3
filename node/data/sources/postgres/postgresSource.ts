/** Streams a Postgres table through a server-side cursor, in a single read-only snapshot transaction. */

import type { Socket } from "node:net";
import type pg from "pg";
import { AlthingError } from "#crypto/error.ts";
import type { ColumnChunk, RecordSource, SourceTexts } from "#src/data/columns.ts";
import type { ReadColumn } from "#src/data/features/cellCodes.ts";
import type { DecidedFormats } from "#src/data/features/columnFormat.ts";
import { digestColumn } from "#src/data/features/embeddedCells.ts";
import { BETWEEN_KEY_COLUMNS } from "#src/data/features/keyColumns.ts";
import type { SourceColumns } from "#src/data/features/sourceColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { personHashes } from "#src/data/persons/personIds.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { canonicalText } from "../../files/canonicalCell.ts";
import { columnCodes } from "../columns/columnCodes.ts";
import { describedColumns, markingRowNames } from "../engine/rowNames.ts";
import { sqlName } from "../engine/sql.ts";
import { inOrderOfNames, labelColumn } from "../engine/table.ts";
import {
	type Cell,
	cellCodeOf,
	legacyRawCellCode,
	NOTATION,
	type PostgresColumn,
	postgresColumn,
	textOf,
	writtenCodeOf,
} from "./postgresCells.ts";
import { connect, explained, nameOf, type PostgresTable } from "./postgresConnection.ts";

const FETCHED_ROWS = 4096;

/**
 * Applied inside the transaction, because poolers such as PgBouncer reject startup parameters. Timeouts are
 * disabled, since a pass takes minutes. Settings that the server lacks are skipped.
 */
const SETTINGS = `SELECT set_config(name, CASE name WHEN 'extra_float_digits' THEN '3' WHEN 'DateStyle' THEN 'ISO' ELSE '0' END, true)
FROM pg_settings WHERE name IN ('extra_float_digits', 'DateStyle', 'statement_timeout', 'transaction_timeout', 'idle_in_transaction_session_timeout')`;

/** Queries the catalog, because information_schema omits materialized views. */
const COLUMNS = `SELECT a.attname, format_type(coalesce(nullif(t.typbasetype, 0), t.oid), NULL)
FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid JOIN pg_namespace n ON n.oid = c.relnamespace
JOIN pg_type t ON t.oid = a.atttypid
WHERE n.nspname = $1 AND c.relname = $2 AND c.relkind IN ('r', 'v', 'm', 'p', 'f') AND a.attnum > 0 AND NOT a.attisdropped
AND has_column_privilege(c.oid, a.attnum, 'SELECT') ORDER BY a.attnum`;

/**
 * @param authorities the certificates of `outbound.certificateAuthorities`, as PEM
 * @throws AlthingError `data.credentials`, `data.untrusted_server`, `data.access_refused`, `data.unreachable`,
 *   `data.unreadable`, `data.wrong_columns` and the like
 */
export async function openPostgres(
	table: PostgresTable,
	description: DatasetSchema,
	authorities?: readonly string[],
	written = false,
): Promise<RecordSource> {
	const name = nameOf(table);
	const { client, socket } = await connect(table, name, authorities);
	try {
		// These statements return only metadata, never a record's value.
		await client.query("BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ READ ONLY");
		await client.query(SETTINGS);
		const { rows } = await client.query<[string, string]>({
			text: COLUMNS,
			values: [table.schema, table.table],
			rowMode: "array",
		});
		if (rows.length === 0)
			throw new AlthingError(
				"data.unreadable",
				`${name} does not exist, or the role in ${table.credentialsFile} may not read it.`,
				{ source: name },
			);
		const columns = rows.map(([column, type]) => markingRowNames(postgresColumn(column, type)));
		const zone = columns.some(({ isZoned }) => isZoned) ? await sessionZone(client) : undefined;
		// Every type has a text form, which matches a CSV export of the table.
		const selected = columns.map((column) => `${sqlName(column.name)}::text`);
		const query = `SELECT ${selected.join(", ")} FROM ${sqlName(table.schema)}.${sqlName(table.table)}`;
		const wanted = describedColumns(description, columns, name);
		const { formats } = table;
		return new PostgresSource({
			name,
			client,
			socket,
			query,
			columns,
			wanted,
			description,
			formats,
			zone,
			written,
		});
	} catch (error) {
		socket.destroy();
		throw explained(error, name);
	}
}

/** The zone in which the server writes a `timestamptz`, for this role and database. */
async function sessionZone(client: pg.Client): Promise<string | undefined> {
	const { rows } = await client.query<[string]>({ text: "SHOW TimeZone", rowMode: "array" });
	return rows[0]?.[0];
}

function zoneWarning(column: string, zone: string | undefined): string {
	return `Postgres stores no time zone with column "${column}", so its days are taken in the session's zone, ${zone}, as COPY does. For another zone, run ALTER ROLE ... SET timezone before you add the dataset.`;
}

interface Opened {
	readonly name: string;
	readonly client: pg.Client;
	readonly socket: Socket;
	readonly query: string;
	/** The table's columns, in order. */
	readonly columns: readonly PostgresColumn[];
	readonly wanted: SourceColumns;
	readonly description: DatasetSchema;
	readonly formats: DecidedFormats | undefined;
	readonly zone: string | undefined;
	/** Whether to return {@link ColumnChunk.written}. */
	readonly written: boolean;
}

class PostgresSource implements RecordSource {
	readonly name: string;
	readonly columns: readonly string[];
	readonly allColumns: readonly string[];
	readonly allPlaces: readonly number[];
	readonly cellColumns: readonly string[];
	readonly texts: SourceTexts;
	readonly #cellPlaces: readonly number[];
	readonly #opened: Opened;
	/** One code function for each feature, and one for the label. */
	readonly #features: readonly ((cell: Cell) => number)[];
	readonly #label: (cell: Cell) => number;
	/** Present for the features that are texts. */
	readonly #digests: readonly (((cell: Cell) => number) | undefined)[];
	/** For each feature and then the label, if the pass asks how cells are written. */
	readonly #written: readonly {
		readonly place: number;
		readonly code: ((cell: Cell) => number) | undefined;
	}[];
	/** One for each column. */
	readonly #raw: readonly ((cell: Cell) => number)[];

	constructor(opened: Opened) {
		const { name, wanted, description, columns } = opened;
		this.name = name;
		this.columns = wanted.features.map((column) => column.name);
		this.#opened = opened;
		const codes = columnCodes(opened.formats, NOTATION);
		const codeAt = (place: number, as: ReadColumn) => {
			const format = opened.formats?.find(({ column }) => column === columns[place]!.name);
			return cellCodeOf(columns[place]!, as, codes, format?.durationUnit);
		};
		this.#features = wanted.features.map(({ place, as }) => codeAt(place, as));
		this.#label = codeAt(wanted.label?.place ?? 0, labelColumn(description));
		this.#digests = wanted.features.map(({ place, as }) => {
			const digested = digestColumn(as);
			return digested && cellCodeOf(columns[place]!, digested, codes);
		});
		const read = [
			...wanted.features,
			...(wanted.label ? [{ ...wanted.label, as: labelColumn(description) }] : []),
		];
		this.#written = (opened.written ? read : []).map(({ place, as }) => ({
			place,
			code: writtenCodeOf(columns[place]!, as, codes),
		}));
		this.#raw = columns.map(legacyRawCellCode);
		this.texts = {
			columns: columns.map(({ name, type, holds, isZoned, isRowNames }) => ({
				name,
				isRowNames,
				...(type === "interval" ? { holds: "numbers", storedUnit: "seconds" } : { holds }),
				warning: isZoned ? zoneWarning(name, opened.zone) : undefined,
			})),
			chunks: (places) => this.#pass((rows) => places.map((place) => this.#textsAt(place, rows))),
		};
		const names = inOrderOfNames(columns.map((column) => column.name));
		this.allColumns = names.map((column) => column.name);
		this.allPlaces = names.map(({ place }) => place);
		const ownColumns = names.filter(({ place }) => !columns[place]!.isRowNames);
		this.cellColumns = ownColumns.map((column) => column.name);
		this.#cellPlaces = ownColumns.map(({ place }) => place);
	}

	chunks(): AsyncIterable<ColumnChunk> {
		return this.#pass((rows, first) => this.#chunkOf(rows, first));
	}

	async *#pass<Chunk>(
		chunkOf: (rows: readonly (readonly Cell[])[], first: number) => Chunk,
	): AsyncIterable<Chunk> {
		const { client, query, name } = this.#opened;
		try {
			await client.query(`DECLARE records NO SCROLL CURSOR FOR ${query}`);
			for (let first = 0; ; first += FETCHED_ROWS) {
				const { rows } = await client.query<Cell[]>({
					text: `FETCH FORWARD ${FETCHED_ROWS} FROM records`,
					rowMode: "array",
				});
				if (rows.length === 0) break;
				yield chunkOf(rows, first);
			}
			await client.query("CLOSE records");
		} catch (error) {
			throw explained(error, name);
		}
	}

	interrupt(): void {
		this.#opened.socket.destroy();
	}

	async close(): Promise<void> {
		const { client, socket } = this.#opened;
		// Nothing was written; the server drops the transaction with the connection.
		await client.end().catch(() => {});
		socket.destroy();
	}

	#textsAt(place: number, rows: readonly (readonly Cell[])[]): string[] {
		return rows.map((row) => textOf(this.#opened.columns[place]!, row[place] ?? null));
	}

	#personsAt(place: number, rows: readonly (readonly Cell[])[], first: number): Uint32Array {
		const { name, type, holds } = this.#opened.columns[place]!;
		const stored = type === "real" ? "float32" : holds === "numbers" ? "number" : "text";
		return personHashes(this.#textsAt(place, rows), { source: this.name, name, type: stored }, first);
	}

	#chunkOf(rows: readonly (readonly Cell[])[], first: number): ColumnChunk {
		const { features, label, keys, person } = this.#opened.wanted;
		const keyCells = keys.map(({ place }) => this.#textsAt(place, rows));
		const keyOf = (row: number) => normalText(keyCells.map((cells) => cells[row]).join(BETWEEN_KEY_COLUMNS));
		const read = (place: number, code: (cell: Cell) => number) =>
			Float64Array.from(rows, (row) => code(row[place] ?? null));
		const cellDigests = this.#digests.map((digest, i) => digest && read(features[i]!.place, digest));
		return {
			rows: rows.length,
			columns: features.map(({ place }, i) => read(place, this.#features[i]!)),
			labels: label === undefined ? new Float64Array(rows.length) : read(label.place, this.#label),
			raw: this.allPlaces.map((place) => new Float32Array(read(place, this.#raw[place]!))),
			cells: this.#cellPlaces.map((place) => Float64Array.from(this.#textsAt(place, rows), canonicalText)),
			...(cellDigests.some(Boolean) && { cellDigests }),
			...(this.#written.length > 0 && {
				written: this.#written.map(({ place, code }) => code && read(place, code)),
			}),
			...(keys.length === 0 ? {} : { keys: rows.map((_, row) => keyOf(row)) }),
			...(person && { persons: this.#personsAt(person.place, rows, first) }),
		};
	}
}
