/** Runs the trials of a sweep and evaluates their models. */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { AlthingError } from "#crypto/error.ts";
import { type Dataset, gather } from "../../data/dataset.ts";
import type { Participation } from "../../jobs/participation.ts";
import { type Predictions, widthOf } from "../../learning/measures/predictions.ts";
import { planTraining } from "../../techniques/training/plan/plan.ts";
import { planTrees } from "../../techniques/trees/rounds/treePlan.ts";
import { distance, measure } from "../measures.ts";
import { deal } from "../simulation/partition.ts";
import { type SimulatedJob, sizedFor, trainsTrees } from "../simulation/simulatedJob.ts";
import { runTrial } from "../trial.ts";
import { jobAt } from "./setting.ts";
import type { MeasuredTrial, TrialRequest, TrialResult } from "./sweep.ts";

/** Everything that a trial's result depends on, apart from the records. */
export interface TrialTask extends TrialRequest {
	readonly job: SimulatedJob;
	readonly who: Participation;
	readonly trainingRecords: number;
	/** The index of the column that defines the groups of `groupGap` and `groupAucGap`. */
	readonly groupColumn?: number | undefined;
}

interface Judged extends Predictions {
	readonly testRows: Int32Array;
	readonly diverged: boolean;
}

/** Every level of privacy is compared with the same reference, one for each seed. */
const KEPT_REFERENCES = 32;
/** The metric of a smaller group is too noisy. */
const MIN_GROUP_RECORDS = 20;

export class TrialMeter {
	readonly #records: Dataset;
	readonly #references = new BoundedMap<string, Judged>(KEPT_REFERENCES);

	/** @param records encoded records, with labels in the order of the public classes */
	constructor(records: Dataset) {
		this.#records = records;
	}

	/** @throws AlthingError as {@link runTrial}, except for settings that nodes refuse or that diverge */
	async measure(task: TrialTask): Promise<TrialResult> {
		const planned = plan(task);
		if ("refusal" in planned) return planned;
		const { spec, ...privacy } = planned;
		const reference = task.reference && (await this.#reference(jobAt(task.job, task.reference), task));
		const isReference =
			reference !== undefined && JSON.stringify(task.setting) === JSON.stringify(task.reference);
		const model = isReference ? reference : await this.#train(spec, task);
		const measures = {
			...measure(model),
			...(task.groupColumn === undefined ? {} : this.#groupGaps(model, task.groupColumn)),
			...(reference === undefined || isReference ? {} : distance(model, reference)),
		};
		return { ...privacy, diverged: model.diverged, measures };
	}

	async #reference(spec: SimulatedJob, task: TrialTask): Promise<Judged> {
		const key = JSON.stringify([spec, task.who, task.trainingRecords, task.seed]);
		const judged = this.#references.get(key) ?? (await this.#train(spec, task));
		this.#references.set(key, judged);
		return judged;
	}

	/** A diverged model is scored as random guessing, because omitting it would favor its setting. */
	async #train(spec: SimulatedJob, { who, trainingRecords, seed }: TrialTask): Promise<Judged> {
		const { label } = spec.data.description;
		const classes = label.kind === "class" ? label.classes.length : 0;
		try {
			const {
				predictions: outputs,
				labels,
				testRows,
			} = await runTrial({ spec, who, trainingRecords, seed }, this.#records);
			if (outputs.every(Number.isFinite)) return { classes, outputs, labels, testRows, diverged: false };
		} catch (error) {
			if (!(error instanceof AlthingError && error.code === "learning.not_finite")) throw error;
		}
		const testRows = deal(this.#records.rows, trainingRecords, who.participants, seed).test;
		const guess = label.kind === "number" ? (label.bounds[0] + label.bounds[1]) / 2 : 1 / classes;
		const outputs = new Float64Array(testRows.length * widthOf({ classes })).fill(guess);
		return { classes, outputs, labels: gather(this.#records, testRows).labels, testRows, diverged: true };
	}

	/** Returns the gaps between the best and the worst group: in accuracy or mean absolute error, and in AUC. */
	#groupGaps({ classes, outputs, labels, testRows }: Judged, column: number): MeasuredTrial["measures"] {
		const { features, columns } = this.#records;
		const width = widthOf({ classes });
		const groups = Map.groupBy(testRows.keys(), (i) => features[testRows[i]! * columns.length + column]);
		const measured = [...groups.values()]
			.filter(({ length }) => length >= MIN_GROUP_RECORDS)
			.map((members) => {
				const own = members.flatMap((i) => Array.from({ length: width }, (_, k) => outputs[i * width + k]!));
				return measure({ classes, outputs: own, labels: members.map((i) => labels[i]!) });
			});
		return {
			groupGap: gapOf(measured.map((one) => one.accuracy ?? one.meanAbsoluteError!)),
			groupAucGap: gapOf(measured.flatMap((one) => one.auc ?? [])),
		};
	}
}

function gapOf(figures: readonly number[]): number | undefined {
	return figures.length < 2 ? undefined : Math.max(...figures) - Math.min(...figures);
}

/** Plans the job as a node does during admission. */
function plan({
	job,
	setting,
	who,
	trainingRecords,
}: TrialTask): { spec: SimulatedJob; epsilon?: number; noiseMultiplier?: number } | { refusal: string } {
	try {
		const spec = sizedFor(jobAt(job, setting), trainingRecords, who.participants);
		const { noiseMultiplier } = trainsTrees(spec) ? planTrees(spec, who).step : planTraining(spec, who);
		return spec.privacy.mechanism === "none"
			? { spec }
			: { spec, epsilon: spec.privacy.epsilon, noiseMultiplier };
	} catch (error) {
		if (error instanceof AlthingError) return { refusal: error.message };
		throw error;
	}
}
