/**
 * Plans the SQL expressions and decoders of one pass, so that each column is fetched from DuckDB only once.
 */
import type { CellCode, ReadColumn } from "#src/data/features/cellCodes.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { writtenOf } from "#src/data/features/writtenCells.ts";
import { canonicalNumber, canonicalText } from "../files/canonicalCell.ts";
import { legacyRawCodeOf } from "../files/legacyRawCode.ts";
import { MAX_NARROW_COLUMNS } from "../files/limits.ts";
import { booleanCodeOf } from "./columns/booleanCells.ts";
import type { ColumnCodes } from "./columns/columnCodes.ts";
import { CANONICAL, type FrozenCode, RAW } from "./columns/idCodes.ts";
import { canonicalFloat32, legacyRawNumber, type NumberCode, NumberColumn } from "./columns/numberColumn.ts";
import { ofShortened, shortenedSql, shortenText } from "./columns/shortenedTexts.ts";
import { TextColumn } from "./columns/textColumn.ts";
import { withTimestamps } from "./columns/timestampCodes.ts";
import { sqlName } from "./engine/sql.ts";
import type { Table } from "./engine/table.ts";
import { isNumeric, textSql, valueTextSql } from "./engine/tableTexts.ts";

/** One SQL expression to fetch, its decoder, and the buffers for its codes. */
export interface Asked {
	readonly sql: string;
	readonly reader: TextColumn | NumberColumn;
	/** Indices of the pass's buffers. */
	readonly into: readonly number[];
}

interface WantedText {
	readonly codes: CellCode[];
	readonly rooms: number[];
	/** Which of `codes` are frozen ones. If all are, the column is outside the schema. */
	readonly frozen: FrozenCode[];
}

/** Collects the codes needed from each column, so that it is fetched once. */
export class ColumnPlan {
	readonly #table: Table;
	/** The decoders of numeric and of text columns, by SQL expression. */
	readonly #numbers = new Map<string, { readonly codes: NumberCode[]; readonly rooms: number[] }>();
	readonly #texts = new Map<string, WantedText>();
	/** By their frozen codes. */
	readonly #sharedReaders = new Map<string, TextColumn>();
	readonly #codes: ColumnCodes;
	rooms = 0;

	constructor(table: Table, codes: ColumnCodes) {
		this.#codes = codes;
		this.#table = table;
	}

	/** @returns the index of the buffer for a schema column's codes */
	code(place: number, as: FeatureColumn): number {
		const { name, type, lengthSql } = this.#table.columns[place]!;
		if (as.kind === "number" && (lengthSql !== undefined || this.#isNumeric(place)))
			return this.#number(place, this.#codes.ofNumbers(name, as, type), lengthSql);
		const codeOf = (read: ReadColumn) => this.#codes.ofTexts(name, read);
		return this.text(place, type === "BOOLEAN" ? booleanCodeOf(as, codeOf) : codeOf(as));
	}

	/** @returns the index of the buffer for how a schema column's cells are written, unless none can change */
	written(place: number, as: ReadColumn): number | undefined {
		const { name, type, lengthSql } = this.#table.columns[place]!;
		if (as.kind === "number" && (lengthSql !== undefined || this.#isNumeric(place))) {
			const code = this.#codes.writtenOfNumbers(name, as);
			return code && this.#number(place, code, lengthSql);
		}
		// A Boolean has no spelling of its own.
		const code = type === "BOOLEAN" && as.mapped === undefined ? undefined : writtenOf(as);
		return code && this.text(place, code);
	}

	/** @returns the index of the buffer for a column's raw codes */
	value(place: number): number {
		const { sqlName: name, type, sketched } = this.#table.columns[place]!;
		if (sketched ? !sketched.isText : this.#isNumeric(place))
			return this.#number(place, legacyRawNumber, sketched?.sql);
		// Stored splits depend on the engine's own text for a zoned timestamp, not on its local time.
		return this.#text(
			sketched?.sql ?? textSql({ sqlName: name, type }),
			legacyRawCodeOf(this.#table.notation),
			RAW,
		);
	}

	/** @returns the index of the buffer for a column's canonical codes */
	canonical(place: number): number {
		const isFloat32 = this.#table.columns[place]!.type === "FLOAT";
		if (this.#isNumeric(place)) return this.#number(place, isFloat32 ? canonicalFloat32 : canonicalNumber);
		return this.#text(textSql(this.#table.columns[place]!), canonicalText, CANONICAL);
	}

	/** @returns the index of the buffer for any code of a column's texts */
	text(place: number, code: CellCode): number {
		return this.#text(valueTextSql(this.#table.columns[place]!), code);
	}

	asked(): Asked[] {
		const isWide = this.#table.columns.length > MAX_NARROW_COLUMNS;
		return [
			...[...this.#numbers].map(([cell, { codes, rooms }]) => ({
				sql: `coalesce(CAST(${cell} AS DOUBLE), 'NaN'::DOUBLE)`,
				reader: new NumberColumn(codes),
				into: rooms,
			})),
			...[...this.#texts].map(([text, { codes, rooms: into, frozen }]) => {
				const { size } = this.#texts;
				if (frozen.length < codes.length) return { sql: text, reader: new TextColumn(codes, size), into };
				const shortened = codes.map((code, i) => ofShortened(code, frozen[i]!));
				if (isWide) return { sql: text, reader: this.#shareReader(shortened, frozen), into };
				return { sql: shortenedSql(text), reader: this.#createFrozenReader(shortened, size, frozen), into };
			}),
		];
	}

	/** The columns outside a wide table's schema share one decoder, and with it one dictionary. */
	#shareReader(codes: readonly CellCode[], frozen: readonly FrozenCode[]): TextColumn {
		const key = frozen.join();
		const ofWholeTexts = codes.map((code) => (text: string) => code(shortenText(text)));
		return this.#sharedReaders.getOrInsertComputed(key, () =>
			this.#createFrozenReader(ofWholeTexts, 1, frozen),
		);
	}

	#createFrozenReader(
		codes: readonly CellCode[],
		columns: number,
		frozen: readonly FrozenCode[],
	): TextColumn {
		return new TextColumn(codes, columns, frozen, this.#table.notation.decimal === ".");
	}

	#isNumeric(place: number): boolean {
		return isNumeric(this.#table.columns[place]!);
	}

	#number(place: number, code: NumberCode, sql = sqlName(this.#table.columns[place]!.sqlName)): number {
		const wanted = this.#numbers.getOrInsert(sql, { codes: [], rooms: [] });
		wanted.codes.push(code);
		wanted.rooms.push(this.rooms);
		return this.rooms++;
	}

	#text(sql: string, code: CellCode, frozen?: FrozenCode): number {
		const wanted = this.#texts.getOrInsert(sql, { codes: [], rooms: [], frozen: [] });
		wanted.codes.push(frozen === undefined ? code : withTimestamps(code, frozen));
		wanted.rooms.push(this.rooms);
		if (frozen !== undefined) wanted.frozen.push(frozen);
		return this.rooms++;
	}
}
