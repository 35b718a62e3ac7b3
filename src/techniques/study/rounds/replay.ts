/** Rebuilds a study's run from its global state, and derives the next state. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { AppliedSum } from "#src/jobs/sumRounds.ts";
import type { Study } from "../job/analyses.ts";
import { type Encoding, StudyRun } from "./studyRun.ts";
import {
	bytesOfWords,
	finalState,
	type RunningState,
	runningState,
	WORD_BYTES,
	wordsOfBytes,
} from "./studyState.ts";

/** Keeps the last run, so that a round costs one step. Its results depend on the given state alone. */
export class Replay {
	readonly #study: Study;
	readonly #encoding: Encoding;
	#run: StudyRun;
	/** The totals that the run has taken. */
	#taken: Uint8Array[] = [];

	constructor(study: Study, encoding: Encoding) {
		this.#study = study;
		this.#encoding = encoding;
		this.#run = new StudyRun(study, encoding);
	}

	/**
	 * Returns the run at a state. It is valid until the next call.
	 * @throws AlthingError `study.disagreement` if this node would compute other sums than the state names
	 */
	at({ totals, pending }: RunningState): StudyRun {
		const isPrefix = this.#taken.every((taken, i) => i < totals.length && equalBytes(taken, totals[i]!));
		if (!isPrefix) {
			this.#run = new StudyRun(this.#study, this.#encoding);
			this.#taken = [];
		}
		for (const next of totals.slice(this.#taken.length)) this.#take(next);
		if (JSON.stringify(this.#run.pending) !== JSON.stringify(pending)) throw disagreement();
		return this.#run;
	}

	/** Returns the state after a round's sum. @throws AlthingError as {@link at} */
	after(state: RunningState, sum: Uint32Array): AppliedSum {
		const run = this.at(state);
		this.#take(bytesOfWords(sum.subarray(0, run.usedWords)));
		const { answer, pending } = run;
		if (answer !== undefined) return { state: finalState(answer), metrics: {}, finished: true };
		return { state: runningState({ totals: this.#taken, pending }), metrics: {} };
	}

	#take(totals: Uint8Array): void {
		if (totals.length !== this.#run.usedWords * WORD_BYTES) throw disagreement();
		this.#run.advance(wordsOfBytes(totals));
		// A copy, because a view would keep the whole state alive.
		this.#taken.push(new Uint8Array(totals));
	}
}

export function disagreement(): AlthingError {
	return new AlthingError(
		"study.disagreement",
		"This node derives different sums from the study's state than the other participants do, so it does not contribute. Run the same version of Althing at every participant.",
	);
}
