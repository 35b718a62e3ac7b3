/**
 * The notation of a whole file, inferred from its first cells. FROZEN: it only feeds legacyRawCode.ts, so
 * that a re-registered dataset keeps its split. Columns in the schema are read with their own formats
 * (src/data/formats).
 */
import type { LegacyNotation } from "./legacyRawCode.ts";

/** Groups of three digits, and a fraction that no group can be. */
const POINT_NUMBER = /^[+-]?(?:\d{1,3}(?:,\d{3})+|\d*)\.(?:\d*)(?:e[+-]?\d+)?$/i;
const COMMA_NUMBER = /^[+-]?(?:\d{1,3}(?:\.\d{3})+|\d*),(?:\d*)(?:e[+-]?\d+)?$/i;
const POINT_GROUPS = /^[+-]?[1-9]\d{0,2}(?:\.\d{3}){2,}$/;
const COMMA_GROUPS = /^[+-]?[1-9]\d{0,2}(?:,\d{3}){2,}$/;
/** Ambiguous between a thousands separator and a decimal mark, such as 1,200. */
const EITHER = /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/;
const SLASH_DATE = /^(\d{1,2})\/(\d{1,2})\/\d{4}(?:$|[ T])/;
/** A cell without one of these marks matches none of the patterns above. */
const MARK = /[.,/]/;

/**
 * @param cells the cells of the sampled records
 * @param decimal the mark declared by the operator
 */
export function notationOf(cells: Iterable<string>, decimal?: "." | ","): LegacyNotation {
	let point = 0;
	let comma = 0;
	let slashDates: LegacyNotation["slashDates"];
	for (const cell of cells) {
		if (!MARK.test(cell)) continue;
		const text = cell.trim();
		if (EITHER.test(text)) continue;
		if (POINT_NUMBER.test(text) || COMMA_GROUPS.test(text)) point++;
		else if (COMMA_NUMBER.test(text) || POINT_GROUPS.test(text)) comma++;
		const date = SLASH_DATE.exec(text);
		if (Number(date?.[1]) > 12) slashDates = "day-first";
		else if (Number(date?.[2]) > 12) slashDates = "month-first";
	}
	return {
		decimal: decimal ?? (comma > point ? "," : "."),
		...(slashDates === undefined ? {} : { slashDates }),
	};
}
