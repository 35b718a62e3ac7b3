/**
 * A participant's exact sums for one round, collected in memory or block by block. They never leave the node.
 */

import { reportsLosses } from "#src/jobs/keys/selectionChoice.ts";
import { type QualityShape, QualityTally } from "#src/learning/measures/quality/qualityTally.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { isFinalEvaluation } from "../../training/evaluation/evaluationBudget.ts";
import { qualityShapeOf } from "../../training/evaluation/finalEvaluation.ts";
import { LOSS_BOUND } from "../../training/evaluation/metrics.ts";
import { startQualitySum } from "../../training/quality/qualitySum.ts";
import type { Table } from "../job/table.ts";
import type { Step } from "../state/step.ts";
import type { TreeState } from "../state/treeState.ts";
import type { Examples } from "./examples.ts";
import { evaluates, stepOf } from "./schedule.ts";
import { METRIC_COUNT } from "./treePlan.ts";
import type { PersonRows } from "./units.ts";

export class RoundSums {
	/** Whether the round uses the training records. Every round does except the final evaluation. */
	readonly needsTraining: boolean;
	/** Whether the round uses the test set. */
	readonly needsHeldOut: boolean;
	readonly #person: PersonRows | undefined;
	readonly #state: TreeState;
	readonly #step: Step;
	readonly #histograms: Float64Array;
	/** Present in a final evaluation with full metrics. */
	readonly #quality: QualityShape | undefined;
	/** The three test metrics, or the sums of the tally. */
	readonly #figures: Float64Array;

	constructor(table: Table, round: number, state: TreeState) {
		const { training, selection } = table.spec;
		this.needsTraining = !isFinalEvaluation(training, round);
		this.needsHeldOut = !this.needsTraining || evaluates(training, round) || reportsLosses(selection);
		const quality = this.needsTraining ? undefined : qualityShapeOf(table.spec);
		this.#quality = quality;
		this.#person = table.person;
		this.#figures = quality ? new QualityTally(quality).sums : new Float64Array(METRIC_COUNT);
		this.#state = state;
		this.#step = stepOf(table, state);
		this.#histograms = new Float64Array(this.#step.histogramLength);
	}

	/**
	 * @param samplingRate the probability that each record or person joins the round; 1 if they are already
	 *   sampled
	 */
	addTraining(examples: Examples, samplingRate: number): void {
		examples.addTo(this.#histograms, this.#step, this.#state, samplingRate);
	}

	addHeldOut(examples: Examples): void {
		if (this.#quality !== undefined) {
			const { predictions, personStarts, centre } = examples.predicted(this.#step, this.#state, this.#person);
			const sum = startQualitySum(this.#quality, centre, personStarts !== undefined);
			sum.add({ rows: predictions.labels.length, personStarts, fields: predictions });
			for (const [i, total] of sum.result().totals.entries()) this.#figures[i]! += total / VALUE_STEPS;
			return;
		}
		const { lossSum, correct, examples: count } = examples.evaluate(this.#step, this.#state);
		for (const [i, figure] of [lossSum / LOSS_BOUND, correct, count].entries()) this.#figures[i]! += figure;
	}

	/** Returns the metrics and histograms so far. Unlike {@link result}, which rounds, they add up over disjoint records. */
	totals(): Float64Array {
		const totals = new Float64Array(this.#figures.length + this.#histograms.length);
		totals.set(this.#figures);
		totals.set(this.#histograms, this.#figures.length);
		return totals;
	}

	/** Adds the {@link totals} of other records in the same round. */
	addTotals(totals: Float64Array): void {
		const { length } = this.#figures;
		for (let i = 0; i < length; i++) this.#figures[i]! += totals[i]!;
		for (let i = 0; i < this.#histograms.length; i++) this.#histograms[i]! += totals[length + i]!;
	}

	/**
	 * Returns the three test metrics, to each of which a record or person adds 0 to 1, followed by the step's vector, if
	 * any. A final evaluation with full metrics returns its tally.
	 */
	result(): Float64Array {
		if (!this.needsTraining) return this.#figures;
		const vector = this.#step.vector(this.#histograms);
		const sums = new Float64Array(METRIC_COUNT + vector.length);
		sums.set(this.#figures);
		sums.set(vector, METRIC_COUNT);
		return sums;
	}
}
