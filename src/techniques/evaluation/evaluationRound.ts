/**
 * The single round of a federated evaluation: each participant's noisy tally, and the metrics computed from
 * their sum.
 */

import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { contributeCells } from "../../jobs/kernel/releaseCells.ts";
import type { PersonBounds } from "../../jobs/keys/privacyUnit.ts";
import type { LocalJob } from "../../jobs/localJob.ts";
import type { Specification } from "../../jobs/specification.ts";
import type { SumTasks } from "../../jobs/sumRounds.ts";
import { Tally } from "../../learning/measures/tally.ts";
import { type TestMetrics, testMetricsOf } from "../../learning/measures/testMetrics.ts";
import { type Decisions, measureScoreBins } from "../../learning/performance/noised/releasedTallies.ts";
import { VALUE_STEPS } from "../../privacy/kernel/cells.ts";
import { signedSums } from "../../privacy/signedSums.ts";
import type { QueryPlan } from "../queries/plan.ts";
import type { TallyPasses } from "./passes.ts";

type Job = LocalJob<Specification, QueryPlan>;

/** The global state before the round. */
export const NOT_EVALUATED = encodeCanonical(null);

export const evaluationWorkerTasks: SumTasks = {
	contribute: async (job: Job, task) => contributeCells(job, task),
	// The state is the sum itself: intervals take logarithms, whose last bits differ between processors.
	async apply({ plan }: Job, { sum, survivors }) {
		const sums = Array.from(signedSums(sum, plan.encoding.modulusBits));
		return { result: { state: encodeCanonical({ sums, survivors }), metrics: {} } };
	},
};

/** Only a model of two classes has `thresholds` and `decisionCurve`. */
export interface NoisedMetrics extends TestMetrics, Partial<Decisions> {
	/** Standard deviation of the noise in each sum. */
	readonly noiseRecords: number;
	/** Present if the unit of privacy is the person. All numbers of records then count persons. */
	readonly person?: PersonBounds;
}

/**
 * @returns undefined before the round
 * @throws AlthingError `query.bad_state` if the state is not that of an evaluation
 */
export function metricsIn(
	state: Uint8Array,
	plan: QueryPlan,
	{ shape, grain }: Pick<TallyPasses, "shape" | "grain">,
	names: Parameters<typeof testMetricsOf>[2],
): NoisedMetrics | undefined {
	const { success, data } = z
		.strictObject({ sums: z.array(z.int()).length(plan.length), survivors: z.int().min(1) })
		.nullable()
		.safeParse(decodeCanonical(state));
	if (!success)
		throw new AlthingError("query.bad_state", "the stored evaluation is damaged; fetch it again from a peer");
	if (data === null) return undefined;
	const tally = new Tally(shape, VALUE_STEPS / grain);
	tally.sums.set(data.sums.map((sum) => sum / plan.unitsPerRecord));
	const noiseRecords = (plan.sigmaLocal * Math.sqrt(data.survivors)) / plan.unitsPerRecord;
	const metrics = testMetricsOf(tally, noiseRecords ** 2, names);
	const hasDecisions = shape.classes === 2 && metrics.measures.accuracy !== undefined;
	const decisions = hasDecisions && measureScoreBins(tally.histograms(noiseRecords ** 2)[0]!);
	return { ...metrics, ...decisions, noiseRecords };
}
