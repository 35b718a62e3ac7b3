/** Pads a private job's work on a cohort to the time that it would take on the whole dataset. */

import { batchOfExamples } from "#src/data/batches/exampleBatches.ts";
import { poissonSample } from "#src/data/batches/poissonSampling.ts";
import { type BlankSizes, blankLike, blankRows } from "#src/data/blankRecords.ts";
import { maxSampleSize } from "#src/jobs/kernel/recordReach.ts";
import type { StreamedRound } from "#src/jobs/passes.ts";
import type { Trainer } from "#src/learning/trainer.ts";
import { warming } from "#src/learning/warmUp.ts";
import { Padding, padded } from "#src/privacy/kernel/padding.ts";
import { discard } from "#src/privacy/values.ts";
import { workOf } from "../additive/additiveRound.ts";
import { calibrationRounds } from "../automatic/calibratedNetwork.ts";
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import { MEASURING_ROUNDS } from "../job/automaticChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { clusterPhase } from "../job/personalizationChoice.ts";
import { personBounds } from "../job/privacyChoice.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { LocalTrainer } from "./contribution.ts";
import type { LocalData } from "./localData.ts";
import { streamedWork } from "./streamedRound.ts";

/** What a task works on. */
export interface LocalSite {
	readonly data: LocalData;
	readonly trainer: Trainer;
	readonly siteTrainer: LocalTrainer;
}

/** A rehearsal that diverged would end early. */
const STILL = 1e-12;

export class Rehearsal {
	readonly #spec: ResolvedJobSpec;
	readonly #plan: TrainingPlan;
	readonly #sizes: BlankSizes;
	readonly #blank: LocalSite;
	readonly #padding = new Padding();

	/** @param cohort lends its columns and its trainer; it has no columns if the records are streamed */
	constructor(
		spec: ResolvedJobSpec,
		plan: TrainingPlan,
		cohort: Omit<LocalSite, "siteTrainer">,
		sizes: BlankSizes,
	) {
		this.#spec = spec;
		this.#plan = plan;
		this.#sizes = sizes;

		const isStreamed = cohort.data.train.columns.length === 0;
		const data = isStreamed ? cohort.data : blankLike(cohort.data, sizes);
		const trainer = warming(cohort.trainer, plan.model, personBounds(spec.privacy)?.rowsPerPerson);
		// Unused, because the batches are given.
		const slots = new Uint32Array(data.train.rows);
		this.#blank = {
			data,
			trainer,
			siteTrainer: new LocalTrainer({ spec: still(spec), plan, data, trainer, slots }),
		};
	}

	/**
	 * Runs a task on the cohort, for as long as it takes on blank records.
	 * @param round undefined for the work after the last round
	 * @param rehearse the same task, whose result is discarded
	 */
	async pad<Result>(
		round: number | undefined,
		streamed: StreamedRound | undefined,
		rehearse: (site: LocalSite, streamed: StreamedRound | undefined) => Promise<unknown>,
		work: () => Promise<Result>,
	): Promise<Result> {
		// Without batches, the pass has done the work and padded it.
		if (streamed?.batches.length === 0) return await work();
		const onBlanks = () => rehearse(this.#blank, this.#blankRound(streamed !== undefined));
		return await padded(await this.#padding.rehearsedMs(this.#kindOf(round), onBlanks), work);
	}

	/** Rounds of one kind do the same work. */
	#kindOf(round: number | undefined): string {
		const { training, personalization } = this.#spec;
		if (round === undefined) return "after";
		if (isFinalEvaluation(training, round)) return "final";
		return `${this.#phaseOf(round)}/${clusterPhase(personalization, training, round)}/${round % training.evaluateEveryRounds === 0}`;
	}

	#phaseOf(round: number): string | number {
		const { additive, columns, model } = this.#plan;
		if (additive !== undefined) return workOf(additive, round);
		if (columns === undefined) return 0;
		const isCalibrating = round >= this.#spec.training.rounds - calibrationRounds(this.#spec, model);
		return isCalibrating ? "calibration" : Math.min(round, MEASURING_ROUNDS);
	}

	/** Returns the largest batches that a round can sample, because a random sample could be smaller than the cohort's. */
	#blankRound(isStreamed: boolean): StreamedRound | undefined {
		const { training, privacy } = this.#spec;
		const work = streamedWork({ training, privacy }, this.#plan.localSteps);
		if (typeof work === "string" || work.kind !== "batches") return undefined;

		const { sampling, stepsPerRound, rowsPerPerson } = work;
		const { rows, persons = rows } = this.#sizes.train;
		const trainingRows = rowsPerPerson === undefined ? rows : persons;
		const rate = sampling.kind === "poisson" ? sampling.rate : 1 / sampling.separation;
		const examples = Math.min(trainingRows, Math.floor(maxSampleSize(trainingRows * rate)));
		const rowsEach = Math.min(rowsPerPerson ?? 1, Math.ceil(rows / Math.max(1, trainingRows)));

		if (!isStreamed)
			for (let step = 0; step < stepsPerRound; step++) {
				poissonSample(trainingRows, rate);
				drawBlankBatch(this.#plan.model.inputs, examples, rowsPerPerson && rowsEach);
			}

		const batch = blankRows(this.#plan.model.inputs, {
			rows: examples * rowsEach,
			persons: rowsPerPerson && examples,
		});
		const evaluation = { lossSum: 0, correct: 0, examples: 0 };
		return {
			trainingRows,
			batches: Array.from({ length: stepsPerRound }, () => batch),
			stamp: { sampleId: "rehearsal", sampling, rowsPerPerson },
			...(isStreamed && { evaluation }),
		};
	}
}

/**
 * Takes as long as a round on records in memory takes to collect its batch, which can be longer than summing it.
 * @param rowsEach present if the examples are persons. Each gets one more, because choosing among rows is the slower case
 */
function drawBlankBatch(width: number, examples: number, rowsEach: number | undefined): void {
	const records = blankRows(width, { rows: examples * ((rowsEach ?? 0) + 1), persons: rowsEach && examples });
	const all = new Int32Array(examples).map((_, example) => example);
	discard(batchOfExamples(records, all, rowsEach ?? 1).features);
}

function still(spec: ResolvedJobSpec): ResolvedJobSpec {
	const { training, personalization } = spec;
	const personal = personalization && { personalization: { ...personalization, learningRate: STILL } };
	return { ...spec, ...personal, training: { ...training, localLearningRate: STILL } };
}
