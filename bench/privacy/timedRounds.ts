/** A node's work in a round of a private study, of private trees or of a training, on records in memory. */
import { padRound } from "#node/data/paddedScan.ts";
import type { RegisteredDataset } from "#node/data/registered.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { type Dataset, gather } from "#src/data/dataset.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import { type Engine, sumSample } from "#src/jobs/kernel/sampleSums.ts";
import { Sampler } from "#src/jobs/kernel/samples.ts";
import type { WriteRow } from "#src/jobs/kernel/statistic.ts";
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { SumPlan, SumTasks } from "#src/jobs/sumRounds.ts";
import { makeSample, takeSample } from "#src/privacy/kernel/custody.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { studyWorkerTasks } from "#src/techniques/study/workerTasks.ts";
import type { ResolvedTreeJob } from "#src/techniques/trees/job/treeJob.ts";
import { trees } from "#src/techniques/trees/technique.ts";
import { treeWorkerTasks } from "#src/techniques/trees/workerTasks.ts";
import { generatedTable } from "#testnet/simulate/generatedTables.ts";

const ORGANIZATIONS = ["a", "b", "c"];
const WHO = {
	participants: 3,
	minimumSurvivors: 3,
	corruption: 0,
	largestSize: 4096,
	organizations: ORGANIZATIONS,
};

export interface TimedWork {
	/** Prepares a run of one of the two classes. Only the function that it returns is timed. */
	prepare(side: number): () => unknown;
	/** Pads a run as a node does. By default, the slot is rehearsed. */
	pad?(work: () => unknown): Promise<unknown>;
	/** Replaces `prepare` in the padded runs, if the work hides its secret itself. */
	preparePadded?: TimedWork["prepare"];
}

export function prepareStudy(rows: number): TimedWork {
	const analyses = [{ kind: "table_one", by: "ward", columns: ["age", "pressure", "smokes"] }];
	const spec = resolveJob({ technique: "study", analyses }) as ResolvedStudyJob;
	const plan = studies.jobPlan(spec, WHO, studies.plan(spec, WHO)) as SumPlan;
	return prepareRound({ spec, plan, rows }, studyWorkerTasks, (dataset) => ({ kind: "whole", dataset }));
}

export function prepareTrees(rows: number): TimedWork {
	const keys = {
		technique: "federated_learning",
		model: { kind: "boosted_trees" },
		training: { rounds: 30 },
	};
	const spec = resolveJob(keys) as ResolvedTreeJob;
	const plan = trees.jobPlan(spec, WHO, trees.plan(spec, WHO)) as SumPlan;
	return prepareRound({ spec, plan, rows }, treeWorkerTasks, (train) => ({
		kind: "parts",
		train,
		heldOut: selectNone(train),
	}));
}

/** The classes are the samples below and above the mean size. */
export function prepareSamples(rows: number): TimedWork {
	const { records: train } = generatedTable("readmissions", rows);
	const samplingRate = 0.2;
	const keys = {
		privacy: { mechanism: "distributed_gaussian", samplingRate },
		model: { kind: "additive" },
		training: {},
	};
	const engine = { model: { inputs: train.columns.length }, trainer: {} } as Engine;
	const write: WriteRow = ({ features }, into) => {
		for (let i = 0; i < into.length; i++) into[i] = Math.cos(i * features[i % features.length]!);
	};
	const statistic = { kind: "rows", length: 100, factor: 1, write } as const;

	const prepareWith = (isFilled: boolean) => (side: number) => {
		const sampler = new Sampler(keys, { train, streamed: undefined, expectedBatch: rows, isFilled });
		for (;;) {
			const { units, origin } = takeSample(sampler.draw());
			const isLarge = units.inPlace!.indices.length > samplingRate * rows;
			if (Number(isLarge) === side) return () => sumSample(makeSample(units, origin), statistic, engine);
		}
	};
	return { prepare: prepareWith(false), preparePadded: prepareWith(true), pad: async (work) => work() };
}

function resolveJob(keys: object) {
	const data = { set: "table", where: "age > 17" };
	const privacy = { mechanism: "distributed_gaussian", epsilon: 4, delta: 1e-6 };
	const job = checkAnyJob({ name: "timing", data, privacy, ...keys });
	return resolveSpecification(asProposed(job), generatedTable("readmissions", 1).description);
}

function selectNone(records: Dataset): Dataset {
	return gather(records, new Int32Array());
}

function prepareRound(
	{ spec, plan, rows }: { spec: object; plan: SumPlan; rows: number },
	buildTasks: (cache: JobCache) => SumTasks,
	wrap: (cohort: Dataset) => object,
): TimedWork {
	const { records } = generatedTable("readmissions", rows);
	const dataset = {
		columns: records.columns,
		trainingRows: rows,
		heldOutRows: 0,
	} as unknown as RegisteredDataset;
	const task = { round: 0, state: plan.initialState("job", new Uint8Array(32)) };
	const sides = [selectNone(records), records].map((cohort) => {
		const job = {
			jobId: "job",
			planHash: "plan",
			peer: "a",
			spec,
			plan: plan.planned,
			records: wrap(cohort),
		};
		const tasks = buildTasks(new JobCache(2 ** 30));
		return () => tasks.contribute(job as unknown as LocalJob, task);
	});
	return {
		prepare: (side) => sides[side]!,
		pad: (work) => padRound(dataset, plan.passes, false, async () => work()),
	};
}
