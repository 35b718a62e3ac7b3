/**
 * Finds where variables lie within their public bounds, which may be far wider than the data. Two histograms narrow each
 * number's window, and two sums give centers and spreads. The results only scale the fit, where an error costs precision,
 * and show which numbers are skewed.
 */

import type { Bounds, Frame } from "../formula/types.ts";
import { CLEAR } from "../noisyCounts/estimates.ts";
import { clamp, type Meter, type Noised, ZOOMS } from "./meter.ts";
import { type Histogram, looksSkewed } from "./skewness.ts";
import { overUnits, type Sample } from "./units.ts";

export const WINDOW_BINS = 24;
/** The width of the first window if a bound is infinite, as for the logarithm of a time that may be 0. */
const OPEN_WIDTH = 32;
/** In standard deviations of the noise: the count that a bin of an occupied run has on average, and that a lone bin has. */
const [RUN_LEVEL, LONE_LEVEL] = [1.5, 4];
/** A narrower window may leave out this share of the units, beyond what noise explains. */
const MAX_LEFT_OUT = 0.05;
/** A mean absolute deviation shows if it is this many standard deviations of its noise. */
const DEVIATION_LEVEL = 3;
/** The ratio of a normal variable's standard deviation to its mean absolute deviation. */
const SPREAD_PER_DEVIATION = Math.sqrt(Math.PI / 2);

export interface Variable {
	readonly bounds: Bounds;
	/** Whether its window stays at the bounds, and its spread is that of a variable with only these two values. */
	readonly isBinary: boolean;
	value(frame: Frame, row: number): number;
}

export interface Location {
	readonly window: Bounds;
	readonly center: number;
	readonly spread: number;
	/** Whether the noise hides a number's spread, because its window is still far wider than its values. */
	readonly isHidden?: boolean;
	/** Whether the noise hides that any value is above the window's lower edge. */
	readonly isAbsent?: boolean;
	/** Whether most of a number's values lie on one side of their mean, so that the other side has a long tail. */
	readonly isSkewed?: boolean;
}

interface Framed extends Variable {
	readonly window: Bounds;
	/** A number's last histogram, over the window before that. Its end bins include the values beyond. */
	readonly histogram?: Histogram;
}

/**
 * Returns the first and last bin of a noisy histogram that hold its mass: the run whose counts exceed the noise by most,
 * widened to any lone bin that noise cannot explain. Returns undefined if no bin exceeds the noise.
 */
export function occupiedBins(counts: Float64Array, noise: number): readonly [number, number] | undefined {
	let [first, last, best] = [0, 0, 0];
	for (let bin = 0, start = 0, excess = 0; bin < counts.length; bin++) {
		if (excess <= 0) [start, excess] = [bin, 0];
		excess += counts[bin]! - RUN_LEVEL * noise;
		if (excess > best) [first, last, best] = [start, bin, excess];
	}
	if (best === 0) return undefined;
	const lone = [...counts.keys()].filter((bin) => counts[bin]! > LONE_LEVEL * noise);
	return [Math.min(first, ...lone), Math.max(last, ...lone)];
}

export function* locate(
	meter: Meter,
	sample: Sample,
	variables: readonly Variable[],
	units: number,
): Noised<Location[]> {
	let framed = variables.map((variable) => ({ ...variable, window: finiteWindow(variable.bounds) }));
	const hasNumbers = variables.some(({ isBinary }) => !isBinary);
	for (let zoom = 0; hasNumbers && zoom < ZOOMS; zoom++) framed = yield* zoomed(meter, sample, framed, units);
	const located = yield* centered(meter, sample, framed, units);
	return hasNumbers ? yield* withSpreads(meter, sample, located, units) : located;
}

function finiteWindow([low, high]: Bounds): Bounds {
	if (Number.isFinite(high - low) && high > low) return [low, high];
	if (Number.isFinite(low)) return [low, low + OPEN_WIDTH];
	return Number.isFinite(high) ? [high - OPEN_WIDTH, high] : [-OPEN_WIDTH, OPEN_WIDTH];
}

/** A number from 0 to 1 is often an indicator, whose rarer value a narrower window would lose. */
function mayBeIndicator({ bounds }: Variable): boolean {
	return bounds[0] === 0 && bounds[1] === 1;
}

/** Returns a value's position in a window, from 0 to 1. */
function positionIn(window: Bounds, value: number): number {
	return clamp((value - window[0]) / (window[1] - window[0]), 0, 1);
}

