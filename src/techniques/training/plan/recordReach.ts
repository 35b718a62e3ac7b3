/** The sensitivity of a floating-point gradient sum, and the public batch size up to which it holds. */

import { ROTATION_ERROR } from "../../../learning/compression/rotation.ts";
import type { JobSpec } from "../job/jobSchema.ts";
import { recordRate } from "../job/privacyChoice.ts";
import { expectedBatchOf, type PlannedBatch } from "./declaredBatch.ts";

/** Bounds the relative error of two float32 sums, for each row in a chunk: half a unit in the last place each. */
const SUMMATION_ERROR = 2 * 2 ** -24;

/** Every trainer keeps within the first. Smaller chunks than the last would add over 5% to a round's processor time. */
const CHUNK_ROWS = [512, 256, 128] as const;
/** The share of the sensitivity that the error of float32 sums should stay below. */
const WANTED_ERROR = 0.025;

/** Returns the largest chunk whose rounding adds little to the sensitivity, or else the smallest. */
export function chunkRowsFor(expectedBatch: number): number {
	const fits = (rows: number) => rows * SUMMATION_ERROR * maxSampleSize(expectedBatch) <= WANTED_ERROR;
	return CHUNK_ROWS.find(fits) ?? CHUNK_ROWS.at(-1)!;
}

/**
 * Returns an L2 bound on one record's effect on a sum of float32 gradients clipped to `norm`. It includes the
 * record's effect on the rounding of all others in the batch.
 * @param expectedBatch the public expected batch size
 * @param rotated whether the sums with and without the record are rotated, each with its own rounding error
 * @param chunkRows the trainer must be given it as `Clipping.chunkRows`
 */
export function reachOfRecord(
	norm: number,
	expectedBatch: number,
	rotated = false,
	chunkRows: number = CHUNK_ROWS[0],
): number {
	const error = chunkRows * SUMMATION_ERROR + (rotated ? 4 * ROTATION_ERROR : 0);
	return norm * (1 + error * maxSampleSize(expectedBatch));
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

/**
 * Whether a participant's expected sample is within the job's public batch size, as {@link reachOfRecord}
 * requires.
 * @param examples its training records or, with `unit: person`, persons
 */
export function fitsPublicBatch(spec: JobSpec, examples: number, plan: PlannedBatch = {}): boolean {
	const { privacy, training } = spec;
	if (privacy.mechanism === "none" || privacy.unit === "client") return true;
	const batch = privacy.mechanism === "site_gaussian" ? training.localBatch : expectedBatchOf(spec, plan);
	return examples * recordRate(privacy) <= batch;
}
