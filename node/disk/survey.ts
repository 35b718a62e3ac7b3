/** Lists everything in the data directory, each file with its kind and the jobs that use it. */
import { hasCode } from "../../crypto/error.ts";
import { isEnd } from "../api/jobs/jobEnds.ts";
import { type JobState, type JobSummary, jobState } from "../api/jobs/jobs.ts";
import type { DiskKind } from "../api/operations/diskKinds.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import { formerJobBlobs } from "../jobs/formerJobs.ts";
import { isResumable } from "../jobs/resumptions.ts";
import { LOCAL_STATES, statesIn } from "../jobs/tasks/localStates.ts";
import { type Removal, removedJobs } from "../models/removedJobs.ts";
import type { StoredModels } from "../models/storedModels.ts";
import type { Store } from "../store/index.ts";
import { approvedBlobs } from "../trainers/bundleVersions.ts";
import { dataFilesIn } from "./dataFiles.ts";
import { scanJournal } from "./journalReferences.ts";

/** Jobs in these states never ran here. */
const NEVER_RAN: readonly JobState[] = ["rejected", "expired", "missed"];

/** Finds the job in the name of a blob's holder. Any other holder counts as a user that is never removed. */
const JOB_ID = /[0-9a-f]{32}/;

export interface SurveySources {
	readonly directory: string;
	readonly store: Store;
	readonly models: StoredModels;
	readonly jobs: Pick<AllJobs, "runtimeOf" | "isSetAside" | "status" | "findDelayedMembers">;
	/** Returns every job that a runner knows. */
	readonly listJobs: () => Promise<readonly JobSummary[]>;
	readonly schedules: () => Promise<readonly { readonly name: string; readonly spec: object }[]>;
}

export interface Item {
	readonly place: { readonly blob: string } | { readonly path: string };
	readonly kind: DiskKind;
	readonly sizeBytes: number;
	/** The ids of the jobs that use it. Without any, it is never removed. */
	readonly users: Set<string>;
	/** Whether something other than a job needs it. */
	isPinned?: boolean;
}

export interface SurveyedJob {
	readonly id: string;
	readonly name: string;
	readonly state: JobState;
	/** Whether it has failed, and `althing job resume` or a restart can still continue it. */
	readonly canResume: boolean;
	/** The hashes on the cards of its models. */
	readonly models: Set<string>;
	/** The hashes in its job file. */
	readonly mentions: Set<string>;
	readonly items: Item[];
	readonly removal: Removal | undefined;
}

export interface Survey {
	readonly items: readonly Item[];
	readonly jobs: ReadonlyMap<string, SurveyedJob>;
	/** By a model's hash: an unfinished job or a schedule that needs it, in words. */
	readonly needed: ReadonlyMap<string, string>;
}

export async function surveyDisk(sources: SurveySources, signal: AbortSignal): Promise<Survey> {
	const { store, directory } = sources;
	const journal = await scanJournal(store, signal);
	const jobs = await jobsOf(sources);
	for (const [jobId, { mentions }] of Object.entries(journal.jobs))
		for (const hash of mentions) jobs.get(jobId)?.mentions.add(hash);
	const needed = neededModels(jobs, await sources.schedules());

	// A blob has the kind of its first use.
	const blobs = new Map<string, Item>();
	const use = (blob: string, kind: DiskKind, users: readonly string[]) => {
		const sizeBytes = journal.sizes.get(blob);
		if (sizeBytes === undefined) return undefined;
		const item = blobs.getOrInsert(blob, { place: { blob }, kind, sizeBytes, users: new Set() });
		for (const jobId of users) item.users.add(jobId);
		return item;
	};

	for (const { jobId, kind, blob, hash } of await sources.models.ofJobs()) {
		if (hash !== undefined) jobs.get(jobId)?.models.add(hash);
		use(blob, kind, [jobId]);
	}
	for await (const [jobId, kept] of store.collection(LOCAL_STATES).entries())
		for (const blob of statesIn(kept))
			use(blob, blob === kept.order ? "round_data" : "personal_models", [jobId]);

	const [starters, makers] = [byHash(jobs, "mentions"), byHash(jobs, "models")];
	for (const { hash, blob, isImported } of await sources.models.starting()) {
		// A copy that no job has started from belongs to the job that trained it.
		const item = use(blob, "starting_models", starters.get(hash) ?? makers.get(hash) ?? []);
		if (item !== undefined)
			item.isPinned ||= isImported === true || needed.has(hash) || item.users.size === 0;
	}
	// No record names the initial state of a job in its first round.
	for (const [holder, hashes] of store.blobs.holds())
		for (const blob of hashes) use(blob, "round_data", [JOB_ID.exec(holder)?.[0] ?? holder]);
	for (const blob of await lastingBlobs(store, jobs)) {
		const item = use(blob, "other", []);
		if (item !== undefined) item.isPinned = true;
	}
	// Another member may have chosen a record's bytes, so they give a job no claim to what is pinned.
	for (const [jobId, named] of Object.entries(journal.jobs))
		for (const blob of named.blobs) if (!blobs.get(blob)?.isPinned) use(blob, "round_data", [jobId]);
	for (const blob of journal.sizes.keys()) use(blob, "other", []);

	const items = [...blobs.values()];
	const byPrefix = Map.groupBy(jobs.keys(), (jobId) => jobId.slice(0, 12));
	for await (const { path, kind, sizeBytes, jobPrefix = "" } of dataFilesIn(directory))
		items.push({ place: { path }, kind, sizeBytes, users: new Set(byPrefix.get(jobPrefix)) });
	for (const item of items) for (const jobId of item.users) jobs.get(jobId)?.items.push(item);
	return { items, jobs, needed };
}

