/** Noise can make a count negative, so that a higher threshold seems to find more cases than a lower one. */
import { isotonic } from "#src/statistics/isotonic.ts";
import type { ThresholdRow } from "../report.ts";

/** Whether each rate rises or falls with the threshold. */
const DIRECTIONS = [
	["positiveRate", -1],
	["sensitivity", -1],
	["specificity", 1],
] as const;

/**
 * Replaces rates that are out of order by their mean (isotonic regression). An interval only grows to include its new value.
 * @param rows by ascending threshold
 */
export function restoreOrder(rows: readonly ThresholdRow[]): ThresholdRow[] {
	const ordered = [...rows];
	for (const [name, direction] of DIRECTIONS) {
		const present = rows.flatMap((row, index) => (row[name] ? { index, estimate: row[name] } : []));
		const fitted = isotonic(present.map(({ estimate }) => direction * estimate.value));
		for (const [i, { index, estimate }] of present.entries()) {
			const value = Math.abs(fitted[i]!);
			const interval = [Math.min(estimate.interval[0], value), Math.max(estimate.interval[1], value)];
			ordered[index] = { ...ordered[index]!, [name]: { ...estimate, value, interval } };
		}
	}
	return ordered;
}
