/**
 * The round history that `job show` displays. It is stored in the index, and is rebuilt from the
 * journal, as far as possible, if the index loses it.
 */

import { z } from "zod";
import type { RoundView } from "../../api/jobs/jobs.ts";
import { roundView } from "../../api/jobs/jobs.ts";
import { evaluationView } from "../../models/evaluationView.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, MechanismExecution, Store } from "../../store/index.ts";
import { roundKey } from "../../store/roundKeys.ts";
import type { ProvenRound } from "../runs/run.ts";
import type { JobsOf } from "../runs/runs.ts";

const JOB_ROUNDS = defineCollection(
	"job-rounds",
	roundView,
	{
		subject: "Round statistics",
		advice:
			"Each round's results are kept, but its traffic, timing, leader and invited members are lost. A vertical job's early rounds show the epsilon of a later round. For gossip rounds of earlier releases, only the round number is kept.",
	},
	"index",
);

/** A gossip round has no certificate from which to rebuild it. A restore keeps it in the job's details. */
const UNCERTIFIED_ROUNDS = defineCollection("uncertified-rounds", roundView, "discard");

type HistoryStore = Pick<Store, "collection" | "jobs" | "mechanismExecutions">;

const completionSchema = z.strictObject({ isComplete: z.boolean() });
const ROUNDS_COMPLETION = defineCollection("job-rounds-completion", completionSchema, "discard", "index");
const COMPLETION = { federation: "all-jobs", organization: "own-jobs" } as const;

export class RoundHistory {
	readonly #store: HistoryStore;
	readonly #completionKey: string;
	readonly #stored: Collection<RoundView>;
	readonly #uncertified: Collection<RoundView>;
	/** Stored in the index too, so that it is lost whenever the rounds are. */
	readonly #completion: Collection<z.infer<typeof completionSchema>>;
	/** Caches {@link roundsOver} by job, because job lists call it repeatedly. */
	readonly #over = new Map<string, number>();

	constructor(store: HistoryStore, of: JobsOf) {
		this.#completionKey = COMPLETION[of];
		this.#store = store;
		this.#stored = store.collection(JOB_ROUNDS);
		this.#uncertified = store.collection(UNCERTIFIED_ROUNDS);
		this.#completion = store.collection(ROUNDS_COMPLETION);
	}

	/** Returns a job's rounds in order. */
	async of(jobId: string): Promise<RoundView[]> {
		let rounds = 0;
		for await (const _ of this.#stored.keys(roundKey(jobId))) rounds += 1;
		const views: RoundView[] = [];
		for await (const [, view] of this.#stored.entries(roundKey(jobId))) views.push(view);
		// Some rounds were damaged. The next startup rebuilds them from the journal.
		if (views.length < rounds) await this.#completion.delete(this.#completionKey);
		return views;
	}

	at(jobId: string, round: number): Promise<RoundView | undefined> {
		return this.#stored.get(roundKey(jobId, round));
	}

	/** Returns the rounds from `first` on, without reading the earlier ones. */
	async from(jobId: string, first: number): Promise<RoundView[]> {
		if (first === 0) return this.of(jobId);
		const views: RoundView[] = [];
		for (let round = first, over = await this.roundsOver(jobId); round < over; round++) {
			const view = await this.at(jobId, round);
			if (view !== undefined) views.push(view);
		}
		return views;
	}

	/** Returns the number of rounds up to and including the last stored one. */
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
		for await (const key of this.#stored.keys(roundKey(jobId))) last = key;
		return last === undefined ? 0 : Number(last.slice(roundKey(jobId).length)) + 1;
	}

	/** Stores a round, replacing any earlier view of it. */
	async put(jobId: string, view: RoundView): Promise<void> {
		await this.#stored.put(roundKey(jobId, view.round), view);
		this.#noteOver(jobId, Math.max(view.round + 1, await this.roundsOver(jobId)));
	}

	/** Like {@link put}, for a round that the protocol's records do not describe. It survives the loss of the index. */
	async putUncertified(jobId: string, view: RoundView): Promise<void> {
		await this.#uncertified.put(roundKey(jobId, view.round), view);
		await this.put(jobId, view);
	}

	/** Whether the history covers the whole journal. If so, {@link complete} needs only the newest records. */
	async isComplete(): Promise<boolean> {
		return (await this.#completion.get(this.#completionKey))?.isComplete === true;
	}

	/** Records that every round in the journal was passed to {@link complete}. */
	async noteComplete(): Promise<void> {
		await this.#completion.put(this.#completionKey, { isComplete: true });
	}

	/**
	 * Adds any missing rounds.
	 * @param rounds the rounds that the journal proves certified, in order
	 */
	async complete(jobId: string, rounds: readonly ProvenRound[]): Promise<void> {
		for await (const [key, view] of this.#uncertified.entries(roundKey(jobId)))
			if ((await this.#stored.get(key)) === undefined) await this.put(jobId, view);

		const missing: ProvenRound[] = [];
		for (const proven of rounds)
			if ((await this.#stored.get(roundKey(jobId, proven.round))) === undefined) missing.push(proven);
		if (missing.length === 0) return;
		const job = await this.#store.jobs.get(jobId);
		const executions = (await Array.fromAsync(this.#store.mechanismExecutions.entries(`${jobId}/`)))
			.map(([, execution]) => execution)
			.filter(({ budgetId }) => budgetId.endsWith(`/${jobId}`));
		for (const content of missing)
			await this.put(jobId, roundFromJournal(content, executions, job?.startedAt ?? job?.createdAt));
	}
}

/**
 * Rebuilds a round's view from the journal, which has no byte counts and only the times of local mechanism
 * executions. A round without this node's input gets the finish time of the round before it.
 */
function roundFromJournal(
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
