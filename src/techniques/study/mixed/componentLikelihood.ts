/**
 * The likelihood of a linear mixed model, profiled over the coefficients and the residual variance. One sum gives its
 * value and both derivatives in all variances and covariances.
 */
import { log } from "#src/statistics/elementary.ts";
import {
	invertLower,
	multiply,
	packedLength,
	sandwich,
	transpose,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { type GlmModel, rowReader } from "../regression/glmModel.ts";
import { flooredCholesky, type Solution, whiten } from "../regression/newton.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import {
	type BlockCoordinates,
	type CountedLevel,
	countParameters,
	describeLevelSums,
	findCoordinates,
} from "./componentCoordinates.ts";
import { countCrossProducts, countPieces, findPairPiece } from "./crossProducts.ts";
import { readEstimates } from "./leastSquares.ts";
import { sumLevels } from "./levelSums.ts";

export interface ComponentProblem {
	readonly model: GlmModel;
	/** The fit without random effects, from which the residuals are taken. */
	readonly pooled: Solution;
	/** The inner level first. */
	readonly levels: readonly CountedLevel[];
	readonly isRestricted: boolean;
}

export interface Candidate {
	/** As in {@link findCoordinates}. */
	readonly covariances: readonly Float64Array[];
	/** Whitened the cross-products of the previous candidate. */
	readonly basis: Float64Array;
	/** The expected bound on the whitened cross-products. */
	readonly span: number;
}

/** Derivatives are those of minus twice the log likelihood, in the packed covariance matrices of `coordinates`. */
export interface Evaluation {
	readonly coordinates: readonly BlockCoordinates[];
	readonly logLikelihood: number;
	readonly gradient: Float64Array;
	readonly observed: Float64Array;
	readonly expected: Float64Array;
	/** How much each parameter raises the mean log variance of the records. */
	readonly shares: Float64Array;
	/** The expected second derivative in each parameter, if all others and the coefficients were known. */
	readonly sizes: Float64Array;
	/** The records, less the coefficients for a restricted likelihood. */
	readonly degrees: number;
	/** Whitens this candidate's cross-products. */
	readonly basis: Float64Array;
	/** The least pivot of the cross-products in the previous basis. The smaller it is, the fewer digits are right. */
	readonly leastPivot: number;
	/** The error that the sum's rounding causes in a step, in standard errors. */
	readonly rounding: number;
	/** Returns the fit after a short step, from the Taylor series of the cross-products. */
	extrapolate(step: Float64Array): ReturnType<typeof readEstimates> & { readonly logLikelihood: number };
}

interface Piece {
	readonly scalar: number;
	readonly matrix: Float64Array;
}

export function* evaluateCandidate(
	problem: ComponentProblem,
	candidate: Candidate,
	name: string,
): Steps<ExactSum, Evaluation> {
	const { model, pooled, levels, isRestricted } = problem;
	const { records } = model.data;
	const coordinates = findCoordinates(levels, records, candidate.covariances);
	const { pieces, rounding } = yield* sumPieces(problem, candidate, coordinates, name);

	const degrees = isRestricted ? records - pooled.beta.length : records;
	const solve = ({ scalar, matrix }: Piece) => {
		const { lower, leastPivot } = flooredCholesky(matrix);
		const whitener = invertLower(lower);
		const basis = multiply(candidate.basis, transpose(whitener));
		return { whitener, basis, leastPivot, logLikelihood: findLogLikelihood(problem, scalar, basis, degrees) };
	};
	const { whitener, ...solved } = solve(pieces[0]!);
	const whitened = pieces.map(({ scalar, matrix }) => ({ scalar, matrix: sandwich(whitener, matrix) }));
	return {
		coordinates,
		degrees,
		...solved,
		...differentiate(problem, whitened, degrees),
		rounding: rounding * candidate.span * Math.sqrt(records),
		extrapolate(step) {
			const { basis, logLikelihood } = solve(expandSeries(pieces, step));
			return { ...readEstimates(problem, basis, degrees), logLikelihood };
		},
	};
}

