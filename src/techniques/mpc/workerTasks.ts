/**
 * Worker tasks of an MPC job: they derive this organization's inputs from its records and sample its noise
 * share.
 */

import { AlthingError } from "../../../crypto/error.ts";
import { gather } from "../../data/dataset.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import type { LocalJob, LocalOutcome } from "../../jobs/localJob.ts";
import { sampleExactGaussian } from "../../privacy/samplers/exactGaussian.ts";
import { RandomWords } from "../../privacy/samplers/randomWords.ts";
import { tableGaussian } from "../../privacy/samplers/tableGaussian.ts";
import { choiceOf } from "./countedRows.ts";
import { garbledProgramOf } from "./garbled/plan.ts";
import { requireWithinCaps, sizedJob } from "./recordCaps.ts";
import { programOf, type ResolvedMpcJob } from "./specification.ts";
import { NOISE } from "./stageCircuit.ts";
import type { MpcPlan, NoiseShare } from "./stagePlan.ts";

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

/** The limit of the table sampler. Above it, the slower exact sampler is used. */
const MAX_TABLE_SIGMA = 2 ** 22;

export const mpcWorkerTasks: MpcWorkerTasks = {
	async contribute({ spec: agreed, plan, records, description }, { stage, inputs }) {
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
		return outcome({ ...values, ...noiseOf(plan, stage) });
	},
	drawNoise: async ({ plan }, { stage }) => outcome(noiseOf(plan, stage)),
};

function outcome(result: LocalInputs): LocalOutcome<LocalInputs> {
	return { result, transfer: Object.values(result).map(({ buffer }) => buffer as ArrayBuffer) };
}

function noiseOf({ stages }: MpcPlan, stage: number): LocalInputs {
	const shares = stages[stage]?.noise ?? [];
	return Object.fromEntries(shares.map((share) => [`${NOISE}${share.name}`, drawn(share)]));
}

function drawn({ length, sigmaLocal }: NoiseShare): Float64Array {
	if (sigmaLocal > MAX_TABLE_SIGMA) {
		const words = new RandomWords();
		return Float64Array.from({ length }, () => sampleExactGaussian(sigmaLocal, words));
	}
	const values = new Int32Array(length);
	tableGaussian(sigmaLocal).fill(values);
	return Float64Array.from(values);
}
