/**
 * One trial: simulates a job with the node's own training code, and returns the model's predictions on test
 * records. No budget is charged, so the records must be public or synthetic.
 */
import { hashFields } from "../../crypto/primitives/hash.ts";
import { type Dataset, gather } from "../data/dataset.ts";
import { prepare } from "../data/schema.ts";
import type { Participation } from "../jobs/participation.ts";
import { unitOf } from "../learning/formats/describedRecords.ts";
import type { Task } from "../learning/model.ts";
import { createTrainer } from "../learning/trainer.ts";
import { measuredOutputs } from "../techniques/evaluation/predictor.ts";
import { planTraining } from "../techniques/training/plan/plan.ts";
import { predict } from "../techniques/trees/model/treeModel.ts";
import { trainNetwork } from "./simulation/networks.ts";
import { deal } from "./simulation/partition.ts";
import { type SimulatedJob, sizedFor, trainsTrees } from "./simulation/simulatedJob.ts";
import { trainTrees } from "./simulation/trees.ts";

export interface Trial {
	readonly spec: SimulatedJob;
	/** Noise is sized for these, and all of the participants contribute. */
	readonly who: Participation;
	/** Of all sites together, at most four fifths of the records. The job's public batch is fitted to them. */
	readonly trainingRecords: number;
	/** Decides who gets which record, and the first parameters. Samples and noise are the system's, as at a node. */
	readonly seed: number;
}

/** On the test records, which are the same for all trials of one seed and size. */
export interface TrialOutcome {
	readonly task: Task;
	/** [rows, outputs]: the probability of the second class, of each class, or the value in the label's unit. */
	readonly predictions: Float32Array | Float64Array;
	/** Places in the public list of classes, or values in the label's unit. */
	readonly labels: Float32Array;
	/** Where each stands among the records. */
	readonly testRows: Int32Array;
	/** Of a network. */
	readonly parameters?: Float32Array;
}

/**
 * Takes as long as all sites' computing together: call it on a worker thread.
 * @param records in codes, as a source hands them out for the job's description
 * @throws AlthingError `analysis.too_few_records`, `learning.not_finite` where the model diverges, and what planning
 *   the job and preparing its records throw
 */
export async function runTrial(trial: Trial, records: Dataset): Promise<TrialOutcome> {
	const { who, trainingRecords, seed } = trial;
	const spec = sizedFor(trial.spec, trainingRecords, who.participants);
	const { description } = spec.data;
	const dealt = deal(records.rows, trainingRecords, who.participants, seed);
	const prepared = (rows: Int32Array) => prepare(gather(records, rows), description);
	// The rounds' own evaluations take time, and change the model only where they steer its noise.
	const isSteered = "noiseSchedule" in spec.privacy && spec.privacy.noiseSchedule === "adaptive";
	const sites = dealt.sites.map(({ train, heldOut }) => ({
		train: prepared(train),
		heldOut: prepared(isSteered ? heldOut : new Int32Array()),
	}));
	const beacon = hashFields("althing/trial/1", String(seed));
	const { factor, offset } = unitOf(description) ?? { factor: 1, offset: 0 };
	const inUnit = (values: Float32Array) => values.map((value) => factor * value + offset);
	const test = prepared(dealt.test);
	const judged = { labels: inUnit(test.labels), testRows: dealt.test };
	if (trainsTrees(spec)) {
		const { model } = trainTrees(spec, sites, who, beacon);
		return { ...judged, task: model.task, predictions: predict(model, gather(records, dealt.test).features) };
	}
	const plan = planTraining(spec, who);
	const trainer = await createTrainer({ model: plan.model });
	try {
		const { parameters } = (await trainNetwork({ spec, plan, trainer }, sites, beacon)).state;
		const predictions = inUnit(measuredOutputs(plan.model, await trainer.predict(parameters, test.features)));
		return { ...judged, task: plan.model.task, predictions, parameters };
	} finally {
		await trainer.dispose();
	}
}
