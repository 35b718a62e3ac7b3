/** The sensitivity of a floating-point gradient sum, and the public batch size up to which it holds. */

import { ROTATION_ERROR } from "../../../learning/compression/rotation.ts";
import type { JobSpec } from "../job/jobSchema.ts";
import { recordRate } from "../job/privacyChoice.ts";
import { expectedBatchOf, type PlannedBatch } from "./declaredBatch.ts";

/**
 * Bounds the relative error of a chunk's float32 sum: half a unit in the last place, times the rows in a
 * chunk.
 */
const SUMMATION_ERROR = 2 * 512 * 2 ** -24;

/**
 * Returns an L2 bound on one record's effect on a sum of float32 gradients clipped to `norm`. It includes the
 * record's effect on the rounding of all others in the batch.
 * @param expectedBatch the public expected batch size
 * @param rotated whether the sums with and without the record are rotated, each with its own rounding error
 */
export function reachOfRecord(norm: number, expectedBatch: number, rotated = false): number {
	const error = SUMMATION_ERROR + (rotated ? 4 * ROTATION_ERROR : 0);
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
