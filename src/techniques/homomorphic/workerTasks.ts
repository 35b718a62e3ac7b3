/** What a worker thread does at a site under homomorphic encryption, whatever the job computes. */
import type { SiteJob } from "../../jobs/technique.ts";
import { mpcSiteTasks } from "../mpc/workerTasks.ts";
import { encryptedSiteTasks } from "./regression/workerTasks.ts";

type Tasks = Readonly<Record<"contribute" | "drawNoise", (job: SiteJob, task: never) => unknown>>;

function tasksFor({ spec }: SiteJob): Tasks {
	return ("program" in spec ? mpcSiteTasks : encryptedSiteTasks) as never;
}

export const homomorphicSiteTasks: Tasks = {
	contribute: (job, task) => tasksFor(job).contribute(job, task),
	drawNoise: (job, task) => tasksFor(job).drawNoise(job, task),
};
