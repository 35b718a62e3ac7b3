/**
 * Local residual draws (Schenker and Taylor, 1996; Morris, White and Royston, 2014). A gap gets its own prediction plus
 * the residual of a record with a similar one, which keeps skewness and unequal variances. Copying that record's value
 * instead would pull every prediction toward the donors', and columns that predict each other multiply this error.
 */
import { countWhile } from "#src/statistics/countWhile.ts";
import type { Draws } from "./draws.ts";

const NEIGHBORS = 10;

export class Donors {
	/** The rows that have a value, in ascending order of their predictions. */
	readonly #rows: Uint32Array;
	readonly #predictions: Float64Array;

	/**
	 * @param rows at least ten
	 * @param predictions one for each row of the table, of which only `rows` are read
	 */
	constructor(rows: Uint32Array, predictions: Float64Array) {
		this.#rows = rows.toSorted((a, b) => predictions[a]! - predictions[b]!);
		this.#predictions = new Float64Array(rows.length).map((_, at) => predictions[this.#rows[at]!]!);
	}

	/** Returns the row of one of the donors around this prediction. Donors with equal predictions are equally likely. */
	draw(prediction: number, draws: Draws): number {
		const predictions = this.#predictions;
		// The nearest donors are adjacent. Their run moves up while its first is farther off than the next one beyond it.
		const start = countWhile(
			predictions.length - NEIGHBORS,
			(at) => prediction - predictions[at]! > predictions[at + NEIGHBORS]! - prediction,
		);

		const at = start + draws.index(NEIGHBORS);
		const chosen = predictions[at]!;
		if (predictions[at - 1] !== chosen && predictions[at + 1] !== chosen) return this.#rows[at]!;
		const first = countWhile(predictions.length, (other) => predictions[other]! < chosen);
		const end = countWhile(predictions.length, (other) => predictions[other]! <= chosen);
		return this.#rows[first + draws.index(end - first)]!;
	}
}
