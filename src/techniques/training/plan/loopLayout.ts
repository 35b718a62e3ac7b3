/** The layout and the unit of the vector of a trainer's own loop. ownLoop/loopRound.ts and loopMetrics.ts describe it. */
import { namedMetricsOf } from "../evaluation/namedMetrics.ts";
import { type UncappedLayout, uncappedLength } from "../evaluation/uncappedEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { isForApp } from "../job/loopChoice.ts";

/** Integer units for a value of 1. Rounding moves a mean by at most 2^-25 x participants / the total weight. */
export const LOOP_SCALE = 2 ** 24;
/** The sums of such limbs are exact in doubles for 2^21 participants. */
const LIMB_BITS = 32;

/** Returns the number of coordinates before the update's weight. */
export function countMetricSums(spec: ResolvedJobSpec): number {
	return uncappedLength(layOutSums(spec)) + listAppMetrics(spec).length;
}

export function listAppMetrics(spec: ResolvedJobSpec): string[] {
	return isForApp(spec) ? namedMetricsOf(spec.training).map(({ name }) => name) : [];
}

export function layOutSums({ training }: ResolvedJobSpec): UncappedLayout {
	return { limbBits: LIMB_BITS, named: namedMetricsOf(training), hasSquares: true };
}
