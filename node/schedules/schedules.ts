/**
 * Submits each schedule's job when it is due. The jobs are ordinary ones: every member applies its policy, its approval
 * rules and its budget to each.
 */

import { AlthingError, codeOf } from "../../crypto/error.ts";
import { actorOf, type CallContext, type Caller, tokenHolderOf } from "../api/call.ts";
import { isEnd } from "../api/jobs/jobEnds.ts";
import type { JobService } from "../api/jobs/jobService.ts";
import { type JobState, jobState } from "../api/jobs/jobs.ts";
import type { AddedSchedule, ScheduleRequest, ScheduleService, ScheduleView } from "../api/jobs/schedules.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import type { BudgetTime } from "../budget/budgetClock.ts";
import type { Logger } from "../logging/logger.ts";
import type { Collection } from "../store/collection.ts";
import { defineCollection } from "../store/collection.ts";
import type { Store } from "../store/store.ts";
import { periodAt } from "./calendar.ts";
import {
	displacedRuns,
	dueMs,
	nextPeriod,
	requireRoom,
	type Schedule,
	scheduleSchema,
	withRun,
	yearlyLimitOf,
	yearOf,
} from "./schedule.ts";

const SCHEDULES = defineCollection("schedules", scheduleSchema, {
	subject: "Schedules",
	advice: "Add them again with `althing schedule add`.",
});

/** The runs that a schedule no longer holds, with the state in which each ended, by {@link runKey}. */
const EARLIER_RUNS = defineCollection(
	"schedule-runs",
	scheduleSchema.shape.runs.element.extend({ state: jobState.optional() }),
	"discard",
);

const runKey = (name: string, period: number) => `${name}/${String(period).padStart(8, "0")}`;

export const MAX_SCHEDULES = 100;
const CHECK_MS = 60_000;
/** Each attempt plans the job, which can take seconds. */
export const RETRY_MS = 600_000;

interface Parts {
	readonly store: Pick<Store, "collection" | "audit">;
	readonly jobs: Pick<JobService, "check" | "submit" | "status">;
	/** The budgets' clock, so that a wrong date cannot begin a new year. */
	readonly time: () => BudgetTime;
	/** Returns the holder of the live access token with this name, if it may submit jobs. */
	readonly submitterNamed: (tokenName: string) => Caller | undefined;
	readonly log: Logger;
}

export class Schedules implements ScheduleService {
	readonly #parts: Parts;
	readonly #stored: Collection<Schedule>;
	readonly #problems = new Map<string, { readonly error: AlthingError; readonly atMs: number }>();
	readonly #stopping = new AbortController();
	readonly #timer: NodeJS.Timeout;
	readonly #inTurn = oneAtATime();

	/** The first check comes after a minute, by when a restarted node has found its peers and trainers. */
	constructor(parts: Parts) {
		this.#parts = parts;
		this.#stored = parts.store.collection(SCHEDULES);
		const failed = (err: unknown) => parts.log.error({ err }, "could not submit a scheduled job");
		this.#timer = setInterval(() => void this.submitDue().catch(failed), CHECK_MS).unref();
	}

