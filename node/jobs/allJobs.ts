/** All jobs of a node: those of its federation, also after it has left, its single-organization jobs, and those from before a restore. */

import { AlthingError } from "../../crypto/error.ts";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import { ALL_TECHNIQUES } from "../../src/catalog/techniques.ts";
import type { CallContext, Caller } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import { explainingTo } from "../api/jobs/codeFailure.ts";
import type { JobService } from "../api/jobs/jobService.ts";
import type { JobCheck, JobStatus } from "../api/jobs/jobStatus.ts";
import type { JobDetail, JobPlan, JobPlanRequest, JobSummary } from "../api/jobs/jobs.ts";
import type { LocalTrial } from "../api/operations/inbox.ts";
import { textWithPeerIds } from "../federation/namesInJobFiles.ts";
import { type Removal, removedJobs } from "../models/removedJobs.ts";
import { findJobVersion } from "../store/auditLog/jobVersion.ts";
import type { Collection, Store } from "../store/index.ts";
import { type FormerJobs, noSuchJob } from "./formerJobs.ts";
import type { Jobs } from "./jobs.ts";
import { type CompletedJob, completedJobOf, type OpenProposal } from "./knownJobs.ts";
import type { Wishes } from "./plannedDraft.ts";
import { exactResultsBefore } from "./runtime/exactResults.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import { checkJobFile } from "./status/jobCheck.ts";
import { addStepToCheck, addStepToError } from "./status/nextSteps.ts";
import { withRemoval } from "./status/removalView.ts";
import type { JobUse } from "./tasks/jobUse.ts";

export class AllJobs implements JobService {
	readonly #own: Jobs;
	readonly #federated: () => Jobs | undefined;
	readonly #former: FormerJobs;
	readonly #removed: Collection<Removal>;
	readonly #audit: Store["audit"];

	constructor(
		own: Jobs,
		federated: () => Jobs | undefined,
		former: FormerJobs,
		store: Pick<Store, "collection" | "audit">,
	) {
		this.#removed = removedJobs(store);
		this.#audit = store.audit;
		this.#former = former;
		this.#own = own;
		this.#federated = federated;
	}

	async submit(params: { spec: JsonObject }, context?: CallContext): Promise<JobSummary> {
		const jobs = this.#taking(params);
		return jobs.submit(params, context).catch(async (error: unknown) => {
			throw await addStepToError(error, params.spec, (spec) => jobs.judge(spec, context?.caller));
		});
	}

