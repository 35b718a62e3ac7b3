/** How a file writes its numbers and dates: what its cells show, and what cannot be told from them. */
import { AlthingError } from "../../../crypto/error.ts";

export interface Notation {
	readonly decimal: "." | ",";
	/** Order of day and month in dates with slashes; absent where nothing shows it. */
	readonly slashDates?: "day-first" | "month-first" | undefined;
}

/** Groups of three digits, and a fraction that no group can be. */
const POINT_NUMBER = /^[+-]?(?:\d{1,3}(?:,\d{3})+|\d*)\.(?:\d*)(?:e[+-]?\d+)?$/i;
const COMMA_NUMBER = /^[+-]?(?:\d{1,3}(?:\.\d{3})+|\d*),(?:\d*)(?:e[+-]?\d+)?$/i;
const POINT_GROUPS = /^[+-]?[1-9]\d{0,2}(?:\.\d{3}){2,}$/;
const COMMA_GROUPS = /^[+-]?[1-9]\d{0,2}(?:,\d{3}){2,}$/;
/** One thousand two hundred, or little more than one. */
const EITHER = /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/;
const SLASH_DATE = /^(\d{1,2})\/(\d{1,2})\/\d{4}(?:$|[ T])/;
/** A cell without one is none of the above. */
const MARK = /[.,/]/;

/**
 * @param cells of the records that were looked at
 * @param separator between cells: where it is a comma, numbers are written with a point unless they show otherwise
 * @param decimal as the operator says it
 * @throws AlthingError `data.ambiguous_numbers` where 1.234 could mean both
 */
export function notationOf(
	path: string,
	cells: Iterable<string>,
	separator: string,
	decimal?: "." | ",",
): Notation {
	let point = 0;
	let comma = 0;
	const either = { ".": 0, ",": 0 };
	let slashDates: Notation["slashDates"];
	for (const cell of cells) {
		if (!MARK.test(cell)) continue;
		const text = cell.trim();
		if (EITHER.test(text)) either[text.includes(".") ? "." : ","]++;
		else if (POINT_NUMBER.test(text) || COMMA_GROUPS.test(text)) point++;
		else if (COMMA_NUMBER.test(text) || POINT_GROUPS.test(text)) comma++;
		const date = SLASH_DATE.exec(text);
		if (Number(date?.[1]) > 12) slashDates = "day-first";
		else if (Number(date?.[2]) > 12) slashDates = "month-first";
	}
	const told = decimal ?? decimalOf({ point, comma, either }, separator);
	if (told === undefined)
		throw new AlthingError(
			"data.ambiguous_numbers",
			`Data file ${path} has numbers such as 1${either["."] > 0 ? "." : ","}234, and none that shows whether that is more than a thousand or little more than one. Say which with --decimal point or --decimal comma.`,
			{ path },
		);
	return { decimal: told, ...(slashDates === undefined ? {} : { slashDates }) };
}

function decimalOf(
	shown: { readonly point: number; readonly comma: number; readonly either: Record<"." | ",", number> },
	separator: string,
): "." | "," | undefined {
	const { point, comma, either } = shown;
	// Where both are shown, cells of the rarer kind are told as what they then are: no numbers.
	if (point + comma > 0) return comma > point ? "," : ".";
	if (either["."] + either[","] === 0) return ".";
	return separator === "," && either[","] === 0 ? "." : undefined;
}
