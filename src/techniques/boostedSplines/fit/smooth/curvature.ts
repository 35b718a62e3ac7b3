/**
 * An approximation of the smooth model's penalized Hessian that is cheap to invert. The intercept is eliminated exactly,
 * each block is dense, and the rest is diagonal. All classes share one matrix, up to a factor. With one block and one
 * output, it is the Hessian itself.
 */
import { log2, pow } from "#src/statistics/elementary.ts";
import { cholesky, invertLower, packedLength, unpackUpper } from "#src/statistics/matrices.ts";
import { createCursor } from "../stage.ts";
import { type Block, gatherCells, type Layout, visitTerm } from "./layout.ts";

interface DenseBlock {
	/** The block's coefficients. */
	readonly indices: readonly number[];
	/** Their centered cross products. */
	readonly matrix: Float64Array;
}

/** The inverse for one set of penalties. */
export interface Inverse {
	/** Multiplies [coefficients, outputs] by the inverse. */
	solve(vector: Float64Array): Float64Array;
	/** Returns each coefficient's effective degrees of freedom, summed over the outputs. */
	countFreedom(): Float64Array;
}

export class Curvature {
	readonly #blocks: readonly DenseBlock[];
	/** The Hessian's row for the intercept, whose first entry is the total. */
	readonly #masses: Float64Array;
	/** The factor of each output. Factors are rounded, so that many classes need few factorizations. */
	readonly #factors: readonly number[];

	/**
	 * @param cellMasses the sum of the rows' Hessians in each cell
	 * @param products each block's packed cross products
	 * @param outputMasses the sum of each output's Hessians
	 */
	constructor(layout: Layout, cellMasses: Float64Array, products: Float64Array, outputMasses: Float64Array) {
		this.#masses = gatherCells(
			layout,
			cellMasses.map((mass) => Math.max(0, mass)),
		);
		this.#masses[0] = Math.max(this.#masses[0]!, 1e-6);
		const take = createCursor(products);
		this.#blocks = layout.blocks.map((block) => this.#gather(layout, block, take(packedLength(block.cells))));
		const mean = outputMasses.reduce((sum, mass) => sum + Math.max(mass, 1e-9), 0) / outputMasses.length;
		this.#factors = [...outputMasses].map((mass) =>
			pow(4, Math.round(log2(Math.max(mass / mean, 1 / 256)) / 2)),
		);
		if (outputMasses.length === 1) this.#factors = [1];
	}

	/** @param penalties one for each coefficient, and positive except for the intercept */
	invert(penalties: Float64Array): Inverse {
		const [masses, factors, blocks] = [this.#masses, this.#factors, this.#blocks];
		const outputs = factors.length;
		const roots = new Map(
			[...new Set(factors)].map((factor) => [
				factor,
				blocks.map((block) => factorize(block, factor, penalties)),
			]),
		);
		const solve = (vector: Float64Array) => {
			const result = new Float64Array(vector.length);
			for (const [k, factor] of factors.entries()) {
				const centered = masses.map((mass, j) => vector[j * outputs + k]! - (mass * vector[k]!) / masses[0]!);
				const own = centered.map((value, j) => value / (factor * Math.abs(masses[j]!) + penalties[j]!));
				for (const [b, { indices }] of blocks.entries()) {
					const solved = substitute(
						roots.get(factor)![b]!,
						Float64Array.from(indices, (j) => centered[j]!),
					);
					for (const [i, j] of indices.entries()) own[j] = solved[i]!;
				}
				own[0] = vector[k]! / (factor * masses[0]!);
				for (let j = 1; j < own.length; j++) own[0] -= (masses[j]! * own[j]!) / masses[0]!;
				for (const [j, value] of own.entries()) result[j * outputs + k] = value;
			}
			return result;
		};
		const countFreedom = () => {
			const freedom = new Float64Array(masses.length);
			for (const [factor, lowers] of roots) {
				const variances = masses.map((mass, j) => 1 / (factor * Math.abs(mass) + penalties[j]!));
				for (const [b, { indices }] of blocks.entries())
					for (const [i, variance] of findInverseDiagonal(lowers[b]!, indices.length).entries())
						variances[indices[i]!] = variance;
				const count = factors.filter((one) => one === factor).length;
				for (const [j, variance] of variances.entries())
					freedom[j]! += count * Math.max(0, 1 - penalties[j]! * variance);
			}
			return freedom;
		};
		return { solve, countFreedom };
	}

	/** Converts a block's cross products from cells to coefficients, and centers them. */
	#gather(layout: Layout, block: Block, packed: Float64Array): DenseBlock {
		const loadings: [cell: number, coefficient: number, loading: number][] = [];
		const indices: number[] = [];
		let cells = 0;
		for (const term of block.terms.map((t) => layout.terms[t]!)) {
			visitTerm(term, cells, indices.length, (...entry) => loadings.push(entry));
			cells += term.cells;
			for (let j = 0; j < term.coefficients; j++) indices.push(term.firstCoefficient + j);
		}
		const size = indices.length;
		const products = unpackUpper(packed);
		const half = new Float64Array(cells * size);
		for (const [cell, j, loading] of loadings)
			for (let other = 0; other < cells; other++)
				half[other * size + j]! += loading * products[cell * cells + other]!;
		const matrix = new Float64Array(size * size);
		for (const [cell, i, loading] of loadings)
			for (let j = 0; j < size; j++) matrix[i * size + j]! += loading * half[cell * size + j]!;
		const masses = Float64Array.from(indices, (j) => this.#masses[j]!);
		for (let i = 0; i < size; i++)
			for (let j = 0; j < size; j++) matrix[i * size + j]! -= (masses[i]! * masses[j]!) / this.#masses[0]!;
		return { indices, matrix };
	}
}

/** Returns the Cholesky factor of a penalized block. If rounding or false totals allow none, it uses the diagonal. */
function factorize({ indices, matrix }: DenseBlock, factor: number, penalties: Float64Array): Float64Array {
	const size = indices.length;
	const penalized = matrix.map((value) => factor * value);
	const diagonal = indices.map((j, i) => Math.abs(penalized[i * size + i]!) * (1 + 1e-9) + penalties[j]!);
	for (const [i, value] of diagonal.entries()) penalized[i * size + i] = value;
	const lower = cholesky(penalized);
	if (lower !== undefined) return lower;
	penalized.fill(0);
	for (const [i, value] of diagonal.entries()) penalized[i * size + i] = Math.sqrt(size * value);
	return penalized;
}

/** Solves L Lᵀ x = vector in place. */
function substitute(lower: Float64Array, vector: Float64Array): Float64Array {
	const size = vector.length;
	for (let i = 0; i < size; i++) {
		let rest = vector[i]!;
		for (let j = 0; j < i; j++) rest -= lower[i * size + j]! * vector[j]!;
		vector[i] = rest / lower[i * size + i]!;
	}
	for (let i = size - 1; i >= 0; i--) {
		vector[i]! /= lower[i * size + i]!;
		for (let j = 0; j < i; j++) vector[j]! -= lower[i * size + j]! * vector[i]!;
	}
	return vector;
}

function findInverseDiagonal(lower: Float64Array, size: number): Float64Array {
	const inverse = invertLower(lower);
	const diagonal = new Float64Array(size);
	for (let i = 0; i < size; i++)
		for (let j = 0; j <= i; j++) diagonal[j]! += inverse[i * size + j]! * inverse[i * size + j]!;
	return diagonal;
}
