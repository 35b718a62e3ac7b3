/**
 * Remembers what each job's trainer says that its score measures. With noise, the released sums cannot show whether a score
 * near zero was measured at all.
 */

import { BoundedMap } from "../../crypto/boundedMap.ts";
import { readScoreKind, type ScoreKind } from "../../src/techniques/training/evaluation/scoreKind.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";

/** A job's last rounds are recorded after it has ended, so only the oldest jobs are dropped. */
const MAX_JOBS = 1000;

export class StatedScores {
	readonly #kinds = new BoundedMap<string, ScoreKind>(MAX_JOBS);

	note(jobId: string, answer: TrainerMessage["facts"]): void {
		const kind = readScoreKind(answer);
		if (kind === undefined) return;
		this.#kinds.set(jobId, kind);
	}

	/** Returns undefined if the trainer has not evaluated since the node started, or does not say. */
	get(jobId: string): ScoreKind | undefined {
		return this.#kinds.get(jobId);
	}
}
