/**
 * The jobs of the identities that this node had before it was restored from a backup. They have no runtime and no protocol
 * records, so nothing can resume them. Only their views remain, and they still count toward the limits on exact results.
 */
import { z } from "zod";
import { AlthingError, unlessThrown } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import type { CallContext } from "../api/call.ts";
import type { JobService } from "../api/jobs/jobService.ts";
import { type JobDetail, type JobSummary, jobSummary } from "../api/jobs/jobs.ts";
import { defineCollection } from "../store/collection.ts";
import type { Store } from "../store/index.ts";
import { specOf } from "./runtime/agreementRecords.ts";
import type { ExactJob } from "./runtime/exactResults.ts";
import { recordedStatement, withRecordedStatement } from "./status/approvedStatement.ts";
import { showsMetrics } from "./status/jobViews.ts";

const storedSchema = z.object({
	/** The identity that took part. */
	self: z.string(),
	/** The name of the job's federation. Absent for a local job, and if an earlier release made the restore. */
	federation: z.string().optional(),
	summary: jobSummary,
	/** The signed specification and the blob of the details, as JSON. Both are absent if the job was unreadable. */
	spec: z.custom<Uint8Array>((value) => value instanceof Uint8Array).optional(),
	detail: z.string().optional(),
	/** When this node first stored the job's state, by its own clock. */
	knownSince: z.string().optional(),
	/** Whether it has revealed an exact result, or may have done so after the backup. */
	mayHaveExactResult: z.boolean(),
	/** Whether it had started with an exact disclosure of this organization's records. */
	hasExactResult: z.boolean(),
	/** The most keys that it may have answered after the backup. */
	missedKeys: z.int().min(0).optional(),
});
type Stored = z.infer<typeof storedSchema>;
const FORMER_JOBS = defineCollection("former-jobs", storedSchema, "keep");

const FORMER_MEMBERS = defineCollection("former-members", z.object({ organization: z.string() }), "keep");

/** What a restore carries over of one job. */
export type FormerJob = Omit<Stored, "detail"> & { readonly detail?: JobDetail | undefined };

type Known = Stored & { readonly resolved: ResolvedSpecification | undefined };

type JobStore = Pick<Store, "collection" | "blobs" | "audit">;

type Named = { readonly job: string };

/** Stores the jobs of the identity that a restore retires, and the names of its federation's members. */
export async function keepFormerJobs(
	store: Store,
	jobs: readonly FormerJob[],
	names: ReadonlyMap<PeerId, string>,
): Promise<void> {
	for (const job of jobs) await keepJob(store, job);
	const members = store.collection(FORMER_MEMBERS);
	await Promise.all([...names].map(([peer, organization]) => members.put(peer, { organization })));
}

async function keepJob(store: JobStore, { detail, ...job }: FormerJob): Promise<Stored> {
	const stored = { ...job, detail: detail && (await store.blobs.put(Buffer.from(JSON.stringify(detail)))) };
	await store.collection(FORMER_JOBS).put(job.summary.id, stored);
	return stored;
}

/** Returns the hashes of the blobs that hold former jobs' details. */
export async function formerJobBlobs(store: Pick<Store, "collection">): Promise<string[]> {
	return (await store.collection(FORMER_JOBS).list()).flatMap(({ detail }) => detail ?? []);
}

export class FormerJobs {
	/** The members of earlier federations, by peer id. */
	readonly names: ReadonlyMap<PeerId, string>;
	readonly #store: JobStore;
	readonly #jobs: Map<string, Known>;

	private constructor(store: JobStore, jobs: readonly Known[], names: ReadonlyMap<PeerId, string>) {
		this.#store = store;
		this.#jobs = new Map(jobs.map((job) => [job.summary.id, job]));
		this.names = names;
	}

	static async open(store: JobStore): Promise<FormerJobs> {
		const jobs = await store.collection(FORMER_JOBS).list();
		jobs.sort((a, b) => (a.summary.createdAt < b.summary.createdAt ? -1 : 1));
		const members = await Array.fromAsync(store.collection(FORMER_MEMBERS).entries());
		return new FormerJobs(
			store,
			jobs.map(knownOf),
			new Map(members.map(([peer, { organization }]) => [peer, organization])),
		);
	}

