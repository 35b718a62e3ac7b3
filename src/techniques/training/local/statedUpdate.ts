/**
 * A plug-in of the privacy kernel, for updates whose sensitivity the plan states: client-level, compressed, correlated and
 * buffered ones.
 */
import { reachOfRecord } from "#src/jobs/kernel/recordReach.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { cycleOf } from "#src/privacy/correlatedNoise/strategy.ts";
import { padSum } from "#src/privacy/kernel/boundedSums.ts";
import { misuse, takeSum } from "#src/privacy/kernel/custody.ts";
import type { GaussianMechanism } from "#src/privacy/kernel/draws.ts";
import type { BoundedSum } from "#src/privacy/kernel/opaque.ts";
import { concatenated, part, type Values, valuesOf, whole } from "#src/privacy/values.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { SharedNoise } from "../job/privacyChoice.ts";
import { expectedBatchOf } from "../plan/declaredBatch.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import type { RoundContext } from "./updates.ts";

/** Within the margin of the plan's sensitivity. */
const ROUNDING = 1 + 2 ** -44;

/**
 * Opens a sample's sum, and selects the coordinates that are sent, which cannot lengthen a unit's vector.
 * @throws AlthingError `privacy.misuse` if its bound is above the one that the plan starts from
 */
export function openUpdate(
	{ spec, plan, compression }: RoundContext,
	privacy: SharedNoise,
	sum: BoundedSum,
): Values {
	const isGradient = (plan.additive ?? plan.columns) === undefined;
	const { totals, bound } = takeSum(isGradient ? sum : padSum(sum, plan.layout.update));
	const norm = privacy.clipping === "adaptive" ? Math.hypot(1, plan.withinUnit / 2) : privacy.clippingNorm;
	if (!(bound <= reachOfRecord(norm, expectedBatchOf(spec, plan), false, plan.summation) * ROUNDING))
		throw misuse("a unit can move the sum by more than the clipping norm");
	if (compression === undefined || !isGradient) return totals;

	const count = plan.parameterCount;
	const sent = valuesOf(compression.reduce(whole(part(totals, 0, count))));
	return concatenated([sent, part(totals, count, totals.length - count)]);
}

/** Describes this participant's share of the noise on the update. */
export function statedMechanism(
	{ privacy, training }: ResolvedJobSpec,
	{ correlation, encoding }: TrainingPlan,
	sigma: number,
	sampleId?: string,
): GaussianMechanism | "none" {
	if (sigma === 0 || privacy.mechanism === "none") return "none";

	const reads = training.records === "all" ? PARTITIONS : (["train"] as const);
	const share = { name: "update", reads, isShare: true, sensitivity: encoding.sensitivity, sigma };
	if (correlation === undefined) return { ...share, samplingRate: privacy.samplingRate ?? 1, sampleId };
	// A record participates once per cycle, and each participation is spread over several rounds.
	return { ...share, participations: cycleOf(correlation, training.rounds - 1) + 1 };
}
