/** One participant of a small private job, from the worker's task to the ledger. */
import { Budgets } from "#node/budget/budgets.ts";
import { RoundCharges } from "#node/jobs/tasks/roundCharges.ts";
import type { Dataset } from "#src/data/dataset.ts";
import type { SplitDataset } from "#src/data/split/partition.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { StreamedRound } from "#src/jobs/passes.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState, initialState } from "#src/techniques/training/release/globalState.ts";
import { training } from "#src/techniques/training/technique.ts";
import { trainingWorkerTasks } from "#src/techniques/training/workerTasks.ts";

const column = { kind: "number", bounds: [-1, 1] };
const LABELS = {
	classes: { kind: "class", column: "y", classes: ["no", "yes"] },
	number: { ...column, column: "y" },
};
const WHO = { participants: 4, corruption: 1, minimumSurvivors: 3, largestSize: 1000 };

export interface JobKeys {
	readonly model?: string;
	readonly privacy?: Readonly<Record<string, unknown>>;
	readonly training?: object;
	readonly selection?: object;
	readonly robustness?: object;
	readonly columns?: object;
}

/** Plans a job of epsilon 1 and 50 rounds, at a rate of 0.1. */
export function planJob({
	model: kind = "logistic_regression",
	privacy,
	training: keys,
	columns,
	...rest
}: JobKeys) {
	const description = {
		name: "table",
		label: LABELS[kind === "linear_regression" ? "number" : "classes"],
		features: { scale: "symmetric", columns: columns ?? { a: column, b: column } },
		...(privacy?.unit === "person" ? { person: "id" } : { ignore: ["id"] }),
	};
	const batch =
		privacy?.mechanism === "site_gaussian"
			? { algorithm: "fedavg", localBatch: 100 }
			: { expectedBatch: 100 };
	const spec = resolveJobSpec(
		checkJobSpec({
			name: "job",
			technique: "federated_learning",
			data: { set: "table", description },
			model: { kind },
			privacy: {
				mechanism: "distributed_gaussian",
				epsilon: 1,
				delta: 1e-6,
				samplingRate: 0.1,
				clippingNorm: 0.1,
				...privacy,
			},
			training: { rounds: 50, ...batch, ...keys },
			...rest,
		}),
	);
	const planned = planTraining(spec, WHO);
	const state = initialState(spec, planned, "job", new Uint8Array(32));
	return {
		jobId: "job",
		submitter: "us",
		spec,
		participation: WHO,
		minimumRecords: 0,
		plan: training.jobPlan(spec, WHO, planned),
		planned,
		state,
	};
}

export type PlannedJob = ReturnType<typeof planJob>;

/** Returns a table of two columns. A longer one begins with the same units. */
export function tableOf(units: number, rowsEach = 1): Dataset {
	const rows = units * rowsEach;
	return {
		rows,
		features: Float32Array.from({ length: 2 * rows }, (_, i) => Math.cos(i)),
		labels: Float32Array.from({ length: rows }, (_, row) => Math.floor(row / rowsEach) % 2),
		columns: ["a", "b"],
		labelNames: [],
		...(rowsEach > 1 && {
			personStarts: Uint32Array.from({ length: units + 1 }, (_, unit) => unit * rowsEach),
		}),
	};
}

export async function openLedger(dataset: string, defaults = { epsilon: 20, delta: 1e-5 }) {
	const budgets = new Budgets({
		journal: { append: async () => 0 },
		records: [],
		defaults,
	});
	await budgets.openAccount(dataset);
	const charges = new RoundCharges({ self: { peer: "us" }, budgets, siteStates: {} as never });
	return { budgets, charges };
}

/** @param data absent if the rounds are streamed */
export async function openSite(job: PlannedJob, data?: SplitDataset) {
	const { jobId, spec, planned } = job;
	const { budgets, charges } = await openLedger(spec.data.set);

	const cache = new JobCache(2 ** 24);
	const tasks = trainingWorkerTasks(cache);
	const local = {
		...{ jobId, spec, plan: planned, planHash: "", description: spec.data.description, submitted: true },
		...{ splitKey: new Uint8Array(32), threads: 1 },
		records: data && { kind: "parts", ...data },
	};
	return {
		/** Computes a contribution from the job's state, and pays for it. */
		async release(round: number, streamed?: StreamedRound): Promise<void> {
			const task = {
				round,
				state: encodeGlobalState(job.state),
				streamed: streamed && { kind: "round", round: streamed },
			};
			const { result } = await tasks.contribute(local, task);
			charges.hold(job, round, result);
			await charges.release(job, round, 0, result.output);
		},
		charged: () => budgets.ledger.history(jobId),
		budgets,
		close: () => cache.forget(jobId),
	};
}
