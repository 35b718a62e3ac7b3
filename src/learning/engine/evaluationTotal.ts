/**
 * Adds losses and scores without rounding error. The error of a plain sum grows with the records and depends on their
 * order, so it could move neighboring totals further apart than their sensitivity allows.
 */
import { addTerm, emptyLayers, roundedSums } from "../../statistics/exactSummation.ts";
import type { Evaluation } from "./contract.ts";

export class EvaluationTotal {
	readonly #sums = emptyLayers(4);
	#examples = 0;
	#hasSquares = false;

	add({ lossSum, correct, examples, squares }: Evaluation): void {
		addTerm(this.#sums, 0, lossSum);
		addTerm(this.#sums, 1, correct);
		this.#examples += examples;
		if (squares !== undefined) this.addSquares(squares.loss, squares.score);
	}

	addSquares(squaredLoss: number, squaredScore: number): void {
		addTerm(this.#sums, 2, squaredLoss);
		addTerm(this.#sums, 3, squaredScore);
		this.#hasSquares = true;
	}

	/** Returns the doubles nearest to the sums. */
	rounded(): Evaluation {
		const [lossSum = 0, correct = 0, loss = 0, score = 0] = roundedSums(this.#sums);
		return {
			lossSum,
			correct,
			examples: this.#examples,
			...(this.#hasSquares && { squares: { loss, score } }),
		};
	}
}
