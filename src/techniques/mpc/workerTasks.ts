/**
 * Worker tasks of an MPC job: they derive this organization's inputs from its records and sample its noise
 * share.
 */

import { AlthingError } from "#crypto/error.ts";
import { gather } from "../../data/dataset.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import { recordsOf } from "../../jobs/kernel/records.ts";
import type { LocalJob, LocalOutcome } from "../../jobs/localJob.ts";
import { sampleGaussian } from "../../privacy/kernel/noise.ts";
import { choiceOf } from "./countedRows.ts";
import { garbledProgramOf } from "./garbled/plan.ts";
import { requireWithinCaps, sizedJob } from "./recordCaps.ts";
import { programOf, type ResolvedMpcJob } from "./specification.ts";
import { NOISE } from "./stageCircuit.ts";
import type { MpcPlan } from "./stagePlan.ts";

type Job = LocalJob<ResolvedMpcJob, MpcPlan>;

export interface ContributeTask {
	readonly stage: number;
	/** The names of the inputs that the circuit requires from this party. */
	readonly inputs: readonly string[];
}

/** Integers below 2^53, by input name. */
export type LocalInputs = Readonly<Record<string, Float64Array>>;

export interface MpcWorkerTasks {
	contribute(job: Job, task: ContributeTask): Promise<LocalOutcome<LocalInputs>>;
	/** The task of an organization that contributes no records. */
	drawNoise(job: Job, task: Pick<ContributeTask, "stage">): Promise<LocalOutcome<LocalInputs>>;
}

export const mpcWorkerTasks: MpcWorkerTasks = {
	async contribute(job, { inputs }) {
		const { spec: agreed, plan, description } = job;
		const records = recordsOf(job);
		const spec = sizedJob(agreed, plan);
		const wanted = inputs.filter((name) => !name.startsWith(NOISE));
		if (records?.kind !== "whole")
			throw new AlthingError("workers.protocol", "an MPC program needs its records in memory");
		const { dataset: all } = records;
		requireWithinCaps(spec, all.rows);
		const { records: joined } = spec.data;
		// The intersection may have more records than the job uses.
		const dataset =
			joined === undefined
				? all
				: gather(
						all,
						Int32Array.from({ length: joined }, (_, row) => row),
					);
		const read = { dataset, label: description.label, features: columnsOf(description.features) };
		if (spec.protocol === "garbled_circuits")
			return outcome({ ...garbledProgramOf(spec).inputs(choiceOf(spec), read) });
		const offered =
			wanted.length === 0 ? {} : programOf(spec).inputs(choiceOf(spec), read, wanted, spec.data.description);
		const values = Object.fromEntries(Object.entries(offered).filter(([name]) => wanted.includes(name)));
		return outcome({ ...values, ...noiseOf(plan) });
	},
	drawNoise: async ({ plan }) => outcome(noiseOf(plan)),
};

function outcome(result: LocalInputs): LocalOutcome<LocalInputs> {
	return { result, transfer: Object.values(result).map(({ buffer }) => buffer as ArrayBuffer) };
}

function noiseOf({ stage }: MpcPlan): LocalInputs {
	return Object.fromEntries(
		stage.noise.map((share) => [`${NOISE}${share.name}`, sampleGaussian(share.sigmaLocal, share.length)]),
	);
}