function* sumPieces(
	{ model, pooled, levels }: ComponentProblem,
	{ basis, span: matrixSpan }: Candidate,
	coordinates: readonly BlockCoordinates[],
	name: string,
): Steps<ExactSum, { pieces: Piece[]; rounding: number }> {
	const { records, organizations, frameOf } = model.data;
	const columns = pooled.beta.length + 1;
	const readRows = (block: StudyTable) => {
		const [read, own] = [rowReader(model, frameOf(block), pooled.beta), new Float64Array(columns)];
		return (row: number, whitened: Float64Array) => {
			const { x, residual, variance: weight } = read(row);
			own.set(x);
			own[x.length] = residual / weight;
			whiten(own, basis, whitened);
			return weight;
		};
	};
	const sums = describeLevelSums(model, levels, coordinates, { count: columns, readRows });

	const parameters = countParameters(levels);
	const [length, pieceLength] = [countCrossProducts(parameters, columns), 1 + packedLength(columns)];
	const effects = levels.reduce((sum, { clusters, blocks }) => sum + clusters * blocks.flat().length, 0);
	const span = new Float64Array(length).fill(matrixSpan);
	for (let start = 0; start < length; start += pieceLength) {
		span[start] = 64 * effects;
		// The clusters' effects hold only this share of the residual sum of squares.
		if (start > 0) span[start + pieceLength - 1] = (matrixSpan * effects) / records;
	}
	const values = valuesFrom(() => sumLevels(sums));
	const { total, rounding } = yield* preciseSum({ name, length, span, ...values }, organizations);

	const pieces = Array.from({ length: countPieces(parameters) }, (_, piece) => ({
		scalar: total[piece * pieceLength]!,
		matrix: unpackUpper(total.slice(piece * pieceLength + 1, (piece + 1) * pieceLength)),
	}));
	return { pieces, rounding };
}

/** The basis's diagonal gives the determinant of the terms' cross-products, and the residual sum of squares. */
function findLogLikelihood(
	{ pooled, isRestricted }: ComponentProblem,
	logDeterminant: number,
	basis: Float64Array,
	degrees: number,
): number {
	const terms = pooled.beta.length;
	let deviance = logDeterminant + degrees * (1 + log((2 * Math.PI) / degrees) - 2 * log(basis.at(-1)!));
	if (isRestricted) for (let j = 0; j < terms; j++) deviance -= 2 * log(basis[j * (terms + 2)]!);
	return -deviance / 2;
}

/** @param pieces in the basis in which the first is the identity, so that the last column is the fit's own residual */
function differentiate(
	{ pooled, levels, isRestricted }: ComponentProblem,
	pieces: readonly Piece[],
	degrees: number,
) {
	const terms = pooled.beta.length;
	const count = countParameters(levels);
	const firsts = pieces.slice(1, 1 + count);
	// Only a restricted likelihood has the determinant of the terms' block.
	const block = isRestricted ? terms : 0;
	const trace = (matrix: Float64Array) => {
		let sum = 0;
		for (let j = 0; j < block; j++) sum += matrix[j * (terms + 2)]!;
		return sum;
	};
	const shares = Float64Array.from(firsts, ({ scalar, matrix }) => (scalar - trace(matrix)) / degrees);
	const gradient = Float64Array.from(firsts, ({ matrix }, k) => degrees * (shares[k]! - matrix.at(-1)!));

	const [observed, expected] = [new Float64Array(count * count), new Float64Array(count * count)];
	for (const [k, { matrix: one }] of firsts.entries())
		for (const [l, { matrix: other }] of firsts.entries()) {
			const { scalar, matrix: second } = pieces[findPairPiece(count, k, l)]!;
			let traces = scalar - 2 * trace(second);
			for (let i = 0; i < block; i++)
				for (let at = i * (terms + 1), j = 0; j < block; j++, at++) traces += one[at]! * other[at]!;
			let squares = 2 * second.at(-1)! - one.at(-1)! * other.at(-1)!;
			for (let at = terms * (terms + 1); at < one.length - 1; at++) squares -= 2 * one[at]! * other[at]!;
			observed[k * count + l] = degrees * squares - traces;
			expected[k * count + l] = traces - degrees * shares[k]! * shares[l]!;
		}
	const sizes = shares.map((_, k) => pieces[findPairPiece(count, k, k)]!.scalar);
	return { gradient, observed, expected, shares, sizes };
}

function expandSeries(pieces: readonly Piece[], step: Float64Array): Piece {
	let { scalar } = pieces[0]!;
	const matrix = pieces[0]!.matrix.slice();
	const add = (piece: Piece, ofScalar: number, ofMatrix: number) => {
		scalar += ofScalar * piece.scalar;
		for (let at = 0; at < matrix.length; at++) matrix[at]! += ofMatrix * piece.matrix[at]!;
	};
	for (const [k, one] of step.entries()) {
		add(pieces[1 + k]!, one, -one);
		for (const [l, other] of step.entries())
			add(pieces[findPairPiece(step.length, k, l)]!, (-one * other) / 2, one * other);
	}
	return { scalar, matrix };
}
