/** Both ends of a round: a participant's noisy integers, and the next state computed from their sum. */

import type { AppliedSum, OpenedSum, RoundOutput } from "#src/jobs/sumRounds.ts";
import { unitOf } from "#src/learning/formats/describedRecords.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import type { Draw } from "#src/privacy/kernel/draws.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import type { FillWords } from "#src/privacy/samplers/randomWords.ts";
import { residuesOf, signedSums } from "#src/privacy/signedSums.ts";
import { sumOfSquares } from "#src/statistics/sumOf.ts";
import { isFinalEvaluation } from "../../training/evaluation/evaluationBudget.ts";
import { WIDE_MARGIN } from "../../training/evaluation/exactEvaluation.ts";
import { finalContribution, tallyContribution } from "../../training/evaluation/finalContribution.ts";
import {
	qualityShapeOf,
	releasedMetrics,
	requireVaryingLabels,
} from "../../training/evaluation/finalEvaluation.ts";
import { LOSS_BOUND, metricsOf } from "../../training/evaluation/metrics.ts";
import { noisedReport } from "../../training/local/noisedReport.ts";
import { startQualitySum } from "../../training/quality/qualitySum.ts";
import { maxErrorOf } from "../../training/release/labelUnit.ts";
import type { Table } from "../job/table.ts";
import { encodeTreeState, type TreeState } from "../state/treeState.ts";
import { type PartPlan, protectsOrganizations } from "./partPlan.ts";
import { evaluates, stepOf } from "./schedule.ts";
import { METRIC_COUNT, ringOf, type TreePlan } from "./treePlan.ts";

/**
 * With unit `client`, record counts are unknown, so each organization's vector counts as this many records.
 */
const RECORDS_OF_ORGANIZATION = 1000;

/** Turns a participant's exact sums into its input to secure aggregation. */
export class Contributor {
	readonly #table: Table;
	readonly #plan: TreePlan;

	constructor(table: Table, plan: TreePlan) {
		this.#table = table;
		this.#plan = plan;
	}

	/**
	 * Encodes the sums as integers, before noise is added.
	 * @param sums from `RoundSums`
	 */
	integers(round: number, sums: Float64Array): Float64Array {
		const { evaluation, step } = this.#plan;
		const integers = new Float64Array(METRIC_COUNT + step.length);
		const figures = sums.subarray(0, METRIC_COUNT).map((figure) => figure / Math.sqrt(METRIC_COUNT));
		if (evaluates(this.#table.spec.training, round)) integers.set(this.#encoded(figures, evaluation));
		integers.set(this.#encoded(sums.subarray(METRIC_COUNT), step), METRIC_COUNT);
		return integers;
	}

	/**
	 * @param sums from `RoundSums`
	 * @param words the system CSPRNG, unless a test passes a named seeded source
	 * @param omitsRecords see `ContributeTask`
	 */
	contribute(
		round: number,
		sums: Float64Array,
		words?: FillWords,
		omitsRecords = false,
	): RoundOutput & { readonly draws: Draw[] } {
		const { training, privacy } = this.#table.spec;
		const { evaluation, step, final, report } = this.#plan;
		const noise = new Noise(words, { omitsRecords });
		if (isFinalEvaluation(training, round)) {
			if (final?.quality) {
				// The kernel has capped each block of these sums, under the same layout.
				const empty = startQualitySum(
					qualityShapeOf(this.#table.spec)!,
					0,
					this.#table.person !== undefined,
				).result();
				const tally = { ...empty, totals: sums.map((sum) => sum * VALUE_STEPS) };
				return { vector: tallyContribution(privacy, final, tally, noise), draws: noise.draws };
			}
			const totals = { lossSum: sums[0]! * LOSS_BOUND, correct: sums[1]!, examples: sums[2]! };
			return { vector: finalContribution(privacy, final!, totals, noise), draws: noise.draws };
		}

		const integers = this.integers(round, sums);
		if (this.#table.hasNoise) {
			const isShare = privacy.mechanism === "distributed_gaussian";
			const sized = ({ sensitivity, sigmaLocal: sigma }: PartPlan) => ({ isShare, sensitivity, sigma });
			const reads = evaluates(training, round) ? (["heldOut"] as const) : [];
			noise.add(integers.subarray(0, METRIC_COUNT), { name: "evaluation", reads, ...sized(evaluation) });
			const sampled = { reads: ["train"], samplingRate: privacy.samplingRate } as const;
			noise.add(integers.subarray(METRIC_COUNT), { name: "histograms", ...sampled, ...sized(step) });
		}
		const reported = report && { publicPart: noisedReport(sums[0]!, sums[2]!, report, noise) };
		return { vector: residuesOf(integers, ringOf(this.#plan).modulusBits), ...reported, draws: noise.draws };
	}

	#encoded(values: Float64Array, { scale }: PartPlan): Float64Array {
		const bound = this.#plan.coordinateBound;
		const factor = protectsOrganizations(this.#table.spec)
			? scale / (Math.sqrt(sumOfSquares(values)) || 1)
			: scale;
		const integers = new Float64Array(values.length);
		for (let i = 0; i < values.length; i++)
			integers[i] = Math.max(-bound, Math.min(bound, Math.round(values[i]! * factor)));
		return integers;
	}
}

/**
 * Applies a round's sum. The result is byte-identical at every participant. Its metrics describe the model
 * that the round started from.
 */
export function applySum(
	table: Table,
	plan: TreePlan,
	state: TreeState,
	{ round, sum, survivors }: OpenedSum,
): AppliedSum {
	if (isFinalEvaluation(table.spec.training, round)) {
		const { description } = table.spec.data;
		const unit = unitOf(description);
		const centre = unit && unit.factor * state.output.centre + unit.offset;
		requireVaryingLabels(plan.final!, { sum, survivors }, description, true);
		const metrics = releasedMetrics(plan.final!, { sum, survivors }, description, centre);
		return { state: encodeTreeState(state), metrics };
	}
	const values = signedSums(sum, ringOf(plan).modulusBits);
	const unit = plan.step.scale / (protectsOrganizations(table.spec) ? RECORDS_OF_ORGANIZATION : 1);
	for (let i = METRIC_COUNT; i < values.length; i++) values[i]! /= unit;
	const next = stepOf(table, state).next(
		values.subarray(METRIC_COUNT),
		(plan.step.sigmaLocal * Math.sqrt(survivors)) / unit,
	);
	const noise = plan.evaluation.sigmaLocal * Math.sqrt(survivors);
	return {
		state: encodeTreeState({ ...next, steps: state.steps + 1 }),
		metrics: evaluates(table.spec.training, round) ? curvePoint(table, plan, values, noise) : {},
	};
}

function curvePoint(
	{ task, spec }: Table,
	{ isWide }: TreePlan,
	[loss = 0, score = 0, count = 0]: Float64Array,
	noise: number,
): AppliedSum["metrics"] {
	const sums = { loss, score, count, noiseVariance: noise * noise, margin: isWide ? WIDE_MARGIN : 0 };
	return metricsOf(sums, maxErrorOf(task, spec.data.description));
}
