/** When a column is worth the cycles of a timestamp, or codes. Every inference of a schema follows these rules. */

import { BUCKETS } from "#src/data/features/buckets.ts";
import type { DateOrder } from "#src/data/features/dateTexts.ts";
import { CYCLES, type CycleName, timestampIn } from "#src/data/features/timestamps.ts";
import { namesCodes } from "#src/data/identifierNames.ts";

/** The training tests the codes of at most this many columns, and divides one share of its budget among them. */
const MAX_CODE_COLUMNS = 8;
/**
 * The least share of a column's records that must repeat a value for it to get codes. Named categories do not count. A
 * model without noise discards useless codes by itself, so a number only has to repeat more often than by chance.
 */
export const REPEATED_SHARE = { texts: 0.05, numbers: 0.3, exactNumbers: 0.05 };
/** The product of records and epsilon that one more column of codes needs. */
const SIGNAL_PER_CODE_COLUMN = 1000;
/** The product of a code's records and epsilon below which a model learns nothing of it. */
const SIGNAL_PER_CODE = 20;
/** A curve has a knot for each of so few whole numbers, so codes would add nothing. */
const FEW_CODES = 4;
/** Whole numbers of which a larger share are 0 or 1 are counts. */
const MAX_FLAG_SHARE = 0.25;
const QUANTITY_NAME =
	/(?:^|[^a-z])(?:age|n|num|count|total|sum|amount|amnt|amt|price|cost|income|salary|wage|score|rate|ratio|pct|percent|size|length|weight|height|distance|duration|delay|years|months|weeks|days|hours|minutes|seconds|kg|cm|mm|km)(?:$|[^a-z])/i;

/** The product of records and epsilon from which cycles are worth their noise, and from which they are over decades. */
const CYCLE_SIGNAL = { least: 2000, ofDecades: 20_000 };
/** Plain dates that spread over more years mostly tell an age. */
const DECADES = 25;
/** The least share of a column's dates that have a time of day, and the largest that a timestamp could not read. */
const SHARES = { moments: 0.2, annotated: 0.01 };
/** A number needs a table this many times larger than a text does, for its codes to add to its curve. */
const PLACES_PER_NUMBER = 3;
const BIRTH = /birth|geburt|naissance|(?:^|[^a-z])(?:dob|born)(?:$|[^a-z])/i;
/** Only the time matters here, so any bounds will do that give a two-digit year one century. */
const ONE_CENTURY = [0, 36_524] as const;

/** The number of a column's records with each form of a date. */
type DateForms = Readonly<Record<"days" | "moments" | "annotated", number>>;

/** Returns a number of records that a learnable code exceeds, and that values which never repeat hardly put into a bucket. */
export function repeatFloorOf(rows: number, trainingEpsilon: number): number {
	const load = rows / BUCKETS;
	return Math.ceil(load + Math.max(SIGNAL_PER_CODE / trainingEpsilon, 4 * Math.sqrt(load)));
}

/** Returns how many columns of codes a table's size can serve. */
export function codePlacesFor(rows: number, trainingEpsilon: number): number {
	return Math.floor((rows * trainingEpsilon) / SIGNAL_PER_CODE_COLUMN);
}

/**
 * Whether a column of whole numbers could be codes, if its values repeat. Counts and other plain quantities gain nothing from them.
 * @param column.flagShare the share of its numbers that are 0 or 1
 * @param column.magnitude its largest absolute value, if that is known
 */
export function mayBeNumericCodes(column: {
	readonly name: string;
	readonly flagShare: number;
	readonly magnitude: number | undefined;
}): boolean {
	const { name, flagShare, magnitude = Number.POSITIVE_INFINITY } = column;
	return (
		magnitude > FEW_CODES && (namesCodes(name) || (flagShare <= MAX_FLAG_SHARE && !QUANTITY_NAME.test(name)))
	);
}

/**
 * Chooses the columns that get codes. Texts and columns named like codes come first, because they have little else. Other
 * numbers have their curves, and fill at most half of the places.
 * @param candidates with the number of records whose codes a model can learn
 * @param places how many columns the table's size can serve
 */
export function codeColumnsAmong(
	candidates: readonly { readonly name: string; readonly isText: boolean; readonly records: number }[],
	places: number,
): Set<string> {
	const ranked = candidates.toSorted((one, other) => other.records - one.records);
	const isFirst = ({ name, isText }: (typeof ranked)[number]) => isText || namesCodes(name);
	const first = ranked.filter(isFirst).slice(0, Math.min(places, MAX_CODE_COLUMNS));

	const room = Math.min(
		MAX_CODE_COLUMNS - first.length,
		MAX_CODE_COLUMNS / 2,
		Math.floor(places / PLACES_PER_NUMBER) - first.length,
	);
	const others = ranked.filter((one) => !isFirst(one)).slice(0, Math.max(0, room));
	return new Set([...first, ...others].map(({ name }) => name));
}

/** Tells a date at midnight from one with a time of day, and from one that is followed by other text. */
export function dateFormOf(text: string, order: DateOrder | undefined): "day" | "moment" | "annotated" {
	const code = timestampIn(text, order, ONE_CENTURY);
	return code === undefined ? "annotated" : Number.isInteger(code) ? "day" : "moment";
}

/**
 * Returns the cycles that a model should see beside a date. Without any, the column stays a plain date.
 * @param signal the product of the table's records and the training's epsilon, if they are known
 */
export function cyclesFor(
	column: DateForms & { readonly name: string; readonly spanYears?: number | undefined },
	signal = Number.POSITIVE_INFINITY,
): CycleName[] {
	const { name, days, moments, annotated, spanYears = 0 } = column;
	const dates = days + moments + annotated;
	if (annotated > SHARES.annotated * dates || signal < CYCLE_SIGNAL.least) return [];
	if (moments > SHARES.moments * dates) return [...CYCLES];

	const tellsAge = BIRTH.test(name) || (spanYears > DECADES && signal < CYCLE_SIGNAL.ofDecades);
	return tellsAge ? [] : ["weekday", "month"];
}
