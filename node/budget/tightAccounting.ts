/** Runs the tight accountant off the event loop, because a composition can take tens of milliseconds. */
import type { PrivacyEvent } from "../../src/privacy/accounting/events.ts";
import type { Stated, TightQuery } from "../../src/privacy/budget/statement.ts";
import { createWorkerPool, type WorkerPool } from "../workers/workerPool.ts";
import { NODE } from "./budgets.ts";

/** The maximum time that a query waits for the training threads. */
const PATIENCE_MS = 1000;
/** A query with at most this many mechanisms delays training no more than a job's own query does. */
const FEW_MECHANISMS = 4;

export interface TrainingThreads {
	runningJobs(): number;
	answer(query: TightQuery, jobId: string): Promise<Stated>;
}

/**
 * Schedules tight accountant queries. A charge must not wait for another job's training, so the accountant
 * can start its own thread. To save that thread's 20 MB, job queries and short node queries use the training
 * threads while at most one job runs and they respond in time.
 */
export class TightAccountant {
	readonly #training: TrainingThreads;
	readonly #own: WorkerPool<TightQuery, Stated>;
	#hasThread = false;

	constructor(training: TrainingThreads) {
		this.#training = training;
		this.#own = createWorkerPool({
			script: new URL("./tightAccountingWorker.ts", import.meta.url),
			threads: 1,
			mayEndIdle: () => {
				// Keep the thread while jobs run, because they reuse its cached compositions.
				this.#hasThread = training.runningJobs() > 0;
				return !this.#hasThread;
			},
		});
	}

	/**
	 * @param asking a job ID, or this node, whose queries cover whole accounts and may be slow
	 * @throws AlthingError `workers.*`, and the accountant's errors
	 */
	async answer(query: TightQuery, asking: string): Promise<Stated> {
		const isShort = asking !== NODE || mechanismsIn(query.event) <= FEW_MECHANISMS;
		if (!this.#hasThread && isShort && this.#training.runningJobs() <= 1) {
			const answer = await inTime(this.#training.answer(query, asking));
			if (answer !== undefined) return answer;
		}
		this.#hasThread = true;
		return this.#own.run(query, { group: asking });
	}

	stop(): Promise<void> {
		return this.#own.stop();
	}
}

function mechanismsIn(event: PrivacyEvent): number {
	if (event.kind === "composed") return event.events.reduce((sum, part) => sum + mechanismsIn(part), 0);
	return "event" in event ? mechanismsIn(event.event) : 1;
}

/** Resolves to undefined if the answer is late or fails. */
function inTime(answer: Promise<Stated>): Promise<Stated | undefined> {
	const late = Promise.withResolvers<undefined>();
	const timer = setTimeout(late.resolve, PATIENCE_MS, undefined);
	return Promise.race([answer.catch(() => undefined), late.promise]).finally(() => clearTimeout(timer));
}