/** Returns the blobs that outlast any removal. Whatever stores a blob outside a job's run must be listed here. */
async function lastingBlobs(store: Store, jobs: Survey["jobs"]): Promise<string[]> {
	const answers = [...jobs.values()].flatMap(({ removal }) => removal?.run?.answer ?? []);
	return [...answers, ...(await formerJobBlobs(store)), ...(await approvedBlobs(store))];
}

/** Returns the jobs that the runners know, and those of a federation that this node has left. */
async function jobsOf({ store, jobs, listJobs }: SurveySources): Promise<Map<string, SurveyedJob>> {
	// In this order, so that a new job is not taken for one that no runner knows.
	const recorded = new Map(await Array.fromAsync(store.jobs.entries()));
	const left = [...recorded.values()].map(({ id, name, status }) => {
		const { data: state } = jobState.safeParse(status);
		return { id, name, state: state !== undefined && isEnd(state) ? state : ("failed" as const) };
	});
	const listed = await listJobs();

	const removals = new Map(await Array.fromAsync(removedJobs(store).entries()));
	const resumable = new Set<string>();
	for (const { id, state } of listed) {
		if (state !== "failed" || removals.has(id)) continue;
		const job = await jobs
			.runtimeOf(id)
			.catch((error) => (hasCode(error, "job.unreadable") ? undefined : Promise.reject(error)));
		if (job === undefined ? jobs.isSetAside(id) : await isResumable(job, store.audit)) resumable.add(id);
	}

	return new Map(
		[...left, ...listed].map(({ id, name, state }) => {
			const removal = removals.get(id);
			// A restore discards the proposals, but not this record.
			const start = recorded.get(id)?.modelConfig.start;
			const mentions = new Set(typeof start === "string" ? [start] : []);
			const models = new Set(removal?.models);
			return [id, { id, name, state, canResume: resumable.has(id), removal, mentions, models, items: [] }];
		}),
	);
}

function neededModels(
	jobs: Survey["jobs"],
	schedules: Awaited<ReturnType<SurveySources["schedules"]>>,
): Map<string, string> {
	const needed = new Map<string, string>();
	for (const { id, name, state, canResume, mentions } of jobs.values())
		if (!isEnd(state) || canResume)
			for (const hash of mentions) needed.set(hash, `the ${state} job ${name} (${id.slice(0, 12)})`);
	for (const { name, spec } of schedules)
		for (const [hash] of JSON.stringify(spec).matchAll(/[0-9a-f]{64}/g))
			needed.set(hash, `the schedule ${name}`);
	return needed;
}

/** Returns the ids of the jobs that have each hash. */
function byHash(jobs: Survey["jobs"], list: "mentions" | "models"): Map<string, string[]> {
	const found = new Map<string, string[]>();
	for (const job of jobs.values())
		for (const hash of NEVER_RAN.includes(job.state) ? [] : job[list])
			if (found.get(hash)?.push(job.id) === undefined) found.set(hash, [job.id]);
	return found;
}

/** Returns the items that only these jobs and those removed earlier use. */
export function unusedWithout({ items, jobs }: Survey, jobIds: ReadonlySet<string> = new Set()): Item[] {
	const isGone = (jobId: string) => jobIds.has(jobId) || jobs.get(jobId)?.removal !== undefined;
	return items.filter(({ users, isPinned }) => !isPinned && users.size > 0 && [...users].every(isGone));
}

export function sizeOf(items: readonly Item[]): number {
	return items.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