/** Returns `local` for the mean over a unit's rows of what `add` adds for each variable. */
function meanOverRows<Each extends Variable>(
	sample: Sample,
	variables: readonly Each[],
	add: (vector: Float64Array, index: number, value: number, weight: number) => void,
) {
	return overUnits(sample, (frame) => (from, to, vector) => {
		for (let row = from; row < to; row++)
			for (let index = 0; index < variables.length; index++)
				add(vector, index, variables[index]!.value(frame, row), 1 / (to - from));
	});
}

function* zoomed(meter: Meter, sample: Sample, framed: readonly Framed[], units: number): Noised<Framed[]> {
	const numbers = framed.filter(({ isBinary }) => !isBinary);
	const { total, noise } = yield* meter.measure("window", {
		length: numbers.length * WINDOW_BINS,
		bound: Math.sqrt(numbers.length),
		local: meanOverRows(sample, numbers, (vector, index, value, weight) => {
			const bin = Math.floor(positionIn(numbers[index]!.window, value) * WINDOW_BINS);
			vector[index * WINDOW_BINS + Math.min(bin, WINDOW_BINS - 1)]! += weight;
		}),
	});
	return framed.map((variable) => {
		if (variable.isBinary) return variable;
		const start = numbers.indexOf(variable) * WINDOW_BINS;
		const counts = total.subarray(start, start + WINDOW_BINS);
		const window = mayBeIndicator(variable)
			? variable.window
			: narrowed(variable.window, counts, noise, units);
		return { ...variable, window, histogram: { window: variable.window, counts, noise } };
	});
}

function narrowed(window: Bounds, counts: Float64Array, noise: number, units: number): Bounds {
	const occupied = occupiedBins(counts, noise);
	if (occupied === undefined) return window;
	const [first, last] = occupied;
	const inside = counts.subarray(first, last + 1).reduce((sum, count) => sum + count, 0);
	const error = noise * Math.sqrt(last + 1 - first);
	if (inside < LONE_LEVEL * error || units - inside > MAX_LEFT_OUT * units + 2 * error) return window;
	const edge = (bin: number) => window[0] + clamp(bin / WINDOW_BINS, 0, 1) * (window[1] - window[0]);
	return [edge(first - 0.5), edge(last + 1.5)];
}

function* centered(meter: Meter, sample: Sample, framed: readonly Framed[], units: number) {
	const { total, noise } = yield* meter.measure("centers", {
		length: framed.length,
		bound: Math.sqrt(framed.length) / 2,
		local: meanOverRows(sample, framed, (vector, index, value, weight) => {
			vector[index]! += weight * (positionIn(framed[index]!.window, value) - 0.5);
		}),
	});
	const edge = Math.min(noise / units, 0.25);
	return framed.map((variable, index) => {
		const [low, high] = variable.window;
		const position = clamp(total[index]! / units + 0.5, edge, 1 - edge);
		const spread = (high - low) * Math.sqrt(position * (1 - position));
		return { ...variable, center: low + position * (high - low), spread, isAbsent: position < CLEAR * edge };
	});
}

function* withSpreads(meter: Meter, sample: Sample, located: readonly (Framed & Location)[], units: number) {
	const numbers = located.filter(({ isBinary }) => !isBinary);
	const radii = numbers.map(({ window }) => (window[1] - window[0]) / 2);
	const { total, noise } = yield* meter.measure("spreads", {
		length: numbers.length,
		bound: Math.sqrt(numbers.length) / 2,
		local: meanOverRows(sample, numbers, (vector, index, value, weight) => {
			vector[index]! +=
				weight * (clamp(Math.abs(value - numbers[index]!.center) / radii[index]!, 0, 1) - 0.5);
		}),
	});
	return located.map((variable) => {
		if (variable.isBinary) return variable;
		const index = numbers.indexOf(variable);
		const measured = clamp(total[index]! / units + 0.5, 0, 1);
		const deviation = Math.sqrt(measured ** 2 + ((2 * noise) / units) ** 2);
		const isHidden = !mayBeIndicator(variable) && measured < (DEVIATION_LEVEL * noise) / units;
		const spread = SPREAD_PER_DEVIATION * deviation * radii[index]!;
		return {
			...variable,
			spread,
			isHidden,
			isSkewed: looksSkewed(variable.histogram!, variable.center, units),
		};
	});
}
