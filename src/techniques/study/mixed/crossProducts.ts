/**
 * The part of a linear mixed model's likelihood that some rows contribute, with two derivatives in the variances.
 *
 * The rows have the columns N and, relative to the residual variance, the covariance V = W⁻¹ + Σ θₖ Vₖ. Their
 * cross-products are a list of pieces, each of which is a number followed by a packed symmetric matrix:
 *
 * | Piece             | Number            | Matrix                                       |
 * |-------------------|-------------------|----------------------------------------------|
 * | The first         | log det(W V)      | Nᵀ V⁻¹ N                                     |
 * | One for each k    | tr(V⁻¹ Vₖ)        | Nᵀ V⁻¹ Vₖ V⁻¹ N                              |
 * | One for each k, l | tr(V⁻¹ Vₖ V⁻¹ Vₗ) | The symmetric part of Nᵀ V⁻¹ Vₖ V⁻¹ Vₗ V⁻¹ N |
 *
 * Those of independent clusters add up. See Lindstrom and Bates (1988), "Newton-Raphson and EM algorithms for linear
 * mixed-effects models for repeated-measures data".
 */
import { log } from "#src/statistics/elementary.ts";
import {
	cholesky,
	dot,
	identity,
	invertLower,
	multiply,
	packedLength,
	transpose,
} from "#src/statistics/matrices.ts";

/** The random effects of one cluster, in coordinates in which they are uncorrelated. */
export interface Integration {
	/** The effects' standard deviations, relative to the residuals'. They belong to the first columns. */
	readonly deviations: Float64Array;
	/** For each variance or covariance, the derivative of the effects' covariance matrix. */
	readonly derivatives: readonly Float64Array[];
	/** The number of variances and covariances of the levels within the cluster. */
	readonly innerParameters: number;
	/** The number of columns after those of the effects. */
	readonly columns: number;
}

export function countPieces(parameters: number): number {
	return 1 + parameters + packedLength(parameters);
}

export function countCrossProducts(parameters: number, columns: number): number {
	return countPieces(parameters) * (1 + packedLength(columns));
}

/** Returns the index of the piece for a pair of parameters. */
export function findPairPiece(parameters: number, k: number, l: number): number {
	return 1 + parameters + packedLength(Math.max(k, l)) + Math.min(k, l);
}

/** Returns the derivative of a symmetric matrix in each entry of a diagonal block's upper triangle, row by row. */
export function listUnitMatrices(size: number, start = 0, end = size): Float64Array[] {
	const units: Float64Array[] = [];
	for (let i = start; i < end; i++)
		for (let j = i; j < end; j++) {
			const unit = new Float64Array(size * size);
			unit[i * size + j] = 1;
			unit[j * size + i] = 1;
			units.push(unit);
		}
	return units;
}

/** Returns the coefficients of each other column on the effects, in the shape [effects, columns]. */
export function regressOnEffects(products: Float64Array, level: Integration): Float64Array {
	const { corner, edge } = readPiece(products, 0, level);
	return multiply(shrink(corner, level.deviations).posterior, edge, level.deviations.length);
}

/**
 * Integrates a cluster's random effects out of its cross-products, by the Woodbury identity.
 * @param totals receives the cross-products of the other columns, in the inner parameters and then the cluster's own
 */
