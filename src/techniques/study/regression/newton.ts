/**
 * Newton's method over secure sums. Participants report derivatives in the public coordinates z = x × basis, in which
 * the previous sum's information matrix is the identity. Every number then has a known size, whatever the columns' scales.
 */
import {
	dot,
	invertLower,
	moveAlong,
	multiply,
	multiplyVector,
	packedLength,
	sandwich,
	sizeOf,
	transpose,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { LocalValues } from "../contract/scan.ts";
import { createRefusal } from "../findings/shared.ts";
import type { Moments } from "./moments.ts";
import { notConverged, refuseCollinear, separation } from "./noEstimate.ts";
import { preciseSum } from "./preciseSum.ts";

export const MAX_START_SUMS = 5;
const MAX_STEPS = 45;
/** The most sums of derivatives in one call of {@link newton}. */
export const MAX_NEWTON_SUMS = MAX_START_SUMS + MAX_STEPS;
/** Newton's method stops at a step of this many standard errors. */
export const TOLERANCE = 1e-6;
/** How far the likelihood and the information may grow in one step before a sum must be repeated. */
const HEADROOM = 16;
/** The greatest relative error of the information and the sum of squares that needs no second sum. */
const MAX_DRIFT = 1e-8;
const MIN_PIVOT = 1e-8;
/** A level with a smaller share of the records is rare. */
const RARE_SHARE = 1e-5;

export interface Point {
	readonly beta: Float64Array;
	/** Upper triangular, with the shape [terms, terms]. See {@link whiten}. */
	readonly basis: Float64Array;
}

/** A participant's log likelihood, score and packed information matrix, one after the other, for z. */
export type LocalDerivatives = LocalValues;

export interface NewtonProblem {
	/** The prefix of the sums' names. */
	readonly name: string;
	readonly terms: readonly string[];
	/** Those of the terms, before centering. */
	readonly moments?: readonly Moments[];
	readonly organizations: number;
	/** Its basis should roughly whiten the information, as {@link diagonalBasis} does. */
	readonly start: Point;
	/** The information about a shift of the linear predictor at the start, such as the number of events. */
	readonly mass: number;
	/** The expected magnitude of the log likelihood at the start. */
	readonly size: number;
	/** Subtracts penalty[j] × beta[j]² / 2 from the log likelihood, for each term j. */
	readonly penalty?: Float64Array | undefined;
	/** Whether the log likelihood is minus half a sum of squares, so that every full step is safe. */
	readonly isQuadratic?: boolean;
	/** Whether a quadratic problem may be solved from its first sum, if rounding allows it. `mass` then counts records. */
	readonly mayEndAtOnce?: boolean;
	/**
	 * Whether some coefficients give a record no likelihood. The derivatives then leave such records out, and end with
	 * their number. `mass` must count records.
	 */
	readonly hasDomain?: boolean;
	/** Returns the size of a standard error in the whitened coordinates, which is 1 by default. */
	standardError?(logLikelihood: number): number;
	/** Returns the largest share of a step that keeps the coefficients well inside the likelihood's domain. */
	maxShare?(beta: Float64Array, step: Float64Array): number;
	/** It may request sums of its own first, as a generator. */
	derivatives(point: Point): LocalDerivatives | Steps<ExactSum, LocalDerivatives>;
}

/** The inverse of the penalized information matrix is basis × basisᵀ. */
export interface Solution extends Point {
	/** Without the penalty. */
	readonly logLikelihood: number;
	/** An estimate of the numerical error of `beta`, in the whitened coordinates. */
	readonly error: number;
	/** Rao's score statistic for the start, if Newton's method took steps from there. */
	readonly startScore?: number;
}

export interface Evaluation {
	readonly logLikelihood: number;
	/** With the penalty. It is minus infinity outside the domain. */
	readonly objective: number;
	/** Whitens the information at this point. */
	readonly basis: Float64Array;
	readonly step: Float64Array;
	/** The length of the step in standard errors. */
	readonly decrement: number;
	/** A bound on the rounding error of the decrement. */
	readonly rounding: number;
	/** About the greatest relative rounding error of the information, in any direction. */
	readonly drift: number;
	/** Whether the old basis was close enough for the sum to measure the information in every direction. */
	readonly isResolved: boolean;
	/** The expected magnitude of the log likelihood in this sum, and in the next. */
	readonly size: number;
	readonly nextSize: number;
}

/** Returns the words of one sum of derivatives, for `maxLength`. */
export function newtonLength(terms: number): number {
	return 2 * (1 + terms + packedLength(terms));
}

/** Returns the basis that whitens uncorrelated columns with these root mean squares. */
export function diagonalBasis(spreads: ArrayLike<number>, mass: number): Float64Array {
	const basis = new Float64Array(spreads.length ** 2);
	for (let j = 0; j < spreads.length; j++)
		basis[j * spreads.length + j] = 1 / ((spreads[j] || 1) * Math.sqrt(mass));
	return basis;
}

/** Writes row × basis into `z`, for an upper triangular basis. */
export function whiten(row: Float64Array, basis: Float64Array, z: Float64Array): void {
	const size = row.length;
	z.fill(0);
	for (let i = 0; i < size; i++) {
		const value = row[i]!;
		for (let j = i; j < size; j++) z[j]! += value * basis[i * size + j]!;
	}
}

/**
 * Maximizes a concave log likelihood. A step is limited in length, and shortened if the likelihood fell.
 * @throws AlthingError `study.collinear` or `study.separation`, with the names in `facts.terms`, or `study.not_converged`
 */
export function* newton(problem: NewtonProblem): Steps<ExactSum, Solution> {
	let { beta } = problem.start;
	let here = yield* evaluateStart(problem);
	const solved = problem.mayEndAtOnce && solveAtOnce(problem, here);
	if (solved) return solved;

	const startScore = here.decrement * here.decrement;
	let size = problem.size;
	let sums = 0;
	function* evaluateAt(share: number): Steps<ExactSum, Evaluation> {
		if (++sums > MAX_STEPS) throw notConverged();
		const point = { beta: moveAlong(beta, here.step, share), basis: here.basis };
		return yield* evaluate(problem, point, size, `${problem.name} step ${sums}`);
	}
	const startRoot = inverseOf(here.basis);
	const shiftOf = (change: Float64Array) => norm(multiplyVector(startRoot, change)) / Math.sqrt(problem.mass);

	for (let previous = Number.POSITIVE_INFINITY; ;) {
		const isSlow = here.decrement >= 0.3 * previous;
		const error = errorIfConverged(problem, beta, here, isSlow);
		if (error !== undefined)
			return {
				beta: moveAlong(beta, here.step, 1),
				basis: here.basis,
				logLikelihood: here.logLikelihood,
				error,
				startScore,
			};
		// Under separation the likelihood levels off, while the steps stay long and their information vanishes.
		const shift = shiftOf(here.step);
		if (isSlow && here.decrement < 3e-3 && shift * Math.sqrt(problem.mass) > 30 * here.decrement)
			throw separation(problem.terms, here.step, columnNorms(startRoot));

		const radius = 2 + shiftOf(moveAlong(beta, problem.start.beta, -1));
		let share = problem.isQuadratic
			? 1
			: Math.min(1, radius / shift, shareForRareLevels(problem, beta, here.step));
		share = Math.min(share, problem.maxShare?.(beta, here.step) ?? 1);
		size = here.nextSize;
		// Close to the maximum, rounding could pass for a fall.
		const isSafe = problem.isQuadratic || here.decrement < 1e-3;
		const tolerance = Math.min(1e-8 * size, 1 + 1e-10 * size);
		let next = yield* evaluateAt(share);
		while (isOutside(next) || (!isSafe && next.objective < here.objective - tolerance)) {
			share /= 3;
			next = yield* evaluateAt(share);
		}
		[beta, previous, here] = [moveAlong(beta, here.step, share), here.decrement, next];
	}
}

function isOutside({ objective }: Evaluation): boolean {
	return objective === Number.NEGATIVE_INFINITY;
}

/** Returns the least-squares solution from the sum at the start, unless the columns or the fit magnify its rounding. */
function solveAtOnce(problem: NewtonProblem, here: Evaluation): Solution | undefined {
	const { decrement, drift, basis } = here;
	const beta = moveAlong(problem.start.beta, here.step, 1);
	const penalty = problem.penalty?.reduce((sum, value, j) => sum + value * beta[j]! * beta[j]!, 0) ?? 0;
	const logLikelihood = here.objective + (decrement * decrement + penalty) / 2;

	const error = here.rounding + drift * decrement;
	const isPrecise =
		drift * Math.max(here.size, here.nextSize) <= -MAX_DRIFT * logLikelihood &&
		error <= TOLERANCE * (problem.standardError?.(logLikelihood) ?? 1);
	return isPrecise ? { beta, basis, logLikelihood, error } : undefined;
}

/** A step's length is a mean over all records, which a rare level hardly affects. Its coefficient gets a limit of its own. */
function shareForRareLevels(
	{ moments = [], start }: NewtonProblem,
	beta: Float64Array,
	step: Float64Array,
): number {
	const shares = moments.slice(0, beta.length).map(({ mean, spread }, j) => {
		const variance = spread * spread;
		const isRareLevel = variance < RARE_SHARE && Math.abs(mean * (1 - mean) - variance) < 0.01 * variance;
		return isRareLevel ? (2 + Math.abs(beta[j]! - start.beta[j]!) / 2) / Math.abs(step[j]!) : 1;
	});
	return Math.min(...shares);
}

/**
 * Takes one full step, which solves a least-squares problem well enough to start from.
 * @throws AlthingError `study.collinear`
 */
export function* firstStep(problem: NewtonProblem): Steps<ExactSum, Point> {
	const { step, basis } = yield* evaluateStart(problem);
	return { beta: moveAlong(problem.start.beta, step, 1), basis };
}

/** Measures the information at the start until it is resolved in every direction, or shows collinear columns. */
function* evaluateStart(problem: NewtonProblem): Steps<ExactSum, Evaluation> {
	let point = problem.start;
	for (let pass = 1; pass <= MAX_START_SUMS; pass++) {
		const here = yield* evaluate(problem, point, problem.size, `${problem.name} start ${pass}`);
		if (isOutside(here)) throw createRefusal("study.not_converged/inverse_link");
		refuseCollinear(problem.terms, problem.start.basis, here.basis);
		if (here.isResolved) return here;
		point = { beta: point.beta, basis: here.basis };
	}
	throw notConverged();
}

/**
 * Takes one sum of derivatives, and computes the full step from it.
 * @param size the expected magnitude of the log likelihood
 */
export function* evaluate(
	problem: NewtonProblem,
	point: Point,
	size: number,
	name: string,
): Steps<ExactSum, Evaluation> {
	const { beta } = point;
	const count = beta.length;
	const prepared = problem.derivatives(point);
	const values = "local" in prepared ? prepared : yield* prepared;
	// The scores of unlike organizations are large and cancel, but their squares are bounded by about the deviance.
	const scoreSpan = 8 * Math.sqrt(size);
	const end = 1 + count + packedLength(count);
	const span = new Float64Array(end + Number(problem.hasDomain ?? false));
	span
		.fill(HEADROOM)
		.fill(scoreSpan, 1, 1 + count)
		.fill(problem.mass, end);
	span[0] = HEADROOM * size;
	const { total, rounding } = yield* preciseSum(
		{ name, length: span.length, span, ...values },
		problem.organizations,
	);

	const penalty = problem.penalty ?? new Float64Array(count);
	const pull = penalty.map((value, j) => value * beta[j]!);
	const score = moveAlong(total.slice(1, 1 + count), multiplyVector(transpose(point.basis), pull), -1);
	const information = moveAlong(
		unpackUpper(total.slice(1 + count, end)),
		whitenedPenalty(penalty, point.basis),
		1,
	);
	const { lower, leastPivot } = flooredCholesky(information);
	const whitener = invertLower(lower);
	const whitened = multiplyVector(whitener, score);
	const basis = multiply(point.basis, transpose(whitener));
	return {
		logLikelihood: total[0]!,
		objective: (total[end] ?? 0) > 0.5 ? Number.NEGATIVE_INFINITY : total[0]! - dot(pull, beta) / 2,
		basis,
		step: multiplyVector(basis, whitened),
		decrement: norm(whitened),
		rounding: rounding * scoreSpan * norm(whitener),
		// Adding up the records in floating point rounds too.
		drift:
			(HEADROOM * rounding + (Number.EPSILON * problem.mass) / 8) *
			Math.sqrt(count) *
			dot(whitener, whitener),
		isResolved: leastPivot > Math.max(1e-5, (HEADROOM * rounding) / TOLERANCE),
		size,
		nextSize: Math.abs(total[0]!) + rounding * span[0] + (problem.isQuadratic ? 1e-30 * problem.size : 1),
	};
}

/** Returns the penalty's part of the information matrix, in the coordinates of a basis. */
export function whitenedPenalty(penalty: Float64Array, basis: Float64Array): Float64Array {
	const matrix = new Float64Array(basis.length);
	for (const [j, value] of penalty.entries()) matrix[j * penalty.length + j] = value;
	return sandwich(transpose(basis), matrix);
}

/** A pivot that rounding hides is raised, so that the next sum magnifies its direction. */
export function flooredCholesky(symmetric: Float64Array): { lower: Float64Array; leastPivot: number } {
	const size = sizeOf(symmetric);
	const lower = new Float64Array(size * size);
	let leastPivot = Number.POSITIVE_INFINITY;
	for (let i = 0; i < size; i++)
		for (let j = 0; j <= i; j++) {
			let rest = symmetric[i * size + j]!;
			for (let k = 0; k < j; k++) rest -= lower[i * size + k]! * lower[j * size + k]!;
			lower[i * size + j] = j < i ? rest / lower[j * size + j]! : Math.sqrt(Math.max(rest, MIN_PIVOT));
			if (j === i) leastPivot = Math.min(leastPivot, rest);
		}
	return { lower, leastPivot };
}

/** Returns the remaining error if the step is negligible, or if rounding keeps it from getting shorter. */
function errorIfConverged(problem: NewtonProblem, beta: Float64Array, here: Evaluation, isSlow: boolean) {
	// A sum of squares that fell by orders of magnitude must be measured again.
	if (!here.isResolved || here.size > 100 * here.nextSize) return undefined;
	const scales = columnNorms(inverseOf(here.basis));
	const floating = Number.EPSILON * (Math.sqrt(problem.size) + dot(beta.map(Math.abs), scales));
	const error = here.decrement + here.rounding;
	const tolerance = TOLERANCE * (problem.standardError?.(here.logLikelihood) ?? 1);
	const isStuck = isSlow && here.decrement <= 4 * here.rounding + 100 * floating;
	return error <= tolerance || isStuck ? error + floating : undefined;
}

/** Inverts an upper triangular matrix. */
export function inverseOf(basis: Float64Array): Float64Array {
	return transpose(invertLower(transpose(basis)));
}

function columnNorms(square: Float64Array): Float64Array {
	const size = sizeOf(square);
	const columns = transpose(square);
	return Float64Array.from({ length: size }, (_, j) => norm(columns.subarray(j * size, (j + 1) * size)));
}

function norm(vector: Float64Array): number {
	return Math.sqrt(dot(vector, vector));
}
