/**
 * Finds the models and results that depend on a dataset, directly or through a starting model, and their
 * replacements.
 */

import { z } from "zod";
import type { EntryRange } from "../assessment.ts";
import { cited, type History, type JobHistory } from "./history.ts";
import { nameOf, stateOf } from "./jobs.ts";

export const affectedJobSchema = z.object({
	job: z.string(),
	name: z.string(),
	state: z.string(),
	/**
	 * Whether the job read the records, started from a model that contains them, or started from a model of
	 * unknown origin.
	 */
	how: z.enum(["read", "inherited", "unknown_start"]),
	/** The affected job whose model this job started from. */
	through: z.string().nullable(),
	/** The hash of the job's latest model on this node. */
	model: z.string().nullable(),
	/** The organizations that received the job's results. */
	heldBy: z.array(z.string()),
	exportedFiles: z.int(),
	retraining: z.object({ job: z.string(), state: z.string() }).nullable(),
	entries: z.array(z.array(z.int()).length(2).readonly()),
});
export interface AffectedJob extends z.infer<typeof affectedJobSchema> {
	entries: EntryRange[];
}

export interface ErasureRecord {
	readonly dataset: string;
	readonly orderedAt: string;
	readonly by: string | null;
	/** The reference of the request that this erasure fulfills. */
	readonly reference: string | null;
	readonly jobs: readonly AffectedJob[];
	readonly entries: readonly EntryRange[];
}

/**
 * Returns the affected jobs in the order in which they became known. The same records under another name
 * count as the same dataset.
 * @param beforeIndex only reads before this entry count; inheritance through models counts at any time
 */
export function affectedJobs(history: History, dataset: string, beforeIndex = Infinity): AffectedJob[] {
	const jobs = [...history.jobs.values()];
	const heirs = Map.groupBy(
		jobs.flatMap((heir) =>
			[...(history.makers.get(heir.start ?? "") ?? [])].map((maker) => ({ heir, maker })),
		),
		({ maker }) => maker,
	);
	const found = new Map<string, Pick<AffectedJob, "how" | "through">>();
	const spread = (roots: readonly JobHistory[], how: AffectedJob["how"], ofHeirs: AffectedJob["how"]) => {
		const reached = new Set(roots.map(({ id }) => id).filter((id) => !found.has(id)));
		for (const id of reached) found.set(id, { how, through: null });
		for (const id of reached)
			for (const { heir } of heirs.get(id) ?? []) {
				if (!found.has(heir.id)) reached.add(heir.id);
				if (reached.has(heir.id))
					found.set(heir.id, { how: found.get(heir.id)?.how ?? ofHeirs, through: id });
			}
	};
	const hasRead = (job: JobHistory) =>
		history.accountOf(job.dataset ?? "") === history.accountOf(dataset) &&
		(job.firstUse?.index ?? Infinity) < beforeIndex;
	spread(jobs.filter(hasRead), "read", "inherited");
	spread(
		jobs.filter(({ start }) => start !== undefined && !history.makers.has(start)),
		"unknown_start",
		"unknown_start",
	);
	return jobs.flatMap((job) => {
		const descent = found.get(job.id);
		return descent === undefined ? [] : [affectedJob(history, job, descent)];
	});
}

function affectedJob(
	history: History,
	job: JobHistory,
	descent: Pick<AffectedJob, "how" | "through">,
): AffectedJob {
	const retraining = history.jobs.get(job.retraining?.job ?? "");
	return {
		job: job.id,
		name: nameOf(job),
		state: stateOf(job),
		...descent,
		model: job.model?.facts.hash ?? null,
		heldBy: [...job.participants.values()].sort(),
		exportedFiles: job.exports.length,
		retraining: retraining === undefined ? null : { job: retraining.id, state: retrainingState(retraining) },
		entries: cited([
			job.proposed,
			job.firstUse,
			job.missed?.reported,
			job.model,
			job.retraining,
			retraining?.ended,
		]),
	};
}

/** A job that this organization refused is left to the others only if it has not ended for all of them. */
function retrainingState(job: JobHistory): string {
	if (job.decided?.type !== "job.refused") return stateOf(job);
	const end = job.ended?.facts.state;
	return end === undefined || end === "missed" ? "left to the other members" : end;
}

/**
 * Returns the erasure records, including those from before the period, because their models may still exist.
 */
export function erasureRecords(history: History): ErasureRecord[] {
	const isOfJobs = (history.scope.job ?? history.scope.federation) !== undefined;
	return history.erasures.flatMap((entry) => {
		const { dataset = "", time, actor, facts, index } = entry;
		const all = affectedJobs(history, dataset, index);
		const isWhole = !isOfJobs && history.isInAccount(dataset);
		const jobs = isWhole ? all : all.filter(({ job }) => history.covers(history.jobs.get(job)!));
		if (!isWhole && jobs.length === 0) return [];
		return [
			{
				dataset,
				orderedAt: time,
				by: actor ?? null,
				reference: facts.reference ?? null,
				jobs,
				entries: cited([entry]),
			},
		];
	});
}
