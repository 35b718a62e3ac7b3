/** Ticks and their labels for the axes of d3's scales. */
import { tickStep, ticks } from "d3-array";
import { scaleSqrt, scaleUtc } from "d3-scale";

export type Interval = readonly [number, number];
export type Scale = (value: number) => number;

export interface Tick {
	readonly value: number;
	readonly label: string;
}

const DAY_MS = 86_400_000;
const DATE_STEPS = 4;

/** Returns a scale that expands the low end, where amounts and counts cluster. */
export function squareRootScale([least, largest]: Interval, pixels: Interval): Scale {
	const scale = scaleSqrt([0, largest - least], pixels);
	return (value) => scale(value - least);
}

/**
 * Returns at most `steps` + 1 ascending ticks at multiples of 1, 2 or 5 times a power of ten. The ends must
 * differ.
 */
export function numberTicks([least, largest]: Interval, steps = 6): Tick[] {
	// d3 takes a count as a hint, and may exceed it by half.
	let count = steps;
	while (tickStep(least, largest, count) < (largest - least) / steps) count--;
	return ticks(least, largest, count).map((value) => ({ value, label: numberText(value, 12) }));
}

/** Returns ticks for {@link squareRootScale}, which are denser at the low end. */
export function squareRootTicks([least, largest]: Interval): Tick[] {
	const all = [25, 4, 1].flatMap((part) => numberTicks([least, least + (largest - least) / part], 2));
	return [...new Map(all.map((tick) => [tick.value, tick])).values()].sort((a, b) => a.value - b.value);
}

/**
 * Returns ticks at round years, or at months or days for a short range.
 * @param days since 1970-01-01
 */
export function dateTicks([first, last]: Interval): Tick[] {
	const times = scaleUtc([first * DAY_MS, last * DAY_MS], []).ticks(DATE_STEPS);
	const days = times.map((time) => time.getTime() / DAY_MS).filter(Number.isInteger);
	const common = ["-01-01", "-01"].find((end) => days.every((day) => dateText(day).endsWith(end))) ?? "";
	return days.map((value) => ({ value, label: dateText(value).slice(0, 10 - common.length) }));
}

/**
 * Formats a day as 1980-12-31.
 * @param day since 1970-01-01
 */
export function dateText(day: number): string {
	return new Date(day * DAY_MS).toISOString().slice(0, 10);
}

/**
 * Formats a number compactly, as 0.25, 1990, 25k or 1.5M.
 * @param digits the maximum number of significant digits
 */
export function numberText(value: number, digits = 3): string {
	const size = Math.abs(value);
	const [unit, suffix] = size >= 1e6 ? [1e6, "M"] : size >= 1e4 ? [1e3, "k"] : [1, ""];
	return `${Number((value / unit).toPrecision(digits))}${suffix}`;
}
