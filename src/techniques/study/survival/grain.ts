/** The rounding of curves and baseline hazards, which keeps two of them from counting the few events between their times. */
import { log10 } from "#src/statistics/elementary.ts";

/**
 * Returns the unit to which a curve is rounded: 1, 2 or 5 times a power of ten, and about half of `ofCell`.
 * @param ofCell how far the events of the smallest cell move the curve
 */
export function findGrain(ofCell: number): number {
	const limit = 0.75 * ofCell;
	const power = Math.floor(log10(limit) + 1e-9);
	return [5, 2, 1].map((digit) => Number(`${digit}e${power}`)).find((grain) => grain <= limit * (1 + 1e-8))!;
}

export function roundTo(value: number, grain: number, toWhole = Math.round): number {
	return Number((grain * toWhole(value / grain)).toPrecision(12));
}
