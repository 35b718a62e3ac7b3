/** Computes the model's outputs and residuals for a row, and what its gradient is made of. */
import type { Row } from "#src/jobs/kernel/statistic.ts";
import { sumOfSquares } from "#src/statistics/sumOf.ts";
import { softmaxInPlace } from "../automatic/calibration.ts";
import { type AdditiveState, coordinateCount, NO_VALUES } from "./additiveState.ts";
import { createLocator, type Locator } from "./cells/locator.ts";
import { createIntervalScorer } from "./hazards.ts";
import { createPairWriter, factorWeights, listFactors } from "./pairs.ts";
import { createBasis } from "./rows/basis.ts";
import { createTermMapper, type TermMap } from "./rows/termMaps.ts";
import type { Terms } from "./terms.ts";
import { termWeights } from "./whitening.ts";

/** The vectors that hold the last row's values. */
export interface Scorer {
	/** The inputs of the gradient that was asked for, and at index 0 their squared norm. */
	readonly inputs: Float64Array;
	readonly squares: Float64Array;
	/** The logits, the standardized prediction, or the log hazard ratio. */
	readonly scores: Float64Array;
	/** The gradient of the loss with respect to the scores. */
	readonly residuals: Float64Array;
	/** For survival, the curvature of the loss in each interval. Otherwise it is empty. */
	readonly curvatures: Float64Array;
	/** The row's cells in the groups of the model. */
	readonly locator: Locator;
	/** Overwrites all vectors with a row's values. */
	score(row: Row): void;
}

/**
 * The scores come straight from the terms, so only a gradient in the coordinates pays for whitening a row.
 * @param weights coordinates × outputs
 * @param gradient whether `inputs` holds the row's coordinates, or its candidate interactions. By default it is empty.
 */
export function scorerOf(
	terms: Terms,
	state: AdditiveState,
	weights: Float64Array,
	gradient?: "coordinates" | "candidates",
): Scorer {
	const { outputs, count } = terms;
	const { pairs, bias } = state;
	const candidates = gradient === "candidates" ? state.candidates : [];
	const factors = listFactors([...pairs, ...candidates]);
	const maps = [mapToScores(terms, state, weights, factors)];
	if (gradient === "coordinates") maps.push(mapToCoordinates(terms, state));
	const mapper = createTermMapper(createBasis(terms, state), state.means, maps);
	const [linear, coordinates] = mapper.images as [Float64Array, Float64Array?];

	const [scores, ofFactors] = [linear.subarray(0, outputs), linear.subarray(outputs)];
	const ofPairs = coordinates?.subarray(count, count + pairs.length) ?? new Float64Array(pairs.length);
	const inputs = coordinates ?? new Float64Array(candidates.length);
	const [writePairs, writeCandidates] = [
		createPairWriter(pairs, factors),
		createPairWriter(candidates, factors),
	];
	const intercepts = weights.slice(-outputs).map((weight) => bias * weight);

	const groups = state.cells?.kept ?? [];
	const locator = createLocator(terms, groups);
	const { cells, parts, locate } = locator;
	const cellWeights = new Float64Array(groups.flatMap((group) => Array.from(group.weights)));
	const { residuals, curvatures, writeResiduals } = createResiduals(terms, state);
	const squares = new Float64Array(1);

	const score = (row: Row): void => {
		mapper.map(row);
		locate(row);
		writePairs(ofFactors, ofPairs);
		for (let k = 0; k < outputs; k++) {
			let sum = scores[k]! + intercepts[k]!;
			for (let i = 0; i < ofPairs.length; i++) sum += ofPairs[i]! * weights[(count + i) * outputs + k]!;
			for (let i = 0; i < cells.length; i++) sum += parts[i]! * cellWeights[cells[i]! * outputs + k]!;
			scores[k] = sum;
		}
		writeResiduals(scores, row);

		if (coordinates !== undefined) {
			coordinates[coordinates.length - 1] = bias;
			squares[0] = mapper.squares[1]! + sumOfSquares(ofPairs) + bias * bias;
		} else if (candidates.length > 0) {
			writeCandidates(ofFactors, inputs);
			squares[0] = sumOfSquares(inputs);
		}
	};
	return { inputs, squares, scores, residuals, curvatures, locator, score };
}

/** Maps the terms to their part of each score, followed by the factors of interactions. */
function mapToScores(
	terms: Terms,
	state: AdditiveState,
	weights: Float64Array,
	factors: readonly number[],
): TermMap {
	const { outputs, count } = terms;
	const length = outputs + factors.length;
	const ofScores = termWeights(terms, state.whitening, weights);
	const ofFactors = factors.map((factor) => factorWeights(terms, state.factors, factor));
	const matrix = new Float64Array(count * length);
	const ofTerms = Array.from({ length: count }, (_, term) => {
		const values = matrix.subarray(term * length, (term + 1) * length);
		for (let k = 0; k < outputs; k++) values[k] = ofScores[term * outputs + k]!;
		for (let i = 0; i < factors.length; i++) values[outputs + i] = ofFactors[i]![term]!;
		return { first: 0, values };
	});
	return { length, ofTerms };
}

/** Whitens the terms, and leaves the places of the interactions and the bias at 0. */
function mapToCoordinates(terms: Terms, { whitening }: AdditiveState): TermMap {
	const ofTerms = terms.blocks.flatMap(({ first, size, matrixAt }) =>
		Array.from({ length: size }, (_, i) => ({
			first: first + i,
			values: whitening.subarray(matrixAt + i * size + i, matrixAt + (i + 1) * size),
		})),
	);
	return { length: coordinateCount(terms), ofTerms };
}

function createResiduals({ outputs, label }: Terms, state: AdditiveState) {
	const residuals = new Float64Array(outputs);
	const intervals = state.survival && createIntervalScorer(state.survival);
	const { center, scale } = state.label;
	const writeResiduals = (scores: Float64Array, row: Row): void => {
		if (intervals !== undefined) residuals[0] = intervals.score(scores[0]!, row.label);
		else if (label !== undefined) residuals[0] = scores[0]! - (row.label - center) / scale;
		else {
			for (let k = 0; k < outputs; k++) residuals[k] = scores[k]!;
			softmaxInPlace(residuals);
			residuals[row.label]! -= 1;
		}
	};
	return { residuals, curvatures: intervals?.curvatures ?? NO_VALUES, writeResiduals };
}

export function normOf(vector: Float64Array): number {
	return Math.sqrt(sumOfSquares(vector));
}
