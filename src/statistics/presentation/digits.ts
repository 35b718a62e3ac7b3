/**
 * How many digits of a statistic are shown. The CLI, the dashboard and reports all round through this file, which is why
 * it imports nothing. JSON output and the SDKs keep every digit.
 */

export type Interval = readonly [low: number, high: number];

/** Significant digits of an interval's width, or of a standard error, that are shown. */
const SPREAD_DIGITS = 2;
/** An exact result keeps this many significant digits, or this many decimals if that is more. */
const EXACT = { digits: 10, decimals: 3 };
/** Every decimal of this many significant digits survives the conversion to a double. */
const DOUBLE_DIGITS = 15;
/** The limit of `toFixed`. */
const MAX_DECIMALS = 100;

/** The decimals that show `digits` significant digits of a number. Digits before the point are never rounded away. */
function decimalsFor(size: number, digits: number): number {
	return Math.max(0, digits - 1 - Math.floor(Math.log10(Math.abs(size))));
}

/** Rounds to the nearest (0), down (-1) or up (1). A number too fine for that is returned unchanged. */
function roundedTo(value: number, decimals: number, direction: -1 | 0 | 1 = 0): number {
	if (value === 0) return 0;
	if (!Number.isFinite(value) || decimals > Math.min(MAX_DECIMALS, decimalsFor(value, DOUBLE_DIGITS) + 1))
		return value;
	const nearest = Number(value.toFixed(decimals));
	const isInward = direction * (value - nearest) > 0;
	// Adding 0 turns -0 into 0.
	if (!isInward) return nearest + 0;
	const outward = Number((nearest + direction * 10 ** -decimals).toFixed(decimals));
	return direction * (value - outward) > 0 ? value : outward + 0;
}

/** Rounds a result without noise to remove floating-point residue: 14.12729174, 1700000299.512. */
export function roundedExact(value: number): number {
	const wanted = Math.max(EXACT.decimals, decimalsFor(value, EXACT.digits));
	return roundedTo(value, Math.min(wanted, decimalsFor(value, DOUBLE_DIGITS)));
}

/** A standard error or a margin of error, rounded up to two significant digits. */
export function roundedSpread(spread: number): number {
	return roundedTo(roundedExact(spread), decimalsFor(spread, SPREAD_DIGITS), 1);
}

/** A value to the decimals that show two significant digits of `spread`; an exact result where that is 0. */
function roundedWithin(value: number, spread: number): number {
	if (!(spread > 0 && Number.isFinite(spread))) return roundedExact(value);
	return roundedTo(value, decimalsFor(spread, SPREAD_DIGITS));
}

/** An interval rounded outwards to two significant digits of its width, so that it contains the original. */
export function roundedInterval([low, high]: Interval): Interval {
	const width = high - low;
	if (!(width > 0 && Number.isFinite(width))) return [roundedExact(low), roundedExact(high)];
	const decimals = decimalsFor(width, SPREAD_DIGITS);
	return [roundedTo(low, decimals, -1), roundedTo(high, decimals, 1)];
}

/** A statistic with a description of its noise. It is exact if both noise fields are absent. */
export interface Statistic {
	readonly value: number;
	readonly interval?: Interval | undefined;
	readonly standardError?: number | undefined;
}

/** A statistic's value, to the digits that its interval or its standard error supports. */
export function roundedValue({ value, interval, standardError = 0 }: Statistic): number {
	const width = interval === undefined ? 0 : interval[1] - interval[0];
	return roundedWithin(value, width > 0 ? width : 2 * standardError);
}

/**
 * `49.99968 to 50.00032`, or one number if both ends are equal.
 * @param text writes a number that is already rounded, and must keep all its digits
 */
export function intervalText(interval: Interval, text: (value: number) => string = String): string {
	const [low, high] = roundedInterval(interval);
	return low === high ? text(low) : `${text(low)} to ${text(high)}`;
}

/** An interval that is narrower than this, or than this share of its ends, is a point with floating-point residue. */
const RESIDUE = 1e-12;
/** The decimals of an estimate of 0 whose interval is a point. */
const POINT_DECIMALS = 2;

function isPoint([low, high]: Interval): boolean {
	return !(high - low > RESIDUE * Math.max(1, Math.abs(high)));
}

/** Returns the decimals of a column of estimates. They show two significant digits of its narrowest interval. */
export function chooseDecimals(intervals: readonly Interval[]): number {
	const widths = intervals.filter((one) => !isPoint(one)).map(([low, high]) => high - low);
	if (widths.length > 0) return decimalsFor(Math.min(...widths), SPREAD_DIGITS);
	const sizes = intervals.map(([low]) => Math.abs(low)).filter((size) => size > RESIDUE);
	return sizes.length > 0 ? decimalsFor(Math.min(...sizes), SPREAD_DIGITS + 1) : POINT_DECIMALS;
}

/** Returns a text such as `0.70`, with its trailing zeros and never with the sign of a negative zero. */
export function formatFixed(value: number, decimals: number): string {
	return Number(value.toFixed(decimals)).toFixed(decimals);
}

/** Returns a text such as `0.60 to 0.76`. The ends are rounded outwards, so that it contains the original. */
export function formatFixedInterval(interval: Interval, decimals: number): string {
	const [low, high] = interval;
	const ends = isPoint(interval) ? [low, low] : [roundedTo(low, decimals, -1), roundedTo(high, decimals, 1)];
	return ends.map((end) => formatFixed(end, decimals)).join(" to ");
}

/** Whether a field of a job's answer is an interval: a pair of numbers named `interval` or `...Interval`. */
export function isInterval(key: string, value: unknown): value is Interval {
	const isPair = Array.isArray(value) && value.length === 2 && value.every((end) => typeof end === "number");
	return isPair && /interval$/i.test(key);
}

/**
 * A job's answer with every number rounded for display. A `value` follows the `interval` or `standardError` beside it, a
 * field `x` follows `xInterval`, and any other number is an exact result.
 */
export function roundedAnswer<Answer>(answer: Answer): Answer {
	if (typeof answer === "number") return roundedExact(answer) as Answer;
	if (answer === null || typeof answer !== "object") return answer;
	if (Array.isArray(answer)) return answer.map(roundedAnswer) as Answer;
	const fields = answer as Readonly<Record<string, unknown>>;
	return Object.fromEntries(Object.keys(fields).map((key) => [key, roundedField(fields, key)])) as Answer;
}

function roundedField(fields: Readonly<Record<string, unknown>>, key: string): unknown {
	const value = fields[key];
	if (isInterval(key, value)) return roundedInterval(value);
	if (typeof value !== "number") return roundedAnswer(value);
	if (/standardError$/i.test(key)) return roundedSpread(value);
	const interval = fields[key === "value" ? "interval" : `${key}Interval`];
	const standardError = fields[key === "value" ? "standardError" : `${key}StandardError`];
	return roundedValue({
		value,
		interval: isInterval("interval", interval) ? interval : undefined,
		standardError: typeof standardError === "number" ? standardError : undefined,
	});
}
