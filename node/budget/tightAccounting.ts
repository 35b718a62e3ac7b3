/** The tight accountant, away from the event loop: a composition may take it tens of milliseconds. */
import type { PrivacyEvent } from "../../src/privacy/accounting/events.ts";
import type { Stated, TightQuestion } from "../../src/privacy/budget/statement.ts";
import { createWorkerPool, type WorkerPool } from "../workers/workerPool.ts";
import { NODE } from "./budgets.ts";

/** Longest that a question waits for the threads that train. */
const PATIENCE_MS = 1000;
/** A question about no more kinds of steps than one job has holds them up no longer than the job's own. */
const FEW_MECHANISMS = 4;

export interface TrainingThreads {
	runningJobs(): number;
	answer(question: TightQuestion, jobId: string): Promise<Stated>;
}

/**
 * A release that has to be charged must not wait for another job's training, so the accountant has a thread of its
 * own. That takes 20 MB: while at most one job runs, its questions and the node's short ones go to the threads that
 * train, for as long as those answer in time.
 */
export class TightAccountant {
	readonly #training: TrainingThreads;
	readonly #own: WorkerPool<TightQuestion, Stated>;
	#hasThread = false;

	constructor(training: TrainingThreads) {
		this.#training = training;
		this.#own = createWorkerPool({
			script: new URL("./tightAccountingWorker.ts", import.meta.url),
			threads: 1,
			mayEndIdle: () => {
				// Jobs want what it keeps of earlier compositions.
				this.#hasThread = training.runningJobs() > 0;
				return !this.#hasThread;
			},
		});
	}

	/**
	 * @param asking a job, or this node, whose questions span whole accounts and may take long
	 * @throws AlthingError `workers.*`, and the accountant's own
	 */
	async answer(question: TightQuestion, asking: string): Promise<Stated> {
		const isShort = asking !== NODE || mechanismsIn(question.event) <= FEW_MECHANISMS;
		if (!this.#hasThread && isShort && this.#training.runningJobs() <= 1) {
			const answer = await inTime(this.#training.answer(question, asking));
			if (answer !== undefined) return answer;
		}
		this.#hasThread = true;
		return this.#own.run(question, { group: asking });
	}

	stop(): Promise<void> {
		return this.#own.stop();
	}
}

function mechanismsIn(event: PrivacyEvent): number {
	if (event.kind === "composed") return event.events.reduce((sum, part) => sum + mechanismsIn(part), 0);
	return "event" in event ? mechanismsIn(event.event) : 1;
}

/** Undefined for an answer that is late or fails. */
function inTime(answer: Promise<Stated>): Promise<Stated | undefined> {
	const late = Promise.withResolvers<undefined>();
	const timer = setTimeout(late.resolve, PATIENCE_MS, undefined);
	return Promise.race([answer.catch(() => undefined), late.promise]).finally(() => clearTimeout(timer));
}
