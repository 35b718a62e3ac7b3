/**
 * Logistic regression under MPC by Newton's method (iteratively reweighted least squares), starting from
 * zeros.
 *
 * Masks are sized for bounded coefficients and scores, and separable records drive both past any bound. A
 * step is therefore taken only if it stays within the bounds. Otherwise the model is unchanged, and the fit
 * has not converged.
 */
import { type Bits, isAtLeast, isEqual, isLess } from "../../arithmetic/comparison.ts";
import { LinearSystem, MATRIX_BITS } from "../../arithmetic/linearSystem.ts";
import { diagonalMatrix, indices, sumsOfSquares, transposed } from "../../arithmetic/matrices.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { PROBABILITY_BITS, preciseSigmoid, sigmoidRange } from "../../arithmetic/preciseSigmoid.ts";
import { type Design, MAX_FACTOR, standardized } from "./logisticDesign.ts";
import type { LabeledRows } from "./logisticRows.ts";

/** The fractional bits of the fitted coefficients. */
export const COEFFICIENT_BITS = 16;
const SCORE_BITS = 16;
const WEIGHTED_BITS = 34;
/** Bound on a coefficient of the standardized columns, roughly in log-odds per standard deviation. */
const MAX_COEFFICIENT = 256;
/** All scores may be about this large, and individual ones larger. */
const MAX_TYPICAL_SCORE = 24;
/** A fit has converged if its last step moved no score by more than this. The error left is about its square. */
const MAX_LAST_CHANGE = 1 / 16;
/** Keeps weights positive despite rounding, even among 16 parties. */
const MIN_WEIGHT = 2 ** -19;

export interface NewtonFit {
	/** The coefficients of the features scaled to [-1, 1], followed by the intercept. */
	readonly coefficients: Numbers;
	readonly isConverged: Bits;
	/** A coefficient's variance is its spread times the square of its factor. */
	readonly spreads: Numbers;
	readonly factors: Numbers;
}

/** Returns the maximum score that a fitted model can give a row of features in [-1, 1]. */
export function maxFittedScore(width: number): number {
	return 2.5 * width * MAX_COEFFICIENT * MAX_FACTOR;
}

/**
 * Minimizes the mean loss of the records plus l2 / 2 times the squared length of the coefficients.
 * Rounds: about 125 a step. Openings: about 45 + width for each row and step.
 */
export function newtonFit(rows: LabeledRows, l2: number, steps: number): NewtonFit {
	const design = standardized(rows, l2);
	const newton = new NewtonSteps(design, rows.targets);
	let state = newton.first();
	let step = newton.next(state, true);
	for (let taken = 1; taken < steps; taken++) {
		state = step;
		step = newton.next(state, false);
	}
	const change = step.scores.minus(state.scores);
	return {
		coefficients: unstandardized(step.model, design),
		isConverged: areWithin(change, MAX_LAST_CHANGE, 2 * newton.longestScores).times(step.wasTaken),
		spreads: step.system.inverseDiagonal,
		factors: design.factors,
	};
}

interface State {
	/** The coefficients of the standardized columns, over 2^rootBits. */
	readonly model: Numbers;
	readonly scores: Numbers;
}

class NewtonSteps {
	/** An upper bound on the Euclidean norm of the score vector. */
	readonly longestScores: number;
	readonly #design: Design;
	readonly #byRows: Numbers;
	readonly #targets: Bits;
	readonly #width: number;
	readonly #modelBits: number;
	readonly #scoreRange: number;
	/** For each element of the design, its row. */
	readonly #rowOf: readonly number[];

	constructor(design: Design, targets: Bits) {
		const { byColumns, rootBits } = design;
		const rows = targets.length;
		this.#design = design;
		this.#byRows = transposed(byColumns, rows);
		this.#targets = targets;
		this.#width = byColumns.length / rows;
		const longestModel = this.#width * MAX_COEFFICIENT;
		this.longestScores = 1.01 * longestModel * 2 ** rootBits;
		this.#modelBits = Math.min(24, 62 - byColumns.fraction - Math.ceil(Math.log2(longestModel)));
		this.#scoreRange = sigmoidRange(MAX_TYPICAL_SCORE * rows ** 0.25);
		this.#rowOf = indices(byColumns.length).map((index) => index % rows);
	}

