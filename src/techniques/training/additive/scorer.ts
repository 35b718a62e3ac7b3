/** Computes a row's coordinates, and the model's outputs and residuals for it. */
import type { Row } from "../../../jobs/kernel/statistic.ts";
import { softmaxInPlace } from "../automatic/calibration.ts";
import { type AdditiveState, coordinateCount, NO_VALUES } from "./additiveState.ts";
import { cellAdder } from "./cells/groups.ts";
import { createIntervalScorer } from "./hazards.ts";
import { pairWriter } from "./pairs.ts";
import { shapesOf, type Terms, writeTerms } from "./terms.ts";
import { whitener } from "./whitening.ts";

/** The vectors that hold the last row's values. */
export interface Scorer {
	/** The uncentered terms. */
	readonly values: Float64Array;
	readonly coordinates: Float64Array;
	/** The logits, the standardized prediction, or the log hazard ratio. */
	readonly scores: Float64Array;
	/** The gradient of the loss with respect to the scores. */
	readonly residuals: Float64Array;
	/** For survival, the curvature of the loss in each interval. Otherwise it is empty. */
	readonly curvatures: Float64Array;
	/** Overwrites all vectors with a row's values. */
	score(row: Row): void;
}

/** @param weights coordinates × outputs */
export function scorerOf(terms: Terms, state: AdditiveState, weights: Float64Array): Scorer {
	const { outputs, count, label } = terms;
	const shapes = shapesOf(terms, state.quantiles);
	const [whiten, writePairs] = [whitener(terms, state), pairWriter(terms, state, state.pairs)];
	const [values, coordinates] = [new Float64Array(count), new Float64Array(coordinateCount(terms))];
	const [scores, residuals] = [new Float64Array(outputs), new Float64Array(outputs)];
	const addCells = cellAdder(terms, state.cells?.kept ?? []);
	const intervals = state.survival && createIntervalScorer(state.survival);
	coordinates[coordinates.length - 1] = state.bias;

	const score = (row: Row): void => {
		writeTerms(terms, shapes, state.means, row, values);
		whiten(values, coordinates);
		writePairs(values, coordinates, count);

		for (let k = 0; k < outputs; k++) {
			let sum = 0;
			for (let i = 0; i < coordinates.length; i++) sum += coordinates[i]! * weights[i * outputs + k]!;
			scores[k] = sum;
		}
		addCells(row, scores);

		residuals.set(scores);
		if (intervals !== undefined) residuals[0] = intervals.score(scores[0]!, row.label);
		else if (label !== undefined) residuals[0]! -= (row.label - state.label.center) / state.label.scale;
		else {
			softmaxInPlace(residuals);
			residuals[row.label]! -= 1;
		}
	};
	return { values, coordinates, scores, residuals, curvatures: intervals?.curvatures ?? NO_VALUES, score };
}

/**
 * Writes the outer product of `inputs` and `residuals`, clipped to `bound` and rescaled to a norm of at most `share`.
 * @returns whether it was clipped
 */
export function writeGradient(
	inputs: Float64Array,
	residuals: Float64Array,
	bound: number,
	share: number,
	into: Float64Array,
): boolean {
	const norm = normOf(inputs) * normOf(residuals);
	const factor = share / Math.max(bound, norm);
	for (let k = 0; k < residuals.length; k++) {
		const residual = factor * residuals[k]!;
		for (let i = 0; i < inputs.length; i++) into[i * residuals.length + k] = residual * inputs[i]!;
	}
	return norm > bound;
}

export function normOf(vector: Float64Array): number {
	let squares = 0;
	for (let i = 0; i < vector.length; i++) squares += vector[i]! * vector[i]!;
	return Math.sqrt(squares);
}
