/**
 * Removes jobs' data in two steps. First each job is marked as removed, durably and with an audit entry, after which nothing
 * reads its data. Then a sweep deletes whatever only marked jobs use. A sweep can be repeated, so a crash needs no repair
 * but another sweep.
 */
import { join } from "node:path";
import { z } from "zod";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { isEnd } from "../api/jobs/jobEnds.ts";
import type { SiteCurves } from "../curves/siteCurves.ts";
import type { Run } from "../jobs/runs/run.ts";
import { LOCAL_STATES, statesIn } from "../jobs/tasks/localStates.ts";
import { jobRemoved, type Removal, removedJobs } from "../models/removedJobs.ts";
import { REUSE_WINDOW_MS } from "../store/blobs.ts";
import { defineCollection } from "../store/collection.ts";
import { removeDurably } from "../store/durableFiles.ts";
import { type Item, type SurveyedJob, type SurveySources, surveyDisk, unusedWithout } from "./survey.ts";

/** The marked jobs that no sweep has finished with. */
const UNSWEPT = defineCollection("unswept-jobs", z.strictObject({}), "keep");

export interface RemovalParts extends SurveySources {
	readonly curves: Pick<SiteCurves, "remove">;
}

/**
 * Marks an ended job as removed, and closes its run.
 * @param entry what the audit log records
 * @returns why the job was left as it is, if it was
 */
export async function markRemoved(
	{ store, jobs }: RemovalParts,
	{ id, state, models }: SurveyedJob,
	entry: { readonly actor: string; readonly sizeBytes: number },
): Promise<string | undefined> {
	const job = await jobs.runtimeOf(id);
	const hasEnded = async () => job === undefined || isEnd((await jobs.status({ job: id })).state);
	const showsRun = job?.isInvolved === true && state === "completed";
	if (showsRun) await job.wake();
	// Its state is the only copy of its answer, and a later attempt may read it.
	if (showsRun && job.run === undefined && traitsOf(job.spec).model === undefined)
		return "its result cannot be read now, and would be lost. See `althing job show`";

	const removal: Removal = {
		removedAt: new Date().toISOString(),
		models: [...models],
		participants: [...(job?.involved ?? [])],
		...(showsRun && { run: await saveRun(store, job.run, traitsOf(job.spec).rounds) }),
	};
	if (!(await hasEnded())) return "it has been resumed";

	// The journal keeps this order, so no job is marked without an entry, or without a sweep to come.
	const { actor, sizeBytes } = entry;
	await Promise.all([
		store.audit.append({ type: "job.data_removed", job: id, actor, facts: { sizeBytes } }),
		store.collection(UNSWEPT).put(id, {}),
		removedJobs(store).put(id, removal),
	]);

	if (job === undefined) return undefined;
	await job.pause();
	if (showsRun) {
		job.unpause();
		await job.guard(() => job.resume());
	} else if (!(await hasEnded())) await job.fail(jobRemoved(id, removal));
	return undefined;
}

/** Stores what a run shows, for removedRun.ts. */
async function saveRun(
	{ blobs }: RemovalParts["store"],
	run: Run | undefined,
	plannedRounds: number,
): Promise<NonNullable<Removal["run"]>> {
	const { answer, ...view } = run?.view() ?? {};
	const saved = { round: run?.round ?? plannedRounds, view: JSON.stringify(view) };
	if (answer === undefined) return saved;

	const { file, ...rest } = answer;
	const kept = file === undefined ? answer : { ...rest, listRemoved: true };
	return { ...saved, answer: await blobs.put(Buffer.from(JSON.stringify(kept))) };
}

export async function hasUnswept({ store }: RemovalParts): Promise<boolean> {
	for await (const _ of store.collection(UNSWEPT).keys()) return true;
	return false;
}

/** Deletes the files that only removed jobs use, and then their records. Returns the deleted files. */
export async function sweep(parts: RemovalParts, signal: AbortSignal): Promise<Item[]> {
	const { store, directory, models, curves } = parts;
	const startedMs = performance.now();
	const survey = await surveyDisk(parts, signal);
	// A job under way may have stored the same bytes again, and not yet the record that would show it.
	const isQuiet = [...survey.jobs.values()].every(({ state }) => isEnd(state));
	const sinceMs = isQuiet ? startedMs : startedMs - REUSE_WINDOW_MS;

	const deleted: Item[] = [];
	const blobs = new Set<string>();
	const unused = new Set(unusedWithout(survey));
	for (const item of unused) {
		signal.throwIfAborted();
		const { place } = item;
		if ("path" in place) await removeDurably(join(directory, place.path));
		else if (await store.blobs.deleteUnlessReused(place.blob, sinceMs)) blobs.add(place.blob);
		else continue;
		unused.delete(item);
		deleted.push(item);
	}
	await store.blobs.sync(blobs);
	await models.forgetStarting(blobs);

	store.space.openReserve();
	const [unswept, localStates] = [store.collection(UNSWEPT), store.collection(LOCAL_STATES)];
	for (const jobId of await Array.fromAsync(unswept.keys())) {
		signal.throwIfAborted();
		const job = survey.jobs.get(jobId);
		// The records are how a later sweep finds what this one had to leave.
		if (job?.items.some((item) => unused.has(item))) continue;

		if (job?.removal !== undefined) {
			const local = await localStates.get(jobId);
			await Promise.all([
				models.forgetJob(jobId),
				curves.remove(jobId),
				// Without this mark, a start would try to personalize the model.
				local && statesIn(local).size > 0 && localStates.put(jobId, { finished: true, proposals: [] }),
			]);
		}
		await unswept.delete(jobId);
	}
	return deleted;
}