	first(): State {
		const zeros = (length: number, bits: number) =>
			Numbers.constant(this.#targets.circuit, [0], bits).repeated(length);
		return { model: zeros(this.#width, this.#modelBits), scores: zeros(this.#targets.length, SCORE_BITS) };
	}

	/** @param isFirst whether this is the first step, in which all probabilities are 1/2 */
	next(
		{ model, scores }: State,
		isFirst: boolean,
	): State & { readonly wasTaken: Bits; readonly system: LinearSystem } {
		const { byColumns, rootBits } = this.#design;
		const probabilities = isFirst
			? scores.withFraction(PROBABILITY_BITS).plus(0.5)
			: preciseSigmoid(scores, this.#scoreRange);
		const system = this.#curvature(probabilities);
		const proposed = system.solve(this.#descent(model, probabilities), this.#modelBits);
		const isModerate = areModerate(model.plus(proposed));
		const change = proposed.times(isModerate).within(-2 * MAX_COEFFICIENT, 2 * MAX_COEFFICIENT);
		const moved = boundedModel(model.plus(change))
			.asFraction(this.#modelBits - rootBits)
			.matrixTimes(
				byColumns,
				{ rows: 1, inner: this.#width, columns: scores.length },
				SCORE_BITS,
				this.longestScores,
			);
		const fits = areWithin(moved, this.#scoreRange, this.longestScores);
		const largest = 1.01 * this.#scoreRange;
		return {
			model: boundedModel(model.plus(change.times(fits))),
			scores: scores.plus(moved.minus(scores).times(fits)).within(-largest, largest),
			wasTaken: isModerate.times(fits),
			system,
		};
	}

	/** The Hessian. No column is longer than 1 and no weight above 1/4, so no entry exceeds 1/4. */
	#curvature(probabilities: Numbers): LinearSystem {
		const { byColumns, penalty } = this.#design;
		const width = this.#width;
		const weights = probabilities
			.times(probabilities.negated().plus(1), PROBABILITY_BITS, 0.26)
			.plus(MIN_WEIGHT);
		const hessian = byColumns
			.times(weights.at(this.#rowOf), WEIGHTED_BITS, 0.26)
			.matrixTimes(this.#byRows, { rows: width, inner: weights.length, columns: width }, MATRIX_BITS, 0.26);
		return new LinearSystem(hessian.plus(diagonalMatrix(penalty)), width, 0.26 * width);
	}

	/** The negative gradient, over 2^rootBits. */
	#descent(model: Numbers, probabilities: Numbers): Numbers {
		const { byColumns, penalty, rootBits } = this.#design;
		const errors = this.#targets.minus(probabilities);
		const shape = { rows: this.#width, inner: errors.length, columns: 1 };
		const exactBits = byColumns.fraction + errors.fraction;
		return byColumns
			.matrixTimes(errors, shape, exactBits, 1.1 * 2 ** rootBits)
			.asFraction(exactBits + rootBits)
			.minus(penalty.times(model, penalty.fraction + model.fraction));
	}
}

function boundedModel(model: Numbers): Numbers {
	return model.within(-MAX_COEFFICIENT, MAX_COEFFICIENT);
}

/** Whether all coefficients are within their bound, with a margin for rounding. */
function areModerate(model: Numbers): Bits {
	const limit = BigInt(MAX_COEFFICIENT - 2);
	// A number between the two thresholds passes exactly one.
	const passed = isAtLeast(model.shortened(0), [-limit, limit]).sum(2);
	return isEqual(isEqual(passed, 1).sum(), model.length);
}

/**
 * Whether the sum of fourth powers is below bound^4, which bounds every element. This needs two comparisons
 * in total, whereas finding the largest element would need one per element. The first comparison ensures that
 * the squares fit.
 * @param longest an upper bound on the Euclidean norm
 */
function areWithin(x: Numbers, bound: number, longest: number): Bits {
	const isBelow = (sum: Numbers, limit: number) =>
		isLess(sum.shortened(10 - Math.ceil(Math.log2(limit))), limit);
	// This follows from the bound on fourth powers, by Cauchy-Schwarz.
	const limit = bound ** 2 * Math.sqrt(x.length);
	const isShort = isBelow(sumsOfSquares(x, 1, longest ** 2), limit);
	const short = x.times(isShort);
	const squareBits = Math.min(2 * x.fraction, 40 - Math.ceil(Math.log2(limit)));
	const squares = short.times(short, squareBits, 1.01 * limit);
	return isShort.times(isBelow(sumsOfSquares(squares, 1, 1.1 * limit ** 2), bound ** 4));
}

/** The same model in terms of the features in [-1, 1]. */
function unstandardized(model: Numbers, { means, factors, rootBits }: Design): Numbers {
	const width = model.length;
	const uncentered = model
		.asFraction(model.fraction - rootBits)
		.times(factors, model.fraction - rootBits + factors.fraction)
		.shortened(COEFFICIENT_BITS);
	const shift = uncentered.matrixTimes(
		means,
		{ rows: 1, inner: width, columns: 1 },
		COEFFICIENT_BITS + means.fraction,
	);
	const intercept = uncentered
		.slice(width - 1)
		.minus(shift)
		.shortened(COEFFICIENT_BITS);
	return Numbers.join([uncentered.slice(0, width - 1), intercept]);
}
