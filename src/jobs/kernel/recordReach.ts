/** The sensitivity of a floating-point gradient sum, and the public batch size up to which it holds. */

import type { Summation } from "../../learning/clipping.ts";
import { ROTATION_ERROR } from "../../learning/compression/rotation.ts";

/** Bounds the relative error of two float32 sums, for each row in a chunk: half a unit in the last place each. */
const SUMMATION_ERROR = 2 * 2 ** -24;

/** Every trainer keeps within the first. Smaller chunks than the last would add over 5% to a round's processor time. */
export const CHUNK_ROWS = [512, 256, 128] as const;
/** The share of the sensitivity that the error of float32 sums should stay below. */
const WANTED_ERROR = 0.025;

/** With shuffling, two chunks of this size add 1.6%. */
const SHUFFLED_CHUNK_ROWS = 256;

/**
 * Returns the largest chunk whose rounding adds little to the sensitivity. If there is none, the batch is shuffled, or else
 * gets the smallest.
 */
export function summationFor(expectedBatch: number, canShuffle: boolean): Summation {
	const fits = (rows: number) => rows * SUMMATION_ERROR * maxSampleSize(expectedBatch) <= WANTED_ERROR;
	const chunkRows = CHUNK_ROWS.find(fits);
	if (chunkRows === undefined && canShuffle) return { chunkRows: SHUFFLED_CHUNK_ROWS, isShuffled: true };
	return { chunkRows: chunkRows ?? CHUNK_ROWS.at(-1)! };
}

/**
 * Returns an L2 bound on one record's effect on a sum of float32 gradients clipped to `norm`. It includes the
 * record's effect on the rounding of all others in the batch. Their own gradients must not depend on their chunk
 * (docs/decisions/010).
 *
 * A record shifts all later ones into other chunks, unless the batch is shuffled. A uniform order with the record is one
 * without it, in which the record takes a uniform place and the displaced one goes last (Fisher-Yates). Under this
 * coupling only two chunks differ. The privacy loss of a mixture is at most that of its worst component.
 * @param expectedBatch the public expected batch size
 * @param rotated whether the sums with and without the record are rotated, each with its own rounding error
 * @param summation the trainer must be given it as part of its `Clipping`
 */
export function reachOfRecord(
	norm: number,
	expectedBatch: number,
	rotated = false,
	{ chunkRows = CHUNK_ROWS[0], isShuffled = false }: Summation = {},
): number {
	const rows = maxSampleSize(expectedBatch);
	const ofRotation = rotated ? 4 * ROTATION_ERROR : 0;
	if (!isShuffled) return norm * (1 + (chunkRows * SUMMATION_ERROR + ofRotation) * rows);

	// The chunks are added in double precision, whose rounding may differ for all of them.
	const ofDoubles = 4 * rows * Number.EPSILON;
	return norm * (1 + chunkRows * SUMMATION_ERROR * 2 * chunkRows + (ofDoubles + ofRotation) * rows);
}

/**
 * A Poisson sample exceeds this size with probability below {@link SAMPLE_TAIL} (Chernoff), even if one
 * participant holds all records.
 */
export function maxSampleSize(expected: number): number {
	return expected + 8 * Math.sqrt(expected) + 60;
}

/**
 * Charged to delta without a factor e^epsilon. The rest of the batch has the same distribution with and
 * without a record, so an oversized batch adds at most its probability (joint convexity of the hockey-stick
 * divergence).
 */
export const SAMPLE_TAIL = 1e-13;

/**
 * Bounds the probability of an oversized sample at any of a person's participants. At each it is at most e^-32, by
 * Bernstein's inequality: the margin t = 8 sqrt(m) + 60 has t^2 >= 32 (2 m + 2 t / 3).
 */
export function sampleTailOver(sites: number): number {
	return Math.max(SAMPLE_TAIL, sites * 1.27e-14);
}