	async check({ file }: { file: string }, context?: CallContext): Promise<JobCheck> {
		const text = await textWithPeerIds(file, async () => this.#federated()?.roster ?? []);
		const judge = (spec: JsonObject) =>
			explainingTo(context?.caller, this.#taking({ spec }).judge(spec, context?.caller));
		return addStepToCheck(await checkJobFile(text, judge), text, judge);
	}

	/**
	 * Plans a training job without `model`, and returns the verdict on it, with its `plan`.
	 * @throws as {@link submit}
	 */
	async planTraining(spec: JsonObject, wishes: Wishes, caller?: Caller): Promise<JobCheck> {
		return this.#taking({ spec }).judge(spec, caller, wishes);
	}

	async keys(...[params, context]: Parameters<JobService["keys"]>): ReturnType<JobService["keys"]> {
		return ("job" in params ? this.#with(params) : this.#taking(params)).keys(params, context);
	}

	async plan(params: JobPlanRequest): Promise<JobPlan> {
		return this.#taking(params).plan(params);
	}

	async training(params: { spec: JsonObject }): ReturnType<Jobs["training"]> {
		return this.#taking(params).training(params.spec);
	}

	waitingForPerson(): ReturnType<Jobs["waitingForPerson"]> {
		return this.#each((jobs) => jobs.waitingForPerson());
	}

	/** Accepts the waiting jobs that a standing approval now covers. */
	async reconsider(): Promise<void> {
		await this.#federated()?.shares.reconsider();
	}

	claimOf(params: { job: string }): ReturnType<Jobs["claimOf"]> {
		return this.#with(params).claimOf(params);
	}

	/**
	 * Returns the ids of the newest completed jobs that match, newest first.
	 * @param isCandidate spares the others' specifications from being read
	 */
	async completed(
		isWanted: (spec: ResolvedSpecification) => boolean,
		{ isCandidate, limit }: { readonly isCandidate: (job: CompletedJob) => boolean; readonly limit: number },
	): Promise<string[]> {
		const former = this.#former
			.completed()
			.map((job) => ({ ...completedJobOf(job), read: async () => job.spec }));
		const present = this.#each((jobs) =>
			jobs.known.completed().map((job) => ({ ...job, read: () => jobs.specOf(job.jobId) })),
		);
		const candidates = [...present, ...former]
			.filter(isCandidate)
			.sort((a, b) => (a.createdAt < b.createdAt ? 1 : -1));

		const found: string[] = [];
		for (const { jobId, read } of candidates)
			if (found.length < limit && isWanted(await read())) found.push(jobId);
		return found;
	}

	/** @throws AlthingError `federation.not_member` if the node has never had a federation, and has no jobs of its own */
	async list(): Promise<JobSummary[]> {
		const own = [...(await this.#own.list()), ...this.#former.list()];
		const federated = own.length === 0 ? this.#requireFederated() : this.#federated();
		const jobs = [...own, ...((await federated?.list()) ?? [])];
		// A study's part has its time. The newest job must stay the one that was submitted.
		return jobs.sort((a, b) => {
			if (a.createdAt === b.createdAt) return Number(a.partOf !== undefined) - Number(b.partOf !== undefined);
			return a.createdAt < b.createdAt ? 1 : -1;
		});
	}

	async show(params: { job: string }, context?: CallContext): Promise<JobDetail> {
		const detail = await this.#showing(params).show(params, context);
		const removal = await this.#removed.get(detail.id);
		return removal === undefined ? detail : withRemoval(detail, removal);
	}

	/** Returns the runtime of the job with this whole id. Undefined for one that is unreadable, or from before a restore. */
	async runtimeOf(jobId: string): Promise<JobRuntime | undefined> {
		const [jobs] = this.#each((one) => (one.known.isReadable(jobId) ? [one] : []));
		return jobs?.open(jobId);
	}

	/** See `JobWatch.findDelayedMembers`. */
	async findDelayedMembers(jobIds: readonly string[]): Promise<Map<string, string>> {
		const found = await Promise.all(this.#each(({ watch }) => [watch.findDelayedMembers(jobIds)]));
		return new Map(found.flatMap((delayed) => [...delayed]));
	}

	/** Whether the job with this whole id failed to open at startup. A later start may open it. */
	isSetAside(jobId: string): boolean {
		return this.#each(({ known }) => [known.has(jobId) && !known.isReadable(jobId)]).includes(true);
	}

	/** Returns the specification of the job with this whole id, without opening it. Undefined if it cannot be read. */
	async specOf(jobId: string): Promise<ResolvedSpecification | undefined> {
		const [jobs] = this.#each((one) => (one.known.isReadable(jobId) ? [one] : []));
		if (jobs === undefined) return this.#former.specOf(jobId);

		return jobs.specOf(jobId).catch((error: unknown) => {
			if (error instanceof AlthingError && error.code === "job.unreadable") return undefined;
			throw error;
		});
	}

	async code(params: { job: string }): ReturnType<Jobs["code"]> {
		return this.#with(params).code(params);
	}

	/** Returns the local trial of an exact study. Only the roles that approve may learn anything of it. */
	trialOf(params: { job: string }): {
		isFlagged: boolean;
		report(): Promise<LocalTrial>;
		listCohortWarnings(): Promise<string[]>;
	} {
		const jobs = this.#with(params);
		const job = jobs.find(params.job);
		return {
			isFlagged: jobs.trials.isFlagged(job),
			report: () => jobs.trials.report(job),
			listCohortWarnings: () => jobs.trials.listCohortWarnings(job),
		};
	}

	async status(params: { job: string }, context?: CallContext): Promise<JobStatus> {
		const status = await this.#showing(params).status(params, context);
		const earlierVersion = await findJobVersion(this.#audit, status.id, status.createdAt);
		return { ...status, ...(earlierVersion && { earlierVersion }) };
	}

	async rounds(params: { job: string; first: number }): ReturnType<JobService["rounds"]> {
		return this.#showing(params).rounds(params);
	}

	async showsMetrics(params: { job: string }, context: Pick<CallContext, "caller">): Promise<boolean> {
		return this.#showing(params).showsMetrics(params, context);
	}

	async approve(params: Parameters<JobService["approve"]>[0], context?: CallContext): Promise<JobSummary> {
		return this.#running(params).approve(params, context);
	}

	async reject(
		params: { job: string; reason?: string | undefined },
		context?: CallContext,
	): Promise<JobSummary> {
		return this.#running(params).reject(params, context);
	}

	async abort(
		params: { job: string; reason?: string | undefined },
		context?: CallContext,
	): Promise<JobSummary> {
		return this.#with(params).abort(params, context);
	}

	async resume(params: { job: string }): Promise<JobSummary> {
		return this.#running(params).resume(params);
	}

	async continue(params: { job: string }): Promise<JobSummary> {
		return this.#running(params).continue(params);
	}

	/** Fails the jobs under way that may no longer use this organization's records. */
	applyRules(): void {
		for (const jobs of [this.#own, this.#federated()]) jobs?.watch.applyRules();
	}

	/** See {@link Jobs.drain}. */
	async drain(deadlineMs: number): Promise<string[]> {
		return (await Promise.all(this.#each((jobs) => [jobs.drain(deadlineMs)]))).flat();
	}

	get running(): number {
		return this.#each((jobs) => [jobs.known.running]).reduce((sum, count) => sum + count, 0);
	}

	/** Returns the disk space that each job needs which is paused for lack of it. */
	listWantedDiskBytes(): number[] {
		return this.#each((jobs) => jobs.listWantedDiskBytes());
	}

	/** Returns each job's use of the worker threads, and the queued jobs. */
	load(): { readonly uses: readonly JobUse[]; readonly queued: readonly string[] } {
		const loads = this.#each((jobs) => [jobs.load()]);
		return { uses: loads.flatMap(({ uses }) => uses), queued: loads.flatMap(({ queued }) => queued) };
	}

	/** Returns the state with this hash (hex) from a running job's memory, even if it is missing on disk. */
	state(hash: string): Uint8Array | undefined {
		return this.#federated()?.state(hash);
	}

	/** Resolves when the jobs whose ids have this prefix have recorded their newest models. */
	async recordNewestModels(prefix: string): Promise<void> {
		await Promise.all(this.#each((jobs) => [jobs.recordNewestModels(prefix)]));
	}

	/** Returns the ids of the jobs that used a dataset. */
	using(dataset: string): string[] {
		return [...this.#former.using(dataset), ...this.#each((jobs) => jobs.known.using(dataset))];
	}

	/** Returns the ids of a dataset's jobs that {@link abort} would stop. Those from before a restore are not among them. */
	abortable(dataset: string): string[] {
		return this.#each((jobs) => jobs.known.abortable(dataset));
	}

	/** Returns the dataset of each job that has started here and has an exact disclosure. */
	datasetsWithExactResults(): string[] {
		return [
			...this.#former.datasetsWithExactResults(),
			...this.#each((jobs) => jobs.known.datasetsWithExactResults()),
		];
	}

	/** Counts the jobs with exact results on a dataset's records within a year, as `policy.exactResultsPerYear` does. */
	exactResultsThisYear(dataset: string): number {
		const known = this.#federated()?.known;
		return known ? exactResultsBefore({ spec: { data: { set: dataset } } }, ...known.exactJobs()) : 0;
	}

	/** Returns the federation's jobs that have neither started nor ended, whoever they wait for. */
	openProposals(): OpenProposal[] {
		return this.#federated()?.known.openProposals() ?? [];
	}

	#each<T>(read: (jobs: Jobs) => readonly T[]): T[] {
		const federated = this.#federated();
		return [this.#own, ...(federated === undefined ? [] : [federated])].flatMap(read);
	}

	/** Returns the service that would run this specification. */
	#taking({ spec }: { readonly spec: JsonObject }): Jobs {
		return isSingleOrganization(spec) ? this.#own : requireMember(this.#requireFederated());
	}

	/** Returns the service that has this job. */
	#with({ job }: { readonly job: string }): Jobs {
		if (this.#own.known.has(job)) return this.#own;
		if (!this.#federated()?.known.has(job)) this.#former.refuse(job);
		return this.#requireFederated();
	}

	/** Like {@link #with}, for a decision that only a member can make. */
	#running(params: { readonly job: string }): Jobs {
		return requireMember(this.#with(params));
	}

	/** Returns what can show this job. */
	#showing({ job }: { readonly job: string }): Pick<Jobs, "show" | "status" | "rounds" | "showsMetrics"> {
		if (!this.#former.has(job)) return this.#with({ job });
		if (!this.#own.known.has(job) && !this.#federated()?.known.has(job)) return this.#former;
		throw noSuchJob(job, "several");
	}

	#requireFederated(): Jobs {
		const federated = this.#federated();
		if (federated !== undefined) return federated;
		throw new AlthingError(
			"federation.not_member",
			"this job needs a federation, and this node is not a member of one. Create one with `althing federation create`, or join one with `althing federation join`",
		);
	}
}

function requireMember(jobs: Jobs): Jobs {
	if (jobs.isMember) return jobs;
	throw new AlthingError(
		"federation.not_member",
		"This node is no longer a member of its federation, so it can show the federation's jobs but not run any. To join another federation, first stop the node (`althing stop`) and run `althing federation abandon`.",
	);
}

/** Whether a specification names a single-organization technique. The technique validates the rest. */
function isSingleOrganization({ technique }: JsonObject): boolean {
	return ALL_TECHNIQUES.some(({ name, alone }) => name === technique && alone);
}
