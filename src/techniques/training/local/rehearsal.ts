/** Pads a private job's work on a cohort to the time that it would take on the whole dataset. */
import { type BlankSizes, blankLike, blankRows } from "../../../data/blankRecords.ts";
import type { StreamedRound } from "../../../jobs/passes.ts";
import type { Trainer } from "../../../learning/trainer.ts";
import { warming } from "../../../learning/warmUp.ts";
import { Padding, padded } from "../../../privacy/kernel/padding.ts";
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import { MEASURING_ROUNDS } from "../job/automaticChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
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
		const cycle = plan.correlation?.minimumSeparation;
		const slots = cycle === undefined ? undefined : evenSlots(data.train, cycle);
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
		if (!Padding.isOn || streamed?.batches.length === 0) return await work();
		const onBlanks = () => rehearse(this.#blank, streamed && this.#blankRound(streamed));
		return await padded(await this.#padding.rehearsedMs(this.#kindOf(round), onBlanks), work);
	}

	/** Rounds of one kind do the same work. */
	#kindOf(round: number | undefined): string {
		const { training } = this.#spec;
		if (round === undefined) return "after";
		if (isFinalEvaluation(training, round)) return "final";
		const phase = this.#plan.columns === undefined ? 0 : Math.min(round, MEASURING_ROUNDS);
		return `${phase}/${round % training.evaluateEveryRounds === 0}`;
	}

	#blankRound({ batches }: StreamedRound): StreamedRound {
		const work = streamedWork(this.#spec, this.#plan.localSteps);
		const { sampling, rowsPerPerson } = work as Extract<typeof work, { kind: "batches" }>;
		const { rows, persons } = this.#sizes.train;
		const trainingRows = rowsPerPerson === undefined ? rows : (persons ?? rows);
		const examples = Math.ceil(
			trainingRows * (sampling.kind === "poisson" ? sampling.rate : 1 / sampling.separation),
		);
		const rowsEach = Math.min(rowsPerPerson ?? 1, Math.ceil(rows / Math.max(1, trainingRows)));

		const size = { rows: examples * rowsEach, persons: rowsPerPerson && examples };
		const batch = blankRows(this.#plan.model.inputs, size);
		return {
			trainingRows,
			batches: batches.map(() => batch),
			evaluation: { lossSum: 0, correct: 0, examples: 0 },
		};
	}
}

function still(spec: ResolvedJobSpec): ResolvedJobSpec {
	const { training, personalization } = spec;
	const personal = personalization && { personalization: { ...personalization, learningRate: STILL } };
	return { ...spec, ...personal, training: { ...training, localLearningRate: STILL } };
}

/** Equal records would all hash to one slot of the cycle. */
function evenSlots({ rows, personStarts }: LocalData["train"], cycle: number): Uint32Array {
	const slots = Uint32Array.from({ length: rows }, (_, row) => row % cycle);
	for (let person = 0; person + 1 < (personStarts?.length ?? 0); person++)
		slots.fill(person % cycle, personStarts![person], personStarts![person + 1]);
	return slots;
}
