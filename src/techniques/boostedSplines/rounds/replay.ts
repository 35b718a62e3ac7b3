/** Rebuilds a measurement from its totals so far. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { float64FromBytes } from "#src/learning/littleEndian.ts";
import type { Measuring, OwnSum } from "../validation/measuring.ts";
import type { Tally } from "./jobState.ts";
import { MAX_WIDENINGS, widenSum } from "./ringSums.ts";

interface Position<Result> {
	readonly steps: Measuring<Result>;
	readonly step: IteratorResult<OwnSum, Result>;
	readonly taken: readonly Uint8Array[];
}

/** Continues from the last call's totals if the new ones begin with them. The result is the same as from the start. */
export class Replay<Result> {
	readonly #start: () => Measuring<Result>;
	#position: Position<Result> | undefined;

	constructor(start: () => Measuring<Result>) {
		this.#start = start;
	}

	/**
	 * Returns the next sum, or the result.
	 * @param overflowed the result if the next sum has exceeded its widest range. The training does not fail for that.
	 */
	follow({ totals, widenings }: Tally, overflowed: Result): { sum?: OwnSum; result?: Result } {
		if (widenings > MAX_WIDENINGS) return { result: overflowed };

		let { steps, step, taken } = this.#takePosition(totals);
		for (const next of totals.slice(taken.length)) step = steps.next(float64FromBytes(next));
		this.#position = { steps, step, taken: totals };
		return step.done ? { result: step.value } : { sum: widenSum(step.value, widenings) };
	}

	/** Forgets the position, because a generator that throws cannot continue. */
	#takePosition(totals: readonly Uint8Array[]): Position<Result> {
		const kept = this.#position;
		this.#position = undefined;
		if (kept?.taken.every((one, i) => i < totals.length && equalBytes(one, totals[i]!))) return kept;

		const steps = this.#start();
		return { steps, step: steps.next(), taken: [] };
	}
}