	/** Stores a job that other members have reported, in place of what the backup knew of it. */
	async add(job: FormerJob): Promise<void> {
		const stored = await keepJob(this.#store, job);
		this.#jobs.set(job.summary.id, knownOf(stored));
	}

	/** Returns the jobs that may have answered keys after the backup. */
	withMissedKeys(): { jobId: string; dataset: string; keys: number; countedMs: number }[] {
		return [...this.#jobs].flatMap(([jobId, { summary, missedKeys: keys, knownSince = "" }]) =>
			keys ? { jobId, dataset: summary.dataset ?? "", keys, countedMs: Date.parse(knownSince) } : [],
		);
	}

	/** Whether any job id starts with this prefix. */
	has(prefix: string): boolean {
		return this.#matching(prefix).length > 0;
	}

	list(): JobSummary[] {
		return [...this.#jobs.values()].map(({ summary }) => summary);
	}

	completed(): { jobId: string; spec: ResolvedSpecification; proposal: { createdAt: string } }[] {
		return [...this.#jobs].flatMap(([jobId, { summary, resolved: spec }]) =>
			spec !== undefined && summary.state === "completed" ? { jobId, spec, proposal: summary } : [],
		);
	}

	/** Returns the ids of the jobs that used a dataset. */
	using(dataset: string): string[] {
		return this.list().flatMap((job) => (job.dataset === dataset ? job.id : []));
	}

	datasetsWithExactResults(): string[] {
		return [...this.#jobs.values()].flatMap((job) => (job.hasExactResult && job.summary.dataset) || []);
	}

	/** Returns the jobs that count toward the yearly limit. Those that this release cannot read have only a dataset. */
	withExactResults(): { jobs: ExactJob[]; unreadable: { id: string; dataset: string }[] } {
		const counted = [...this.#jobs.values()].filter((job) => job.mayHaveExactResult);
		const agreement = { ownResponse: { accept: true }, started: {}, isOpen: false };
		return {
			jobs: counted.flatMap(({ self, summary, resolved: spec }) =>
				spec ? { jobId: summary.id, spec, self, agreement, proposal: { submitter: summary.proposer } } : [],
			),
			unreadable: counted.flatMap(({ summary: { id, dataset = "" }, resolved }) =>
				resolved ? [] : { id, dataset },
			),
		};
	}

	specOf(jobId: string): ResolvedSpecification | undefined {
		return this.#jobs.get(jobId)?.resolved;
	}

	/** Returns the identity with which this node took part in a job, and its federation's name. */
	findMembership(jobId: string): Pick<Stored, "self" | "federation"> | undefined {
		return this.#jobs.get(jobId);
	}

	knownSince(jobId: string): string | undefined {
		return this.#jobs.get(jobId)?.knownSince;
	}

	async status({ job }: Named): Promise<JobSummary> {
		return this.#find(job).summary;
	}

	/** @throws AlthingError `job.not_found`, `job.unreadable` */
	async show({ job }: Named): Promise<JobDetail> {
		const detail = await this.#detailOf(this.#find(job));
		return withRecordedStatement(detail, await recordedStatement(this.#store.audit, detail));
	}

	async #detailOf({ detail, summary }: Known): Promise<JobDetail> {
		const bytes = detail === undefined ? undefined : await this.#store.blobs.get(detail);
		if (bytes !== undefined) return JSON.parse(Buffer.from(bytes).toString());

		const message = `The details of job ${summary.id} were lost in or after a restore. Ask another participant for its report.`;
		throw new AlthingError("job.unreadable", message, { job: summary.id });
	}

	async rounds({ job, first }: Named & { first: number }): ReturnType<JobService["rounds"]> {
		const { history, finalEvaluation, localMetrics } = await this.#detailOf(this.#find(job));
		return {
			history: history.filter(({ round }) => round >= first),
			...(finalEvaluation && finalEvaluation.round >= first && { finalEvaluation }),
			ownFigures: localMetrics === true,
		};
	}

	async showsMetrics({ job }: Named, { caller }: Pick<CallContext, "caller">): Promise<boolean> {
		const { resolved } = this.#find(job);
		return resolved !== undefined && showsMetrics(resolved, caller.role);
	}

	/** @throws AlthingError `job.ended` if the prefix names a former job */
	refuse(prefix: string): void {
		if (!this.has(prefix)) return;

		const { id, state } = this.#find(prefix).summary;
		const message = `job ${id} is from before this node was restored, and can only be shown. Submit a new job instead`;
		throw new AlthingError("job.ended", message, { job: id, state });
	}

	#matching(prefix: string): Known[] {
		return [...this.#jobs.values()].filter(({ summary }) => summary.id.startsWith(prefix));
	}

	#find(prefix: string): Known {
		const found = this.#matching(prefix);
		if (found.length !== 1) throw noSuchJob(prefix, found.length);
		return found[0] as Known;
	}
}

/** @param matches how many jobs have an id that starts with the prefix, other than 1 */
export function noSuchJob(prefix: string, matches: number | "several"): AlthingError {
	const why =
		matches !== 0 ? `"${prefix}" matches ${matches} jobs, so use a longer id` : `there is no job ${prefix}`;
	return new AlthingError("job.not_found", `${why}. List jobs with \`althing job ls\``, { job: prefix });
}

/** Resolves the specification when it is first needed, so that a start does not pay for every job. */
function knownOf(stored: Stored): Known {
	let read: { readonly spec: ResolvedSpecification | undefined } | undefined;
	return {
		...stored,
		get resolved() {
			read ??= { spec: readableSpec(stored) };
			return read.spec;
		},
	};
}

/** A later release may have retired one of the job's options, which must not keep the node from starting. */
function readableSpec({ spec }: Stored): ResolvedSpecification | undefined {
	return unlessThrown(() => spec && specOf({ spec }));
}
