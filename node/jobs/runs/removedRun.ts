/** Stands in for the run of a completed job whose data was removed. It shows the same result, and serves no peer. */
import { AlthingError } from "#crypto/error.ts";
import { jobRemoved, removedJobs } from "../../models/removedJobs.ts";
import type { Store } from "../../store/index.ts";
import type { Run, RunView } from "./run.ts";

/**
 * Returns undefined if the job's data was not removed.
 * @throws AlthingError `job.removed` if the job has not completed, `job.unreadable` if its answer is lost
 */
export async function removedRunOf(
	store: Pick<Store, "collection" | "blobs">,
	jobId: string,
	isCompleted: boolean,
): Promise<Run | undefined> {
	const removal = await removedJobs(store).get(jobId);
	if (removal === undefined) return undefined;
	if (!isCompleted || removal.run === undefined) throw jobRemoved(jobId, removal);

	const { round, answer } = removal.run;
	const view: RunView = JSON.parse(removal.run.view);
	if (answer !== undefined) {
		const bytes = await store.blobs.get(answer);
		if (bytes === undefined) {
			const message = `The result of job ${jobId} is damaged or missing on disk. Ask another participant for its report.`;
			throw new AlthingError("job.unreadable", message, { job: jobId });
		}
		view.answer = JSON.parse(Buffer.from(bytes).toString());
	}
	return { round, view: () => view, receive: () => true, start() {}, connectivity() {}, async stop() {} };
}
