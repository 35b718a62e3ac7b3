/**
 * Plans the SQL expressions and decoders of one pass, so that each column is fetched from DuckDB only once.
 */
import type { CellCode, ReadColumn } from "../../../src/data/features/cellCodes.ts";
import type { FeatureColumn } from "../../../src/data/features/featureColumns.ts";
import { COMPOSED, canonicalNumber, canonicalText, shortenedSql } from "../files/canonicalCell.ts";
import { BLANKS, LONG, LONG_DIGITS, legacyRawCodeOf } from "../files/legacyRawCode.ts";
import { booleanCodeOf } from "./columns/booleanCells.ts";
import type { ColumnCodes } from "./columns/columnCodes.ts";
import { canonicalFloat32, legacyRawNumber, type NumberCode, NumberColumn } from "./columns/numberColumn.ts";
import { SHORT_BYTES, TextColumn } from "./columns/textColumn.ts";
import { sqlName, sqlText } from "./engine/lockedEngine.ts";
import type { Table } from "./engine/table.ts";
import { isNumeric, textSql } from "./engine/tableTexts.ts";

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
	/** Listed categories, which are expected to repeat. */
	listed: readonly string[];
	/** Whether the column is decoded for the schema, and not only for its raw code. */
	isDescribed: boolean;
}

/** Collects the codes needed from each column, so that it is fetched once. */
export class ColumnPlan {
	readonly #table: Table;
	/** The decoders of numeric columns by index, and of text columns by SQL expression. */
	readonly #numbers = new Map<number, { readonly codes: NumberCode[]; readonly rooms: number[] }>();
	readonly #texts = new Map<string, WantedText>();
	/** The buffer for the canonical codes of each text column outside the schema, by column index. */
	readonly #undescribed = new Map<number, number>();
	readonly #codes: ColumnCodes;
	rooms = 0;

	constructor(table: Table, codes: ColumnCodes) {
		this.#codes = codes;
		this.#table = table;
	}

	/** @returns the index of the buffer for a schema column's codes */
	code(place: number, as: FeatureColumn): number {
		const column = this.#table.columns[place]!;
		const { name, type } = column;
		if (as.kind === "number" && this.#isNumeric(place))
			return this.#number(place, this.#codes.ofNumbers(name, as, type));
		const wanted = this.#wanted(textSql(column));
		wanted.isDescribed = true;
		if (as.kind === "category") wanted.listed = as.values;
		const codeOf = (read: ReadColumn) => this.#codes.ofTexts(name, read);
		return this.#text(wanted, type === "BOOLEAN" ? booleanCodeOf(as, codeOf) : codeOf(as));
	}

	/** @returns the index of the buffer for a column's raw codes */
	value(place: number): number {
		if (this.#isNumeric(place)) return this.#number(place, legacyRawNumber);
		// Stored splits depend on the engine's own text for a zoned timestamp, not on its local time.
		const { sqlName: name, type } = this.#table.columns[place]!;
		return this.#text(this.#wanted(textSql({ sqlName: name, type })), legacyRawCodeOf(this.#table.notation));
	}

	/**
	 * Must follow all calls of {@link code}.
	 * @returns the index of the buffer for a column's canonical codes
	 */
	canonical(place: number): number {
		const isFloat32 = this.#table.columns[place]!.type === "FLOAT";
		if (this.#isNumeric(place)) return this.#number(place, isFloat32 ? canonicalFloat32 : canonicalNumber);
		const wanted = this.#texts.get(textSql(this.#table.columns[place]!));
		if (wanted?.isDescribed) return this.#text(wanted, canonicalText);
		this.#undescribed.set(place, this.rooms);
		return this.rooms++;
	}

	asked(): Asked[] {
		const column = (place: number) => this.#table.columns[place]!;
		return [
			...[...this.#numbers].map(([place, { codes, rooms }]) => ({
				sql: `coalesce(CAST(${sqlName(column(place).sqlName)} AS DOUBLE), 'NaN'::DOUBLE)`,
				reader: new NumberColumn(codes),
				into: rooms,
			})),
			...[...this.#undescribed].map(([place, room]) => ({
				sql: shortenedSql(textSql(column(place)), sqlText),
				reader: new TextColumn([canonicalText]),
				into: [room],
			})),
			...[...this.#texts].map(([text, { codes, rooms, listed, isDescribed }]) => {
				const long = listed.filter((one) => Buffer.byteLength(one) > SHORT_BYTES);
				return {
					sql: isDescribed ? aliased(text, long) : digested(text),
					reader: new TextColumn(codes.map((code) => unaliased(code, long))),
					into: rooms,
				};
			}),
		];
	}

	#isNumeric(place: number): boolean {
		return isNumeric(this.#table.columns[place]!);
	}

	#number(place: number, code: NumberCode): number {
		const wanted = this.#numbers.get(place) ?? { codes: [], rooms: [] };
		this.#numbers.set(place, wanted);
		wanted.codes.push(code);
		wanted.rooms.push(this.rooms);
		return this.rooms++;
	}

	#wanted(sql: string): WantedText {
		const wanted = this.#texts.get(sql) ?? { codes: [], rooms: [], listed: [], isDescribed: false };
		this.#texts.set(sql, wanted);
		return wanted;
	}

	#text({ codes, rooms }: WantedText, code: CellCode): number {
		codes.push(code);
		rooms.push(this.rooms);
		return this.rooms++;
	}
}

/**
 * Prefixes the index that replaces a long category. Fetching strings that DuckDB does not inline dominates
 * the cost of a pass.
 */
const ALIAS = "\u0001";

function aliased(text: string, long: readonly string[]): string {
	if (long.length === 0) return text;
	const place = `enum_code(TRY_CAST(${text} AS ENUM (${long.map(sqlText).join(", ")})))`;
	return `coalesce('${ALIAS}' || CAST(${place} AS VARCHAR), ${text})`;
}

function unaliased(code: CellCode, long: readonly string[]): CellCode {
	if (long.length === 0) return code;
	return (text) => code(text.startsWith(ALIAS) ? long[Number(text.slice(1))]! : text);
}

/** Shortens a text that is needed only for its raw code. Must match `shortened` in files/legacyRawCode.ts. */
function digested(text: string): string {
	const edge = (side: string) => `${side}(${text}, 1) BETWEEN '!' AND '~'`;
	const isComposed = `strlen(${text}) = length(${text}) OR regexp_full_match(${text}, '${COMPOSED}')`;
	const composed = `CASE WHEN ${isComposed} THEN ${text} ELSE nfc_normalize(${text}) END`;
	const form = `CASE WHEN ${edge("left")} AND ${edge("right")} THEN ${composed} ELSE trim(${composed}, ${sqlText(BLANKS)}) END`;
	return `CASE WHEN strlen(${text}) > ${SHORT_BYTES} AND left(${text}, 1) > ':' THEN '${LONG}' || left(md5(${form}), ${LONG_DIGITS}) ELSE ${text} END`;
}
