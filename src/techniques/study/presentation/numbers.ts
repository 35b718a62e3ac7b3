/** Numbers as clinical papers print them: with fixed decimals that follow the precision, and bounded p-values. */
import type { Estimate, HypothesisTest } from "../contract/answer.ts";

/** Stands for a value that the data cannot support. */
export const NO_VALUE = "–";
const MAX_DECIMALS = 8;
const MAX_COLUMN_DECIMALS = 6;
const LARGEST_PLAIN = 1e12;
const HUGE_RATIO = 1e5;

export function countText(count: number): string {
	return fixed(count, 0);
}

/** Returns the decimals that show `digits` significant digits of `size`, and at least `least`. */
export function decimalsOf(size: number | null, digits: number, least = 0): number {
	if (!size) return Math.max(least, 1);
	return Math.max(least, digits - 1 - Math.floor(Math.log10(Math.abs(size))));
}

export function fixed(value: number | null | undefined, decimals: number): string {
	if (value === null || value === undefined) return NO_VALUE;
	const size = Math.abs(value);
	if (size >= LARGEST_PLAIN || (decimals > MAX_DECIMALS && size < 1e-4 && size > 0))
		return value.toExponential(2);
	const [whole = "", fraction] = value.toFixed(Math.min(decimals, MAX_DECIMALS)).split(".");
	const text = whole.replace(/\B(?=(\d{3})+$)/g, ",") + (fraction === undefined ? "" : `.${fraction}`);
	return /[1-9]/.test(text) ? text : text.replace("-", "");
}

/** Returns the number of decimals in a value's shortest form. */
export function countDecimals(value: number | null | undefined): number {
	const [digits, exponent] = (value ?? 0).toExponential().split("e") as [string, string];
	return Math.max(0, (digits.split(".")[1]?.length ?? 0) - Number(exponent));
}

/** Writes at most `decimals` decimals, and adds no zeros, which would make a rounded value look more precise than it is. */
export function upTo(value: number | null | undefined, decimals: number): string {
	return fixed(value, Math.min(decimals, countDecimals(value)));
}

/** A time with at most six significant digits. */
export function timeText(time: number): string {
	return String(Number(time.toPrecision(6)));
}

export function percentText(proportion: number | null): string {
	return fixed(proportion === null ? null : 100 * proportion, 1);
}

/** Three decimals below 0.1, and a bound just below 0.05, so that no smaller value reads as 0.05. */
export function pText(p: number | null | undefined): string {
	if (p === null || p === undefined) return NO_VALUE;
	if (p < 0.001) return "<0.001";
	if (p < 0.05 && p.toFixed(3) === "0.050") return "<0.05";
	return p > 0.99 ? ">0.99" : upTo(p, p < 0.0995 ? 3 : 2);
}

/** Such as `p = 0.003` or `p < 0.001`. */
export function pStatement(p: number): string {
	return pText(p).replace(/^[<>]?/, (sign) => `p ${sign || "="} `);
}

/** Such as `statistic 8.56, df = 1, p = 0.003`. */
export function testText({ statistic, degreesOfFreedom, pValue }: HypothesisTest): string {
	return `statistic ${upTo(statistic, 2)}, df = ${degreesOfFreedom.map(timeText).join(", ")}, ${pStatement(pValue)}`;
}

/** Such as `0.71 (0.55 to 0.91)`. The decimals follow the interval's width. */
export function estimateText({ estimate, lower, upper }: Estimate, isRatio: boolean): string {
	const width = lower === null || upper === null ? estimate : upper - lower;
	const decimals = isRatio ? decimalsOf(width, 2, 2) : decimalsOf(width, 3);
	const text = (value: number | null) => (isRatio ? ratioText(value, decimals) : fixed(value, decimals));
	if (lower === null && upper === null) return `${text(estimate)} (no interval)`;
	return `${text(estimate)} (${text(lower)} to ${text(upper)})`;
}

/** Returns the decimals of a table's column: the most that any of its values needs, unless that is more than a column may have. */
export function chooseColumnDecimals(needed: readonly number[], least: number): number {
	return Math.max(least, ...needed.filter((decimals) => decimals <= MAX_COLUMN_DECIMALS));
}

/**
 * Returns a function that writes estimates as {@link estimateText} does, but all with the same decimals. Those show the
 * narrowest interval. An estimate on a far smaller scale than a column can show keeps its own.
 */
export function createEstimateFormat(
	column: readonly Estimate[],
	isRatio: boolean,
): (one: Estimate) => string {
	const countNeeded = ({ estimate, lower, upper }: Estimate) => {
		const width = lower === null || upper === null ? estimate : upper - lower;
		if (!isRatio) return decimalsOf(width, 2);
		return Math.max(decimalsOf(width && width / 2, 1), decimalsOf(estimate, 1));
	};
	const decimals = chooseColumnDecimals(column.map(countNeeded), isRatio ? 2 : 0);
	const smallest = 10 ** -decimals;
	const write = (value: number | null) => {
		if (!isRatio || value === null) return fixed(value, decimals);
		if (value >= HUGE_RATIO) return value.toExponential(1);
		return value < smallest / 2 ? `<${fixed(smallest, decimals)}` : fixed(value, decimals);
	};

	return (one) => {
		if (countNeeded(one) > MAX_COLUMN_DECIMALS) return estimateText(one, isRatio);
		const { estimate, lower, upper } = one;
		if (lower === null && upper === null) return `${write(estimate)} (no interval)`;
		return `${write(estimate)} (${write(lower)} to ${write(upper)})`;
	};
}

/** A ratio is never 0, so a small one keeps two significant digits. */
function ratioText(ratio: number | null, decimals: number): string {
	if (ratio !== null && ratio >= HUGE_RATIO) return ratio.toExponential(1);
	return fixed(ratio, decimalsOf(ratio, 2, decimals));
}
