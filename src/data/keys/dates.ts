/** Parses the dates in keys. */

type DateOrder = "day_first" | "month_first";

const SEPARATED = /^(\d{1,4})\s*[-./ ]\s*(\d{1,2})\s*[-./ ]\s*(\d{1,4})(?:[T ].*)?$/;
/** ISO 8601 basic format, as in HL7 v2 and DICOM. No month is 18 to 21, so the two patterns exclude each other. */
const YEAR_FIRST = /^((?:1[89]|2[01])\d\d)(0\d|1[0-2])(\d\d)(?:[T ].*|\d{4}(?:\d\d)?(?:[.+-].*)?)?$/;
const YEAR_LAST = /^(\d\d)(\d\d)((?:1[89]|2[01])\d\d)$/;

/**
 * @returns the date as `1980-04-03`, or undefined if the text is not a valid calendar date with a four-digit
 *   year
 */
export function isoDate(text: string, order: DateOrder): string | undefined {
	const numbers = SEPARATED.exec(text) ?? YEAR_FIRST.exec(text) ?? YEAR_LAST.exec(text);
	if (numbers === null) return undefined;
	const [first, second, third] = numbers.slice(1) as [string, string, string];
	const [day, month] = order === "day_first" ? [first, second] : [second, first];
	const [year = "", ...rest] = first.length === 4 ? [first, second, third] : [third, month, day];
	const date = [year, ...rest.map((part) => part.padStart(2, "0"))].join("-");
	const time = Date.parse(`${date}T00:00:00Z`);
	// The 31st of April is parsed as the first of May.
	return Number.isFinite(time) && new Date(time).toISOString().startsWith(date) ? date : undefined;
}
