/** The layout and the unit of the vector of a trainer's own loop. ownLoop/loopRound.ts and loopMetrics.ts describe it. */
import { namedMetricsOf } from "../evaluation/namedMetrics.ts";
import { type UncappedLayout, uncappedLength } from "../evaluation/uncappedEvaluation.ts";
import { isUncapped } from "../evaluation/uncappedJobs.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { isForApp, loopOf } from "../job/loopChoice.ts";

/** Integer units for a value of 1. Rounding moves a mean by at most 2^-25 x participants / the total weight. */
export const LOOP_SCALE = 2 ** 24;
/** The loss, the score and the number of the records in the node's test set. */
const TEST_SUMS = 3;
/** The sums of such limbs are exact in doubles for 2^21 participants. */
const LIMB_BITS = 32;

/** Returns the number of coordinates before the update's weight. */
export function countMetricSums(spec: ResolvedJobSpec): number {
	if (isUncapped(spec)) return uncappedLength(layOutSums(spec)) + listAppMetrics(spec).length;
	return countTestSums(spec) + 2 * namedMetricsOf(spec.training).length;
}

export function listAppMetrics(spec: ResolvedJobSpec): string[] {
	return isForApp(spec) ? namedMetricsOf(spec.training).map(({ name }) => name) : [];
}

export function countTestSums(spec: ResolvedJobSpec): number {
	return loopOf(spec) === "epoch" ? TEST_SUMS : 0;
}

export function layOutSums({ training }: ResolvedJobSpec): UncappedLayout {
	return { limbBits: LIMB_BITS, named: namedMetricsOf(training), hasSquares: true };
}
