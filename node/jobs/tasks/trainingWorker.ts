/**
 * The worker thread for training, masking and any other job work that takes more than a few milliseconds. It
 * loads neural network training at startup, and everything else on first use. A task may be aborted at any moment,
 * so each of these imports is uninterrupted.
 */

import { workerData } from "node:worker_threads";
import { AlthingError } from "#crypto/error.ts";
import { JobCache, WARM_BYTES } from "#src/jobs/jobCache.ts";
import { freezePrivacyKeys } from "#src/jobs/kernel/frozenKeys.ts";
import type { LocalJob, LocalOutcome } from "#src/jobs/localJob.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { Technique } from "#src/jobs/technique.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { tightAnswer } from "#src/privacy/budget/statement.ts";
import { disposing } from "#src/resources.ts";
import { isSplineJob } from "#src/techniques/boostedSplines/job/opaque.ts";
import { centralTraining } from "#src/techniques/training/central/technique.ts";
import { choosePredictionBackend } from "#src/techniques/training/job/backendChoice.ts";
import type { JobSpec } from "#src/techniques/training/job/jobSchema.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { runsOnSums, training } from "#src/techniques/training/technique.ts";
import { isTreeJob } from "#src/techniques/trees/job/treeKinds.ts";
import { uninterrupted } from "#src/uninterrupted.ts";
import { serveTasks, type TaskOutcome } from "../../workers/serveTasks.ts";
import { createSampleHelpers, type WorkerSettings } from "./sampleHelpers.ts";
import type { WorkerResult, WorkerTask } from "./trainingTasks.ts";

/** The cached state of this worker's jobs. */
const sites = new JobCache(WARM_BYTES);
const { sampleThreads = 1 } = (workerData ?? {}) as Partial<WorkerSettings>;
const helpers = sampleThreads > 1 ? createSampleHelpers(sampleThreads - 1) : undefined;
const workerTasks = new Map<Technique, Promise<WorkerTasks>>();
type WorkerTasks = Readonly<
	Record<string, ((job: LocalJob, task: unknown) => Promise<LocalOutcome<unknown>>) | undefined>
>;

async function techniqueOf(spec: Specification): Promise<Technique> {
	const isNetwork = !isTreeJob(spec) && !isSplineJob(spec);
	if (isNetwork && spec.technique === training.name && runsOnSums(spec as JobSpec)) return training;
	if (isNetwork && spec.technique === centralTraining.name) return centralTraining;
	return (await uninterrupted(() => import("#src/catalog/techniques.ts"))).techniqueOf(spec);
}

async function atSite({
	job,
	name,
	task,
}: Extract<WorkerTask, { kind: "site" }>): Promise<TaskOutcome<WorkerResult>> {
	freezePrivacyKeys(job.spec);
	const technique = await techniqueOf(job.spec);
	const tasks = workerTasks.getOrInsertComputed(technique, () =>
		uninterrupted(() => technique.workerTasks(sites, helpers) as Promise<WorkerTasks>),
	);
	const perform = (await tasks)[name];
	if (perform === undefined)
		throw new AlthingError("workers.protocol", `technique ${technique.name} has no task ${name}`);
	const { result, transfer = [] } = await perform(job, task);
	return { result: { kind: "site", result }, transfer };
}

async function run(task: WorkerTask): Promise<TaskOutcome<WorkerResult>> {
	switch (task.kind) {
		case "plan": {
			const { spec, participation } = task;
			freezePrivacyKeys(spec);
			return { result: { kind: "planned", plan: (await techniqueOf(spec)).plan(spec, participation) } };
		}
		case "planJob": {
			const { plannedJob } = await uninterrupted(() => import("#src/techniques/training/job/plannedJob.ts"));
			return { result: { kind: "plannedJob", planned: plannedJob(task.request, task.choice) } };
		}
		case "compareProtocols": {
			const { compareProtocols } = await uninterrupted(() => import("#src/catalog/protocolChoice.ts"));
			return {
				result: { kind: "protocols", estimates: await compareProtocols(task.job, task.circumstances) },
			};
		}
		case "quickestProtocol": {
			const { quickestProtocol } = await uninterrupted(() => import("#src/catalog/protocolChoice.ts"));
			return { result: { kind: "protocol", name: await quickestProtocol(task.job, task.circumstances) } };
		}
		case "site":
			return atSite(task);
		case "aggregate": {
			const { buffersOf, runPiece } = await uninterrupted(
				() => import("#protocols/aggregation/tasks/pieces.ts"),
			);
			const result = runPiece(task.piece);
			return { result: { kind: "aggregated", result }, transfer: buffersOf(result) };
		}
		case "account":
			return { result: { kind: "accounted", stated: tightAnswer(task.question) } };
		case "keys": {
			const { performOnKeys } = await uninterrupted(() => import("./keyTasks.ts"));
			return { result: { kind: "keys", result: performOnKeys(task.name, task.given) } };
		}
		case "predict": {
			const model = modelOf(task.spec);
			await using trainer = disposing(
				await createTrainer({ model, backend: choosePredictionBackend(task.spec) }),
			);
			const outputs = await trainer[task.form](task.parameters, task.features);
			return { result: { kind: "predictions", outputs } };
		}
		case "model": {
			const { findFamily } = await uninterrupted(() => import("../../models/families.ts"));
			const family = findFamily(task.task.spec);
			const perform = await uninterrupted(async () => await family.loadTasks?.());
			if (perform === undefined)
				throw new AlthingError("workers.protocol", `the model family ${family.name} has no tasks`);
			return { result: { kind: "model", answer: perform(task.task) } };
		}
		case "costOfQuestion": {
			const { costOfQuestion } = await uninterrupted(() => import("./queryWork.ts"));
			return { result: { kind: "questionCost", cost: costOfQuestion(task.data, task.question) } };
		}
		case "answerQuestion": {
			const { answerQuestion } = await uninterrupted(() => import("./queryWork.ts"));
			return {
				result: { kind: "questionAnswer", answer: answerQuestion(task.data, task.question, task.asked) },
			};
		}
		case "planAhead": {
			const { planAhead } = await uninterrupted(() => import("#src/techniques/training/job/plannedJob.ts"));
			await uninterrupted(() => import("#src/techniques/training/workerTasks.ts"));
			planAhead(task.request);
			return { result: { kind: "done" } };
		}
		case "forget": {
			await sites.forget(task.jobId);
			return { result: { kind: "done" } };
		}
	}
}

serveTasks<WorkerTask, WorkerResult>(run);
