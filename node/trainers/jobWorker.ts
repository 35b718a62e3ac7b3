/**
 * The worker entry point for a job that uses an attached trainer. It may wait hours for the trainer's
 * process.
 */
import type { MessagePort } from "node:worker_threads";
import { JobCache, WARM_BYTES } from "../../src/jobs/jobCache.ts";
import type { LocalJob, LocalOutcome } from "../../src/jobs/localJob.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { AttachedTrainer } from "../../src/techniques/training/local/attachedTrainer.ts";
import type { TrainingPlan } from "../../src/techniques/training/plan/trainingPlan.ts";
import { trainingWorkerTasks } from "../../src/techniques/training/workerTasks.ts";
import { serveTasks } from "../workers/serveTasks.ts";
import { questionsOver } from "./jobQuestions.ts";

/** One of what trainings do at a site, by name. */
export interface AttachedTask {
	readonly job: LocalJob<ResolvedJobSpec, TrainingPlan>;
	readonly name: string;
	readonly task: unknown;
	/** For questions to the trainer. */
	readonly port: MessagePort;
	/** It was seen to clip each record by itself. */
	readonly isChecked: boolean;
}

type Perform = (job: AttachedTask["job"], task: unknown) => Promise<LocalOutcome<unknown>>;

/** The job's, whose model and records stay the same. */
let site: { readonly trainer: AttachedTrainer; readonly tasks: object } | undefined;

function openSite({ spec, plan, records }: AttachedTask["job"]) {
	if (records?.kind !== "parts")
		throw new TypeError(
			"a trainer's records must be record numbers, split into a training set and a test set",
		);
	const trainer = new AttachedTrainer(spec, plan, records.train);
	return { trainer, tasks: trainingWorkerTasks(new JobCache(WARM_BYTES), trainer) };
}

/** @param asked undefined for a thread that is only to be there when a job needs one */
serveTasks<AttachedTask | undefined, unknown>(async (asked) => {
	if (asked === undefined) return { result: undefined };
	const { job, name, task, port, isChecked } = asked;
	site ??= openSite(job);
	site.trainer.begin(questionsOver(port, isChecked));
	try {
		return await (site.tasks as Record<string, Perform>)[name]!(job, task);
	} finally {
		port.close();
	}
});
