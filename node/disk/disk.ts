/** Shows what uses the data directory's disk, and decides which jobs' data may be removed. */
import { AlthingError } from "../../crypto/error.ts";
import { actorOf, type CallContext } from "../api/call.ts";
import { isEnd } from "../api/jobs/jobEnds.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import type { DiskService, DiskUse, FreedSpace, FreeRequest, JobOnDisk } from "../api/operations/disk.ts";
import { noSuchJob } from "../jobs/formerJobs.ts";
import { LOCAL_STATES } from "../jobs/tasks/localStates.ts";
import { measureDisk } from "../store/freeSpace.ts";
import { hasUnswept, markRemoved, type RemovalParts, sweep } from "./removal.ts";
import { type Item, type Survey, type SurveyedJob, sizeOf, surveyDisk, unusedWithout } from "./survey.ts";

/** A personal model that is not ready this long after its job's end has failed. */
const PERSONALIZING_MS = 24 * 3_600_000;

export class Disk implements DiskService {
	readonly #parts: RemovalParts;
	readonly #inTurn = oneAtATime();
	readonly #stopping = new AbortController();

	constructor(parts: RemovalParts) {
		this.#parts = parts;
	}

	/** Finishes a removal that a crash or a shutdown interrupted. */
	async finishInterrupted(): Promise<void> {
		const { signal } = this.#stopping;
		try {
			await this.#inTurn(async () => (await hasUnswept(this.#parts)) && sweep(this.#parts, signal));
		} catch (error) {
			if (error !== signal.reason) throw error;
		}
	}

	async stop(): Promise<void> {
		const message = "The node is stopping. When it starts, it finishes the jobs that it has begun to remove.";
		this.#stopping.abort(new AlthingError("rpc.stopping", message));
		await this.#inTurn(() => {});
	}

	async show({ jobs: count }: { jobs: number }): Promise<DiskUse> {
		const { directory } = this.#parts;
		const { items, jobs } = await this.#inTurn(() => surveyDisk(this.#parts, this.#stopping.signal));
		const { freeBytes } = await measureDisk(directory);

		const kinds = [...Map.groupBy(items, ({ kind }) => kind)].map(([kind, ofKind]) => ({
			kind,
			sizeBytes: sizeOf(ofKind),
		}));
		const withData = [...jobs.values()].filter(hasData).map((job) => ({ job, sizeBytes: sizeOf(job.items) }));
		const largest = withData.sort(largestFirst).slice(0, count);
		return {
			directory,
			usedBytes: sizeOf(items),
			freeBytes,
			kinds: kinds.filter(({ sizeBytes }) => sizeBytes > 0).sort(largestFirst),
			jobsWithData: withData.length,
			jobs: await Array.fromAsync(largest, async ({ job, sizeBytes }) => ({
				...(await this.#view(job)),
				sizeBytes,
			})),
		};
	}

	free(request: FreeRequest, { caller }: Pick<CallContext, "caller">): Promise<FreedSpace> {
		const { signal } = this.#stopping;
		return this.#inTurn(async () => {
			const survey = await surveyDisk(this.#parts, signal);
			const { chosen, kept } = await this.#choose(survey, request);
			const unused = unusedWithout(survey, new Set(chosen.map(({ id }) => id)));
			const planned = withSizes(chosen, unused);
			if (request.dryRun) return { dryRun: true, jobs: planned, kept, sizeBytes: sizeOf(unused) };

			const marked: JobOnDisk[] = [];
			for (const view of planned) {
				signal.throwIfAborted();
				this.#parts.store.space.openReserve();
				const { id, name, sizeBytes } = view;
				const reason = await markRemoved(this.#parts, survey.jobs.get(id)!, {
					actor: actorOf(caller),
					sizeBytes,
				});
				if (reason === undefined) marked.push(view);
				else kept.push({ id, name, reason });
			}

			const deleted = await sweep(this.#parts, signal);
			return { dryRun: false, jobs: withSizes(marked, deleted), kept, sizeBytes: sizeOf(deleted) };
		});
	}

	/** @throws AlthingError `job.not_found`, `job.in_use` */
	async #choose(survey: Survey, { jobs: prefixes, endedBefore }: FreeRequest) {
		const candidates = prefixes
			? new Set(prefixes.map((prefix) => jobWith(prefix, survey)))
			: [...survey.jobs.values()].filter((job) => hasData(job) && isEnd(job.state));

