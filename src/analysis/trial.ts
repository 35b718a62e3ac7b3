/**
 * One trial: simulates a job with the node's own training code, and returns the model's predictions on test
 * records. No budget is charged, so the records must be public or synthetic.
 */

import { MAX_FAST_MEMBERS } from "../../crypto/aggregation/fastSums.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { type Dataset, gather } from "../data/dataset.ts";
import { prepare } from "../data/schema.ts";
import type { Participation } from "../jobs/participation.ts";
import { unitOf } from "../learning/formats/describedRecords.ts";
import type { Task } from "../learning/model.ts";
import { createTrainer } from "../learning/trainer.ts";
import { disposing } from "../resources.ts";
import { chooseBackend } from "../techniques/training/job/backendChoice.ts";
import { planTraining } from "../techniques/training/plan/plan.ts";
import { widestFastSet } from "../techniques/training/plan/trainingPlan.ts";
import { measuredOutputs } from "../techniques/training/quality/networkOutputs.ts";
import { predict } from "../techniques/trees/model/treeModel.ts";
import { trainNetwork } from "./simulation/networks.ts";
import { deal } from "./simulation/partition.ts";
import { type SimulatedJob, sizedFor, trainsTrees } from "./simulation/simulatedJob.ts";
import { trainTrees } from "./simulation/trees.ts";

export interface Trial {
	readonly spec: SimulatedJob;
	/** Noise is calibrated for this participation, and all participants contribute. */
	readonly who: Participation;
	/**
	 * The total over all participants, at most four fifths of the records. The job's public batch size is
	 * fitted to it.
	 */
	readonly trainingRecords: number;
	/**
	 * Determines the partition and the initial parameters. Sampling and noise use the system CSPRNG, as on a
	 * node.
	 */
	readonly seed: number;
}

/** Predictions on the test records, which are the same for all trials with one seed and size. */
export interface TrialOutcome {
	readonly task: Task;
	/** [rows, outputs]: the probability of the second class, of each class, or the value in the label's unit. */
	readonly predictions: Float32Array | Float64Array;
	/** Class indices, or values in the label's unit. */
	readonly labels: Float32Array;
	/** The row index of each test record. */
	readonly testRows: Int32Array;
	/** The parameters, if the model is a neural network. */
	readonly parameters?: Float32Array;
}

/**
 * Runs one trial. It does the work of all participants, so call it on a worker thread.
 * @param records unscaled codes under the job's schema
 * @throws AlthingError `analysis.too_few_records`, `learning.not_finite` if the model diverges, or an error
 *   from planning or encoding
 */
export async function runTrial(trial: Trial, records: Dataset): Promise<TrialOutcome> {
	const { who, trainingRecords, seed } = trial;
	const spec = sizedFor(trial.spec, trainingRecords, who.participants);
	const { description } = spec.data;
	const dealt = deal(records.rows, trainingRecords, who.participants, seed);
	const prepared = (rows: Int32Array) => prepare(gather(records, rows), description);
	// Per-round evaluation is slow, and affects the model only under an adaptive noise schedule.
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
	await using trainer = disposing(await createTrainer({ model: plan.model, backend: chooseBackend(spec) }));
	const fastSet = who.participants <= MAX_FAST_MEMBERS ? widestFastSet(plan) : undefined;
	const { parameters } = (await trainNetwork({ spec, plan, trainer }, sites, beacon, fastSet)).state;
	const predictions = inUnit(measuredOutputs(plan.model, await trainer.predict(parameters, test.features)));
	return { ...judged, task: plan.model.task, predictions, parameters };
}
