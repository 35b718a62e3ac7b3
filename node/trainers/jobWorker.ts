/**
 * The worker entry point for a job that uses an attached trainer. It may wait hours for the trainer's
 * process.
 */

import type { MessagePort } from "node:worker_threads";
import { JobCache, WARM_BYTES } from "../../src/jobs/jobCache.ts";
import { recordsOf } from "../../src/jobs/kernel/records.ts";
import type { LocalJob, LocalOutcome } from "../../src/jobs/localJob.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { AttachedTrainer } from "../../src/techniques/training/local/attachedTrainer.ts";
import type { TrainingPlan } from "../../src/techniques/training/plan/trainingPlan.ts";
import { trainingWorkerTasks } from "../../src/techniques/training/workerTasks.ts";
import { serveTasks } from "../workers/serveTasks.ts";
import { requestsOver } from "./jobRequests.ts";

/** A local training task, identified by name. */
export interface AttachedTask {
	readonly job: LocalJob<ResolvedJobSpec, TrainingPlan>;
	readonly name: string;
	readonly task: unknown;
	/** The port for requests to the trainer. */
	readonly port: MessagePort;
	/** Whether the trainer has passed the clipping test. */
	readonly isChecked: boolean;
}

type Perform = (job: AttachedTask["job"], task: unknown) => Promise<LocalOutcome<unknown>>;

/** The job's local state. Its model and records never change. */
let site: { readonly trainer: AttachedTrainer; readonly tasks: object } | undefined;

function openSite(job: AttachedTask["job"]) {
	const { spec, plan } = job;
	const records = recordsOf(job);
	if (records?.kind !== "parts")
		throw new TypeError(
			"a trainer's records must be record numbers, split into a training set and a test set",
		);
	const trainer = new AttachedTrainer(spec, plan, records.train);
	return { trainer, tasks: trainingWorkerTasks(new JobCache(WARM_BYTES), trainer) };
}

/** @param asked undefined to only start the thread */
serveTasks<AttachedTask | undefined, unknown>(async (asked) => {
	if (asked === undefined) return { result: undefined };
	const { job, name, task, port, isChecked } = asked;
	site ??= openSite(job);
	site.trainer.begin(requestsOver(port, isChecked));
	try {
		return await (site.tasks as Record<string, Perform>)[name]!(job, task);
	} finally {
		port.close();
	}
});