		// A job that the operator names is removed anyway, so that no other member can keep this disk full.
		const completed = [...candidates].flatMap(({ id, state }) => (state === "completed" ? id : []));
		const delayed = prefixes ? undefined : await this.#parts.jobs.findDelayedMembers(completed);

		const chosen: Omit<JobOnDisk, "sizeBytes">[] = [];
		const kept: FreedSpace["kept"] = [];
		for (const job of candidates) {
			const view = await this.#view(job);
			const { id, name, endedAt } = view;
			if (endedBefore !== undefined && !(Date.parse(endedAt ?? "") < Date.parse(endedBefore))) continue;

			const use = (await this.#useOf(job, endedAt, survey)) ?? describeDelay(id, delayed?.get(id));
			if (use !== undefined && prefixes !== undefined) {
				const message = `The data of job ${id.slice(0, 12)} must stay, because ${use}. Nothing was removed.`;
				throw new AlthingError("job.in_use", message, { job: id });
			}
			const reason = use ?? (hasData(job) ? undefined : "it has no data left to remove");
			if (reason === undefined) chosen.push(view);
			else kept.push({ id, name, reason });
		}
		return { chosen, kept };
	}

	/** Returns why a job's data is still needed, if it is. */
	async #useOf(
		job: SurveyedJob,
		endedAt: string | undefined,
		{ needed }: Survey,
	): Promise<string | undefined> {
		const { store, models } = this.#parts;
		if (job.removal !== undefined) return undefined;
		if (!isEnd(job.state)) return `it is ${job.state}`;
		if (job.canResume)
			return `it has failed but can be resumed. To give it up, run \`althing job abort ${job.id.slice(0, 12)}\` first`;

		for (const hash of job.models) if (needed.has(hash)) return `${needed.get(hash)} needs its model`;

		const isRecent = job.state === "completed" && Date.now() - Date.parse(endedAt ?? "") < PERSONALIZING_MS;
		const isPersonalizing =
			isRecent &&
			(await models.personalizes(job.id)) &&
			!(await store.collection(LOCAL_STATES).get(job.id))?.finished;
		return isPersonalizing ? "it is still making its personal model" : undefined;
	}

	async #view({ id, name, state }: SurveyedJob): Promise<Omit<JobOnDisk, "sizeBytes">> {
		if (!isEnd(state)) return { id, name, state };

		const { store } = this.#parts;
		const record = await store.jobs.get(id);
		// Earlier releases logged no end, and neither does a job that a restore has ended.
		const endedAt =
			record?.completedAt ??
			(await store.audit.latest(1, { types: ["job.ended"], job: id }))[0]?.time ??
			(await store.models.get(id))?.createdAt ??
			record?.createdAt;
		return { id, name, state, ...(endedAt !== undefined && { endedAt }) };
	}
}

function describeDelay(jobId: string, organization: string | undefined): string | undefined {
	if (organization === undefined) return undefined;
	return `${organization} has yet to fetch its result. To remove it anyway, run \`althing disk free ${jobId.slice(0, 12)}\``;
}

function hasData({ items, removal }: SurveyedJob): boolean {
	return items.length > 0 && removal === undefined;
}

/** @throws AlthingError `job.not_found` */
function jobWith(prefix: string, { jobs }: Survey): SurveyedJob {
	const whole = jobs.get(prefix);
	const found = whole ? [whole] : [...jobs.values()].filter(({ id }) => id.startsWith(prefix));
	if (found.length !== 1) throw noSuchJob(prefix, found.length);
	return found[0]!;
}

/** Counts each item once, for one of the jobs that use it. The largest job comes first. */
function withSizes(jobs: readonly Omit<JobOnDisk, "sizeBytes">[], items: readonly Item[]): JobOnDisk[] {
	const ids = new Set(jobs.map(({ id }) => id));
	const byJob = Map.groupBy(items, ({ users }) => [...users].find((id) => ids.has(id)));
	return jobs.map((job) => ({ ...job, sizeBytes: sizeOf(byJob.get(job.id) ?? []) })).sort(largestFirst);
}

function largestFirst(one: { sizeBytes: number }, other: { sizeBytes: number }): number {
	return other.sizeBytes - one.sizeBytes;
}
