/** The thread of all local trials. It outlives them, because it keeps the records and what earlier studies computed. */
import { passEnded } from "#src/data/cancellation.ts";
import { digestOf } from "#src/techniques/study/trial/digest.ts";
import type { TrialOutcome, TrialQuestion } from "#src/techniques/study/trial/question.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { answer } from "./slots.ts";
import type { RegisteredStream, TrialTask } from "./streamTasks.ts";
import { StreamThread } from "./streamThread.ts";

/** Longer than an analyst's pause. The first trial after it evaluates the whole history again. */
const IDLE_MS = 4 * 3_600_000;

export class TrialThread {
	readonly #inTurn = oneAtATime();
	/** The thread has the other studies of its last trial, by their digests. */
	#open: { readonly thread: StreamThread; studies: ReadonlySet<string> } | undefined;
	#idle: NodeJS.Timeout | undefined;

	/** @throws AlthingError `study.trial_unfinished`, `workers.crashed`, `data.*` */
	run(
		confirm: () => Promise<RegisteredStream>,
		question: TrialQuestion,
		signal: AbortSignal,
	): Promise<TrialOutcome> {
		return this.#inTurn(async () => {
			const set = await confirm();
			if (signal.aborted) throw passEnded("the dataset");
			if (this.#open === undefined || this.#open.thread.hasEnded)
				this.#open = { thread: new StreamThread(), studies: new Set() };

			const { thread, studies } = this.#open;
			const task = taskOf(set, question, studies);
			this.#open.studies = new Set(task.studies.keys());

			const interrupt = () => thread.close();
			signal.addEventListener("abort", interrupt);
			try {
				return answer(await thread.run(task), "trial").outcome;
			} finally {
				signal.removeEventListener("abort", interrupt);
				clearTimeout(this.#idle);
				this.#idle = setTimeout(() => this.forget(), IDLE_MS).unref();
				if (signal.aborted) await this.#close();
			}
		});
	}

	/** Ends the thread after the trials that were already asked for, and so drops all that they kept. */
	forget(): Promise<void> {
		return this.#inTurn(() => this.#close());
	}

	async #close(): Promise<void> {
		clearTimeout(this.#idle);
		await this.#open?.thread.close();
		this.#open = undefined;
	}
}

/** Each study has a whole schema, so copying a long history would cost more than its trial. */
function taskOf(set: RegisteredStream, question: TrialQuestion, sent: ReadonlySet<string>): TrialTask {
	const studies: TrialTask["studies"] = new Map();
	const others = question.others.map((other) => {
		if (!("study" in other)) return other;
		const digest = digestOf(other.study);
		studies.set(digest, sent.has(digest) ? undefined : other.study);
		return { ...other, study: digest };
	});
	return { kind: "trial", set, question: { ...question, others }, studies };
}
