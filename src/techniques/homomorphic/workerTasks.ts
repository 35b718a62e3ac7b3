/** Dispatches the worker tasks of a homomorphic encryption job to the regression or the sums. */
import type { LocalJob } from "../../jobs/localJob.ts";
import { mpcWorkerTasks } from "../mpc/workerTasks.ts";
import { encryptedWorkerTasks } from "./regression/workerTasks.ts";

type Tasks = Readonly<Record<"contribute" | "drawNoise", (job: LocalJob, task: never) => unknown>>;

function tasksFor({ spec }: LocalJob): Tasks {
	return ("program" in spec ? mpcWorkerTasks : encryptedWorkerTasks) as never;
}

export const homomorphicWorkerTasks: Tasks = {
	contribute: (job, task) => tasksFor(job).contribute(job, task),
	drawNoise: (job, task) => tasksFor(job).drawNoise(job, task),
};