export function integrateEffects(products: Float64Array, level: Integration, totals: Float64Array): void {
	const { deviations, derivatives, innerParameters, columns } = level;
	const size = deviations.length;
	const times = (square: Float64Array, other: Float64Array) => multiply(square, other, size);
	const parameters = innerParameters + derivatives.length;
	const pieceLength = 1 + packedLength(columns);
	const add = (piece: number, scalar: number, left: Float64Array, right: Float64Array, factor: number) => {
		totals[piece * pieceLength]! += scalar;
		addSymmetricProduct(totals, piece * pieceLength + 1, { left, right, factor, columns });
	};

	const first = readPiece(products, 0, level);
	const { posterior, logDeterminant } = shrink(first.corner, deviations);
	const coefficients = times(posterior, first.edge);
	addPiece(totals, 0, first);
	add(0, logDeterminant, first.edge, coefficients, -1);

	/** Replaces the columns of an inner piece with their residuals. */
	const project = (from: number, to: number, traceFactor: number) => {
		const piece = readPiece(products, from, level);
		const edge = times(piece.corner, coefficients).map((entry, at) => piece.edge[at]! - entry);
		const both = edge.map((entry, at) => entry + piece.edge[at]!);
		addPiece(totals, to * pieceLength, piece);
		add(to, -traceFactor * dot(posterior, piece.corner), coefficients, both, -1);
		return { corner: piece.corner, edge, shrunkCorner: times(posterior, piece.corner) };
	};
	const inner = Array.from({ length: innerParameters }, (_, k) => project(1 + k, 1 + k, 1));
	for (const [l, other] of inner.entries()) {
		const shrunkEdge = times(posterior, other.edge);
		for (const [k, one] of inner.slice(0, l + 1).entries()) {
			const piece = findPairPiece(parameters, k, l);
			project(findPairPiece(innerParameters, k, l), piece, 2);
			add(piece, traceOfProduct(one.shrunkCorner, other.shrunkCorner, size), one.edge, shrunkEdge, -1);
		}
	}

	const explained = times(first.corner, posterior);
	const rest = identity(size).map((entry, at) => entry - explained[at]!);
	const [information, scores] = [times(rest, first.corner), times(rest, first.edge)];
	// Each parameter's Vₖ, as the cluster's own effects see it.
	const seen = inner.map(({ corner, edge }) => ({
		corner: times(times(rest, corner), transpose(rest)),
		edge: times(rest, edge),
	}));
	for (const derivative of derivatives) {
		const [l, moved] = [seen.length, times(derivative, scores)];
		add(1 + l, dot(derivative, information), scores, moved, 1);
		seen.push({
			corner: times(information, times(derivative, information)),
			edge: times(information, moved),
		});
		for (const [k, { corner, edge }] of seen.entries())
			add(findPairPiece(parameters, k, l), dot(derivative, corner), moved, edge, 1);
	}
}

/** Splits a piece's matrix into the blocks of the effects, of effects by other columns, and of the other columns. */
function readPiece(products: Float64Array, piece: number, { deviations, columns }: Integration) {
	const size = deviations.length;
	const start = piece * (1 + packedLength(size + columns));
	const [corner, edge] = [new Float64Array(size * size), new Float64Array(size * columns)];
	let at = start + 1;
	for (let i = 0; i < size; i++) {
		for (let j = i; j < size; j++, at++) {
			corner[i * size + j] = products[at]!;
			corner[j * size + i] = products[at]!;
		}
		for (let j = 0; j < columns; j++) edge[i * columns + j] = products[at++]!;
	}
	return {
		scalar: products[start]!,
		corner,
		edge,
		others: products.subarray(at, at + packedLength(columns)),
	};
}

function addPiece(
	totals: Float64Array,
	start: number,
	{ scalar, others }: ReturnType<typeof readPiece>,
): void {
	totals[start]! += scalar;
	for (let i = 0; i < others.length; i++) totals[start + 1 + i]! += others[i]!;
}

/** Returns the effects' covariance given the rows, and log det(I + Λ corner Λ). No variance is inverted, so any may be 0. */
function shrink(corner: Float64Array, deviations: Float64Array) {
	const size = deviations.length;
	const scaled = identity(size);
	for (let i = 0; i < size; i++)
		for (let j = 0; j < size; j++)
			scaled[i * size + j]! += deviations[i]! * corner[i * size + j]! * deviations[j]!;
	const lower = cholesky(scaled);
	if (lower === undefined) throw new RangeError("A cluster's cross-products are not finite.");

	const root = invertLower(lower).map((entry, at) => entry * deviations[at % size]!);
	let determinant = 1;
	for (let i = 0; i < size; i++) determinant *= lower[i * size + i]!;
	return { posterior: multiply(transpose(root), root), logDeterminant: 2 * log(determinant) };
}

function traceOfProduct(one: Float64Array, other: Float64Array, size: number): number {
	return dot(one, transpose(other, size));
}

interface Product {
	/** Both have the shape [effects, columns]. */
	readonly left: Float64Array;
	readonly right: Float64Array;
	readonly factor: number;
	readonly columns: number;
}

/** Adds the symmetric part of factor × leftᵀ × right to the packed triangle that begins at `start`. */
function addSymmetricProduct(
	packed: Float64Array,
	start: number,
	{ left, right, factor, columns }: Product,
): void {
	for (let row = 0; row < left.length; row += columns)
		for (let i = 0, at = start; i < columns; i++) {
			const ofLeft = (factor * left[row + i]!) / 2;
			const ofRight = (factor * right[row + i]!) / 2;
			for (let j = i; j < columns; j++) packed[at++]! += ofLeft * right[row + j]! + ofRight * left[row + j]!;
		}
}
