/**
 * Remembers what each job's trainer says that its score measures. With noise, the released sums cannot show whether a score
 * near zero was measured at all.
 */
import { readScoreKind, type ScoreKind } from "../../src/techniques/training/evaluation/scoreKind.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";

/** A job's last rounds are recorded after it has ended, so only the oldest jobs are dropped. */
const MAX_JOBS = 1000;

export class StatedScores {
	readonly #kinds = new Map<string, ScoreKind>();

	note(jobId: string, answer: TrainerMessage["facts"]): void {
		const kind = readScoreKind(answer);
		if (kind === undefined) return;
		this.#kinds.set(jobId, kind);
		if (this.#kinds.size > MAX_JOBS) this.#kinds.delete(this.#kinds.keys().next().value!);
	}

	/** Returns undefined if the trainer has not evaluated since the node started, or does not say. */
	get(jobId: string): ScoreKind | undefined {
		return this.#kinds.get(jobId);
	}
}
