/**
 * The round history that `job show` displays. It is stored only in the index, and is rebuilt from the
 * journal, as far as possible, if the index loses it.
 */
import { z } from "zod";
import type { RoundView } from "../../api/jobs/jobs.ts";
import { roundView } from "../../api/jobs/jobs.ts";
import { evaluationView } from "../../models/evaluationView.ts";
import type { Collection, MechanismExecution, Store } from "../../store/index.ts";
import type { ProvenRound } from "../runs/run.ts";
import type { JobsOf } from "../runs/runs.ts";

type HistoryStore = Pick<Store, "collection" | "jobs" | "mechanismExecutions">;

const completionSchema = z.strictObject({ isComplete: z.boolean() });
const COMPLETION = { federation: "all-jobs", organization: "own-jobs" } as const;

export class RoundHistory {
	readonly #store: HistoryStore;
	readonly #completionKey: string;
	readonly #stored: Collection<RoundView>;
	/** Lost with the rounds, as the index alone has both. */
	readonly #completion: Collection<z.infer<typeof completionSchema>>;
	/** {@link roundsOver} by job, once asked for: lists of jobs ask again and again. */
	readonly #over = new Map<string, number>();

	constructor(store: HistoryStore, of: JobsOf) {
		this.#completionKey = COMPLETION[of];
		this.#store = store;
		this.#stored = store.collection("job-rounds", roundView, "index");
		this.#completion = store.collection("job-rounds-completion", completionSchema, "index");
	}

	/** In the order of their rounds. */
	async of(jobId: string): Promise<RoundView[]> {
		let rounds = 0;
		for await (const _ of this.#stored.keys(keyOf(jobId))) rounds += 1;
		const views: RoundView[] = [];
		for await (const [, view] of this.#stored.entries(keyOf(jobId))) views.push(view);
		// What is damaged is gone with that: the next start tells it from the journal.
		if (views.length < rounds) await this.#completion.delete(this.#completionKey);
		return views;
	}

	/** From a round on, in order; takes no longer for all the rounds before it. */
	async from(jobId: string, first: number): Promise<RoundView[]> {
		if (first === 0) return this.of(jobId);
		const views: RoundView[] = [];
		for (let round = first, over = await this.roundsOver(jobId); round < over; round++) {
			const view = await this.#stored.get(keyOf(jobId, round));
			if (view !== undefined) views.push(view);
		}
		return views;
	}

	/** Rounds up to the last one that is told. */
	async roundsOver(jobId: string): Promise<number> {
		return this.#over.get(jobId) ?? this.#noteOver(jobId, await this.#storedOver(jobId));
	}

	#noteOver(jobId: string, rounds: number): number {
		const over = Math.max(rounds, this.#over.get(jobId) ?? 0);
		this.#over.set(jobId, over);
		return over;
	}

	async #storedOver(jobId: string): Promise<number> {
		let last: string | undefined;
		for await (const key of this.#stored.keys(keyOf(jobId))) last = key;
		return last === undefined ? 0 : Number(last.slice(keyOf(jobId).length)) + 1;
	}

	/** Takes the place of what was told of that round before. */
	async put(jobId: string, view: RoundView): Promise<void> {
		await this.#stored.put(keyOf(jobId, view.round), view);
		this.#noteOver(jobId, Math.max(view.round + 1, await this.roundsOver(jobId)));
	}

	/** Whether the rounds of the whole journal are told: {@link complete} then needs its newest ones alone. */
	async isComplete(): Promise<boolean> {
		return (await this.#completion.get(this.#completionKey))?.isComplete === true;
	}

	/** Every round that the journal proves was given to {@link complete}. */
	async noteComplete(): Promise<void> {
		await this.#completion.put(this.#completionKey, { isComplete: true });
	}

	/**
	 * Adds the rounds that are missing here.
	 * @param rounds what the journal proves to be certified, in order
	 */
	async complete(jobId: string, rounds: readonly ProvenRound[]): Promise<void> {
		const missing: ProvenRound[] = [];
		for (const proven of rounds)
			if ((await this.#stored.get(keyOf(jobId, proven.round))) === undefined) missing.push(proven);
		if (missing.length === 0) return;
		const job = await this.#store.jobs.get(jobId);
		const executions = (await this.#store.mechanismExecutions.list()).filter(({ budgetId }) =>
			budgetId.endsWith(`/${jobId}`),
		);
		for (const content of missing)
			await this.put(jobId, toldByJournal(content, executions, job?.startedAt ?? job?.createdAt));
	}
}

/** In the order of rounds; without one, what those of a job begin with. */
function keyOf(jobId: string, round?: number): string {
	return `${jobId}/${round === undefined ? "" : String(round).padStart(7, "0")}`;
}

/**
 * The journal has no times but those of the mechanisms that ran here, and no bytes: a round without this site's part
 * counts as finished with the one before it.
 */
function toldByJournal(
	{ round, attempt, survivors, coordinator, excluded, leftOut, metrics }: ProvenRound,
	executions: readonly MechanismExecution[],
	startedAt = new Date(0).toISOString(),
): RoundView {
	const spent = new Map<unknown, number>();
	let finishedAt = startedAt;
	let durationMs = 0;
	for (const { parameters, epsilonConsumed, executedAt, ...execution } of executions) {
		if (Number(parameters.round) > round) continue;
		const { partition } = parameters;
		spent.set(partition, (spent.get(partition) ?? 0) + epsilonConsumed);
		if (executedAt > finishedAt) finishedAt = executedAt;
		if (parameters.round === round) durationMs = Math.max(durationMs, execution.durationMs);
	}
	return {
		round,
		attempt,
		...(coordinator === undefined ? {} : { coordinator }),
		cohort: [...survivors],
		survivors: [...survivors],
		...(excluded === undefined ? {} : { excluded: [...excluded] }),
		...(leftOut === undefined ? {} : { leftOut: [...leftOut] }),
		...evaluationView(metrics),
		epsilonSpent: Math.max(0, ...spent.values()),
		bytesSent: 0,
		bytesReceived: 0,
		seconds: durationMs / 1000,
		finishedAt,
	};
}
