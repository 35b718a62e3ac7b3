/**
 * Adds losses and scores without rounding error. The error of a plain sum grows with the records and depends on their
 * order, so it could move neighboring totals further apart than their sensitivity allows.
 */
import { addTerm, emptyLayers, roundedSums } from "../../statistics/exactSummation.ts";
import type { Evaluation } from "./contract.ts";

export class EvaluationTotal {
	readonly #sums = emptyLayers(2);
	#examples = 0;

	add({ lossSum, correct, examples }: Evaluation): void {
		addTerm(this.#sums, 0, lossSum);
		addTerm(this.#sums, 1, correct);
		this.#examples += examples;
	}

	/** Returns the doubles nearest to the sums. */
	rounded(): Evaluation {
		const [lossSum = 0, correct = 0] = roundedSums(this.#sums);
		return { lossSum, correct, examples: this.#examples };
	}
}
