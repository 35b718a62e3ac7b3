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

/** What is asked of the engine for one column, and where the numbers go that are made of it. */
export interface Asked {
	readonly sql: string;
	readonly reader: TextColumn | NumberColumn;
	/** Places in the pass's room. */
	readonly into: readonly number[];
}

interface WantedText {
	readonly codes: CellCode[];
	readonly rooms: number[];
	/** Texts of a public list that stand in the column again and again. */
	listed: readonly string[];
	/** Whether anything but the value by itself is made of the text. */
	isDescribed: boolean;
}

/** Collects what is wanted of each column, so that it is read once. */
export class ColumnPlan {
	readonly #table: Table;
	/** What is made of a column's number, by its place, and of its text, by its SQL. */
	readonly #numbers = new Map<number, { readonly codes: NumberCode[]; readonly rooms: number[] }>();
	readonly #texts = new Map<string, WantedText>();
	/** By place of a text column that no schema names: the room of its canonical codes. */
	readonly #undescribed = new Map<number, number>();
	readonly #codes: ColumnCodes;
	rooms = 0;

	constructor(table: Table, codes: ColumnCodes) {
		this.#codes = codes;
		this.#table = table;
	}

	/** @returns the room of a described column's codes */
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

	/** @returns the room of a column as it stands */
	value(place: number): number {
		if (this.#isNumeric(place)) return this.#number(place, legacyRawNumber);
		// Stored splits rest on the engine's own text of a zoned timestamp, not on its local time.
		const { sqlName: name, type } = this.#table.columns[place]!;
		return this.#text(this.#wanted(textSql({ sqlName: name, type })), legacyRawCodeOf(this.#table.notation));
	}

	/** Must follow all calls of {@link code}. @returns the room of a column's canonical codes */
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

/** Before the place of a listed text that is too long to come with its cell: to fetch it costs more than all else. */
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

/** Of a text that nothing is made of but its value by itself: `shortened` in files/legacyRawCode.ts has the same. */
function digested(text: string): string {
	const edge = (side: string) => `${side}(${text}, 1) BETWEEN '!' AND '~'`;
	const isComposed = `strlen(${text}) = length(${text}) OR regexp_full_match(${text}, '${COMPOSED}')`;
	const composed = `CASE WHEN ${isComposed} THEN ${text} ELSE nfc_normalize(${text}) END`;
	const form = `CASE WHEN ${edge("left")} AND ${edge("right")} THEN ${composed} ELSE trim(${composed}, ${sqlText(BLANKS)}) END`;
	return `CASE WHEN strlen(${text}) > ${SHORT_BYTES} AND left(${text}, 1) > ':' THEN '${LONG}' || left(md5(${form}), ${LONG_DIGITS}) ELSE ${text} END`;
}