	/**
	 * Stores a schedule, and submits its first job if that is due.
	 * @throws AlthingError `schedule.*`, `budget.exceeded`, `rpc.forbidden`, and the problems that `job.check` finds
	 */
	async add(request: ScheduleRequest, { caller }: CallContext): Promise<AddedSchedule> {
		const { name, every, start, yearlyEpsilon, yearlyDelta } = request;
		const owner = { tokenName: tokenHolderOf(caller), person: caller.person };
		await this.#requireFree(name);
		// A trainer may load for an hour, which must hold up neither other schedules nor the node's stop.
		const { spec, cost, ...shown } = await this.#checked(JSON.stringify(request.spec));

		return this.#inTurn(async () => {
			await this.#requireFree(name);
			const yearlyLimit = yearlyLimitOf(cost, every, yearlyEpsilon, yearlyDelta);
			const nowMs = this.#confirmedMs();
			const startMs = start === undefined ? nowMs : Date.parse(start);
			const firstPeriod = Math.max(0, periodAt(nowMs, every, startMs));
			const specJson = JSON.stringify(spec);
			const schedule = { name, specJson, every, startMs, firstPeriod, yearlyLimit, owner, runs: [] };
			const facts = { name, every, start: new Date(startMs).toISOString(), ...yearlyLimit };
			await this.#parts.store.audit.append({ type: "schedule.added", actor: actorOf(caller), facts });
			// A removed schedule of this name may have left some.
			const earlier = this.#parts.store.collection(EARLIER_RUNS);
			await Promise.all((await Array.fromAsync(earlier.keys(`${name}/`))).map((key) => earlier.delete(key)));
			await this.#stored.put(name, schedule);
			await this.#attempt(schedule);
			return { ...(await this.show({ name })), ...shown };
		});
	}

	async list(): Promise<ScheduleView[]> {
		return Promise.all((await this.#stored.list()).map((schedule) => this.#viewOf(schedule)));
	}

	/** @throws AlthingError `schedule.not_found` */
	async show({ name }: { name: string }): Promise<ScheduleView> {
		const schedule = await this.#stored.get(name);
		if (schedule !== undefined) return this.#viewOf(schedule);
		const message = `No schedule is named "${name}". See \`althing schedule ls\`.`;
		throw new AlthingError("schedule.not_found", message, { name });
	}

	/** Jobs that were submitted continue. @throws AlthingError `schedule.not_found` */
	remove({ name }: { name: string }, { caller }: CallContext): Promise<ScheduleView> {
		return this.#inTurn(async () => {
			const view = await this.show({ name });
			await this.#parts.store.audit.append({
				type: "schedule.removed",
				actor: actorOf(caller),
				facts: { name },
			});
			await this.#stored.delete(name);
			this.#problems.delete(name);
			return view;
		});
	}

	/** Submits at most one job for each schedule, however many periods have passed. */
	submitDue(): Promise<void> {
		return this.#inTurn(async () => {
			const failures: unknown[] = [];
			for (const schedule of await this.#stored.list())
				await this.#attempt(schedule).catch((error: unknown) => failures.push(error));
			if (failures.length > 0) throw failures[0];
		});
	}

	async stop(): Promise<void> {
		clearInterval(this.#timer);
		this.#stopping.abort();
		await this.#inTurn(() => {});
	}

	async #attempt(schedule: Schedule): Promise<void> {
		const { name } = schedule;
		const { trustedMs, hasJumped } = this.#parts.time();
		const earlier = this.#problems.get(name);
		if (this.#stopping.signal.aborted || (earlier && Math.abs(trustedMs - earlier.atMs) < RETRY_MS)) return;
		try {
			if (hasJumped || dueMs(schedule, trustedMs) <= trustedMs) await this.#submit(schedule);
			this.#problems.delete(name);
		} catch (error) {
			if (!(error instanceof AlthingError)) {
				const unexpected = new AlthingError(
					codeOf(error),
					"The node failed to submit the job. Its log says why.",
				);
				this.#problems.set(name, { error: unexpected, atMs: trustedMs });
				throw error;
			}
			this.#problems.set(name, { error, atMs: trustedMs });
			if (earlier?.error.code !== error.code)
				this.#parts.log.warn(
					{ schedule: name, err: error },
					"a scheduled job is due but cannot be submitted",
				);
		}
	}

	async #submit(schedule: Schedule): Promise<void> {
		const { store, jobs } = this.#parts;
		const { name, runs } = schedule;
		const submittedMs = this.#confirmedMs();
		await this.#requireEnded(runs.at(-1)?.job);
		const { spec, cost } = await this.#checked(schedule.specJson);
		// After the check, which can wait long for a worker.
		const caller = this.#callerOf(schedule);
		requireRoom(schedule, cost, submittedMs);
		const run = { period: nextPeriod(schedule, submittedMs), submittedMs, ...cost };
		for (const displaced of displacedRuns(schedule)) {
			const state = await this.#stateOf(displaced.job);
			await store.collection(EARLIER_RUNS).put(runKey(name, displaced.period), { ...displaced, state });
		}
		// Stored first, so that a crash can lose a period's job but never repeat it.
		await this.#stored.put(name, withRun(schedule, run));
		const { id: job } = await jobs
			.submit({ spec }, { caller, signal: this.#stopping.signal })
			.catch(async (error: unknown) => {
				// A refusal comes before the job is signed.
				if (error instanceof AlthingError && !error.code.startsWith("store."))
					await this.#stored.put(name, schedule);
				throw error;
			});
		await this.#stored.put(name, withRun(schedule, { ...run, job }));
		await store.audit.append({
			type: "schedule.submitted",
			job,
			facts: { name, ...cost, tokenId: caller.tokenId },
		});
	}

	async #checked(file: string) {
		const { problems, spec, cost, notices } = await this.#parts.jobs.check({ file });
		const [problem] = problems;
		if (problem !== undefined) throw new AlthingError(problem.code, problem.message, { key: problem.key });
		if (spec === undefined || cost?.promise === undefined)
			throw new AlthingError(
				"schedule.no_privacy",
				"This job has no differential privacy, so a yearly budget cannot limit it. Give it an epsilon, or submit it with `althing job submit`.",
			);
		const { epsilon, delta } = cost.promise;
		return { spec, cost: { epsilon, delta }, disclosure: cost.disclosure, notices };
	}

	async #requireFree(name: string): Promise<void> {
		const names = await Array.fromAsync(this.#stored.keys());
		if (names.includes(name))
			throw new AlthingError(
				"schedule.exists",
				`Schedule "${name}" exists. Remove it, or choose another name.`,
				{ name },
			);
		if (names.length >= MAX_SCHEDULES)
			throw new AlthingError(
				"schedule.too_many",
				`A node has at most ${MAX_SCHEDULES} schedules. Remove one first.`,
			);
	}

	async #requireEnded(job: string | undefined): Promise<void> {
		const state = await this.#stateOf(job);
		if (state === undefined || isEnd(state)) return;
		const message = `The previous job, ${job}, is still ${state}. Wait for it to end, or abort it.`;
		throw new AlthingError("schedule.busy", message, { job });
	}

	/** Whoever loses access to the node also loses their schedules. */
	#callerOf({ owner: { tokenName, person } }: Schedule): Caller {
		const caller = this.#parts.submitterNamed(tokenName);
		if (caller !== undefined) return { ...caller, ...(person !== undefined && { person }) };
		throw new AlthingError(
			"schedule.no_owner",
			`The access token "${tokenName}", which added this schedule, can no longer submit jobs. If it has expired, run \`althing token rotate ${tokenName}\`. Otherwise issue a new token with that name, or remove the schedule.`,
		);
	}

	#confirmedMs(): number {
		const { trustedMs, hasJumped } = this.#parts.time();
		if (!hasJumped) return Math.floor(trustedMs);
		throw new AlthingError(
			"budget.clock_jumped",
			"The clock is far ahead of this node's last activity. If it is right, run `althing budget clock --confirm`.",
		);
	}

	/** @returns undefined if the node no longer has the job, as after leaving its federation */
	async #stateOf(job: string | undefined): Promise<JobState | undefined> {
		if (job === undefined) return undefined;
		try {
			return (await this.#parts.jobs.status({ job })).state;
		} catch (error) {
			if (error instanceof AlthingError && /^(job\.not_found$|federation\.)/.test(error.code))
				return undefined;
			throw error;
		}
	}

	/** The clock and the owner are checked now, so that they warn before a job is due and stop once they are mended. */
	#obstacleOf(schedule: Schedule): AlthingError | undefined {
		try {
			this.#confirmedMs();
			this.#callerOf(schedule);
		} catch (error) {
			if (error instanceof AlthingError) return error;
			throw error;
		}

		const error = this.#problems.get(schedule.name)?.error;
		return error?.code === "budget.clock_jumped" || error?.code === "schedule.no_owner" ? undefined : error;
	}

	async #viewOf(schedule: Schedule): Promise<ScheduleView> {
		const { name, every, owner, yearlyLimit } = schedule;
		const runs = await this.#allRuns(schedule);
		const nowMs = this.#parts.time().trustedMs;
		const { committed, endMs } = yearOf(schedule, nowMs);
		const error = this.#obstacleOf(schedule);
		const iso = (ms: number) => new Date(ms).toISOString();
		return {
			name,
			spec: JSON.parse(schedule.specJson),
			every,
			owner: owner.tokenName,
			nextAt: iso(dueMs(schedule, nowMs)),
			yearlyLimit,
			committed,
			yearEndsAt: iso(endMs),
			problem: error && { code: error.code, message: error.message },
			missed: nextPeriod(schedule, nowMs) - schedule.firstPeriod - runs.length,
			runs: runs.map(({ submittedMs, period: _, ...run }) => ({ ...run, submittedAt: iso(submittedMs) })),
		};
	}

	async #allRuns({ name, runs }: Schedule) {
		const earlier = await Array.fromAsync(this.#parts.store.collection(EARLIER_RUNS).entries(`${name}/`));
		const latest = await Promise.all(
			runs.map(async (run) => ({ ...run, state: await this.#stateOf(run.job) })),
		);
		// A refused submission puts the schedule back, with the run that it had displaced.
		return [...earlier.flatMap(([, run]) => (run.period < (runs[0]?.period ?? 0) ? run : [])), ...latest];
	}
}
