/**
 * A number that a file stores as a number has no decimal mark, but is read as a text with a point. In a column with a
 * decimal comma it gets a comma instead. A text that looks the same ends in a blank, which every reader of cells trims.
 */
import type { DecidedFormats, StatedFormats } from "#src/data/features/columnFormat.ts";
import { sameName } from "#src/data/formats/statedFormats.ts";

/** A pattern for JavaScript and for the engine. It captures what is before and after the point. */
export const STORED_FRACTION = String.raw`(-?\d+)\.(\d+(?:[eE][+-]?\d+)?)`;
const WHOLE_CELL = new RegExp(`^${STORED_FRACTION}$`);

export function markAsText(text: string): string {
	return WHOLE_CELL.test(text) ? `${text} ` : text;
}

export interface KnownFormats {
	/** The formats detected at registration. */
	readonly formats?: DecidedFormats | undefined;
	/** Takes their place in a pass that detects formats or describes columns. */
	readonly stated?: StatedFormats | undefined;
}

/** Returns the test of whether a column is read with a decimal comma. */
export function buildCommaTest({ formats = [], stated }: KnownFormats): (column: string) => boolean {
	const own = stated
		? Object.entries(stated.formats ?? {})
		: formats.map((one) => [one.column, one] as const);
	const marks = new Map(own.map(([name, { decimal }]) => [name, decimal]));
	if (![stated?.decimal, ...marks.values()].includes("comma")) return () => false;

	const names = [...marks.keys()];
	return (column) => (marks.get(sameName(names, column) ?? column) ?? stated?.decimal) === "comma";
}
