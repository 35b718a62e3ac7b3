/**
 * The sums of a measuring round. Every row adds a vector of L2 norm at most 1, and a person adds the mean of their rows'
 * vectors. Such a sum is therefore noised and charged exactly like a sum of clipped gradients.
 */
import type { Batch } from "../../../learning/batch.ts";

/** What each example adds to the first coordinate, which counts them. */
export const COUNT_UNIT = 0.3;
/** The L2 bound on a row's other coordinates: 0.3^2 + 0.95^2 < 1. */
export const STATISTICS_NORM = 0.95;

/** Adds `weight` times a vector of L2 norm at most 1 to `into`. The vector depends on that row and public values only. */
export type AddRow = (row: number, weight: number, into: Float64Array) => void;

/** Returns the count, followed by `length - 1` statistics. */
export function boundedSum({ rows, personStarts }: Batch, length: number, addRow: AddRow): Float64Array {
	const sum = new Float64Array(length);
	const statistics = sum.subarray(1);
	const examples = personStarts === undefined ? rows : personStarts.length - 1;
	for (let example = 0; example < examples; example++) {
		const [first, end] = [personStarts?.[example] ?? example, personStarts?.[example + 1] ?? example + 1];
		for (let row = first; row < end; row++) addRow(row, STATISTICS_NORM / (end - first), statistics);
	}
	sum[0] = COUNT_UNIT * examples;
	return sum;
}

/** Clips a vector to `radius` and divides it by that, in place. One that is not finite becomes zero. */
export function intoUnitBall(vector: Float64Array, radius: number): void {
	let squares = 0;
	for (let i = 0; i < vector.length; i++) squares += vector[i]! * vector[i]!;
	const divisor = Math.max(radius, Math.sqrt(squares));
	for (let i = 0; i < vector.length; i++) vector[i] = Number.isFinite(divisor) ? vector[i]! / divisor : 0;
}

/** The revealed means of the rows' vectors. */
export interface Means {
	readonly values: Float64Array;
	/** The standard deviation of the noise on each. */
	readonly noise: number;
}
