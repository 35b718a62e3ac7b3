/** The axes of groups of cells. An axis divides one column into levels, and a row lies at one level or between two. */

import { z } from "zod";
import { BUCKET_BITS, BUCKETS } from "#src/data/features/buckets.ts";

const index = z.int().min(0);

export const axisSchema = z.discriminatedUnion("kind", [
	/** A level for each of these inputs, of which at most one is 1, and a last level for all other rows. */
	z.strictObject({ kind: z.literal("inputs"), inputs: z.array(index) }),
	/** The same for the buckets of a column's codes. */
	z.strictObject({ kind: z.literal("buckets"), firstBit: index, buckets: z.array(index.max(BUCKETS - 1)) }),
	/** A level at some of a curve's knots, ascending. A missing value has the first. */
	z.strictObject({ kind: z.literal("knots"), curve: index, knots: z.array(z.number()).min(2) }),
]);

export type Axis = z.output<typeof axisSchema>;

export function levelCount(axis: Axis): number {
	if (axis.kind === "knots") return axis.knots.length;
	return 1 + (axis.kind === "inputs" ? axis.inputs : axis.buckets).length;
}

/**
 * Returns the bucket that a row's inputs spell, or {@link BUCKETS} if its cell has none. Unlike `bucketOfBits`, it takes
 * as long for a blank record as for a real one (../../local/rehearsal.ts).
 */
export function readBucket(features: Float32Array, firstBit: number): number {
	let bucket = 0;
	for (let bit = 0; bit < BUCKET_BITS; bit++) bucket |= +(features[firstBit + bit]! > 0) << bit;
	return features[firstBit] === 0 ? BUCKETS : bucket;
}
