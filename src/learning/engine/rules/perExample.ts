/**
 * Per-example gradient norms and clipped sums for layers that act at many positions, by instantiation or by
 * ghost clipping.
 */
import { ghostIsCheaper, type KernelSize } from "../../gradientCost.ts";
import { sizeOf } from "../../shapes.ts";
import type { Examples, ParameterGradient } from "./layerRule.ts";

/**
 * An upper bound on what the sums of up to 5e7 products below can lose to float32 underflow: 2^-126 each,
 * times at most 2^10 positions where a lost dot product is multiplied further.
 */
const SQUARE_UNDERFLOW = 2 ** -90;
/** Half a unit in the last place of float32, relative. */
const ROUNDING = 2 ** -24;

/**
 * Computes norms and sums from instantiated per-example gradients. The measured values are the summed values,
 * so rounding errors in computing them cannot break the clipping bound.
 * @param gradients the gradient of every row, [rows, m, columns] or [rows, columns]
 * @param shape the parameter tensor's shape, with m x columns values
 * @param plainSum a cheaper unclipped sum, if there is one
 */
export function instantiated<T>(
	{ ops, rowsPerExample }: Examples<T>,
	gradients: () => T,
	{ shape, columns }: { readonly shape: readonly number[]; readonly columns: number },
	plainSum?: () => T,
): ParameterGradient<T> {
	const size = sizeOf(shape);
	const joined = (rows: T) => {
		const sums = ops.sumSteps(ops.reshape(rows, [-1, rowsPerExample, size]), rowsPerExample, size);
		return ops.reshape(sums, [-1, size / columns, columns]);
	};
	let formed: T | undefined;
	const form = () => {
		formed ??= rowsPerExample === 1 ? gradients() : joined(gradients());
		return formed;
	};
	return {
		squaredNorm: () => {
			// In two stages, so that the rounding grows with m + columns and not with their product.
			const byColumn = ops.reshape(ops.squaredNorm(form(), columns), [-1, size / columns]);
			return ops.add(ops.sumLast(byColumn, size / columns), ops.constant(SQUARE_UNDERFLOW));
		},
		sum: (rows) => {
			if (!rows)
				return [plainSum ? plainSum() : ops.reshape(ops.sumOverRows(ops.reshape(form(), [-1, size])), shape)];
			const kept = ops.keepFiniteRows(rows.finiteTest, ops.reshape(form(), [-1, size]));
			return [ops.reshape(ops.matmul(rows.factor, kept, { a: true }), shape)];
		},
	};
}

/**
 * Computes norms and sums for a d x p kernel shared by T positions, where G = sum over t of a_t^T e_t. Uses
 * ghost norms or instantiation, whichever is cheaper (mixed ghost clipping, Bu et al. 2022,
 * arXiv:2205.10683). An example's further rows are further positions.
 * @param a [rows, positions, d]
 * @param e [rows, positions, p]
 * @param shape the parameter tensor's shape, with d x p values
 */
export function positional<T>(
	examples: Examples<T>,
	a: T,
	e: T,
	size: KernelSize,
	shape: readonly number[],
): ParameterGradient<T> {
	const { ops, rowsPerExample } = examples;
	const { positions, d, p } = size;
	if (rowsPerExample > 1) {
		const all = rowsPerExample * positions;
		const [inputs, errors] = [ops.reshape(a, [-1, all, d]), ops.reshape(e, [-1, all, p])];
		return positional({ ops, rowsPerExample: 1 }, inputs, errors, { positions: all, d, p }, shape);
	}
	const flat = () => ops.matmul(ops.reshape(a, [-1, d]), ops.reshape(e, [-1, p]), { a: true });
	const plainSum = () => ops.reshape(flat(), shape);
	if (!ghostIsCheaper(size)) {
		return instantiated(examples, () => ops.batchMatmul(a, e, { a: true }), { shape, columns: p }, plainSum);
	}
	return {
		squaredNorm: () => {
			// |G|^2 = sum over t, t' of (a_t . a_t') (e_t . e_t'). Terms of both signs cancel, so the
			// rounding is relative not to the sum but to S^2, S = sum of |a_t| |e_t| (Higham 2002, section
			// 3.1), and S^2 <= |a|^2 |e|^2: twice that much is added. What underflow can take is added too.
			const products = ops.multiply(ops.batchMatmul(a, a, { b: true }), ops.batchMatmul(e, e, { b: true }));
			const byPosition = ops.reshape(ops.sumLast(products, positions), [-1, positions]);
			const ghost = ops.sumLast(byPosition, positions);
			const squares = (x: T, width: number) => {
				const byRow = ops.reshape(ops.squaredNorm(x, width), [-1, positions]);
				return ops.add(ops.sumLast(byRow, positions), ops.constant(SQUARE_UNDERFLOW));
			};
			const [aa, ee] = [squares(a, d), squares(e, p)];
			const slack = 2 * (d + p + 2 * positions + 8) * ROUNDING;
			const rounding = ops.multiply(ops.multiply(aa, ee), ops.constant(slack));
			const lost = ops.constant(SQUARE_UNDERFLOW);
			const underflow = ops.add(ops.multiply(ops.add(aa, ee), lost), lost);
			return ops.add(ghost, ops.add(rounding, underflow));
		},
		sum: (rows) => {
			if (!rows) return [plainSum()];
			const kept = ops.keepFiniteRows(rows.finiteTest, ops.reshape(a, [-1, positions * d]));
			const scaled = ops.keepFiniteRows(
				rows.finiteTest,
				ops.multiply(ops.reshape(e, [-1, positions * p]), rows.factor),
			);
			// Only an example's sum is bounded, and its individual terms may be far larger. In float32, their
			// rounding error would exceed what the plan allows for a sum of clipped gradients.
			return [ops.reshape(ops.wideMatmul(ops.reshape(kept, [-1, d]), ops.reshape(scaled, [-1, p])), shape)];
		},
	};
}

/**
 * Returns the gradient of a bias or scale that is shared by all positions: G = sum over t of `terms`.
 * @param terms [rows, positions, n]
 */
export function summedOverPositions<T>(
	examples: Examples<T>,
	terms: () => T,
	{ positions, n }: { readonly positions: number; readonly n: number },
): ParameterGradient<T> {
	return instantiated(examples, () => examples.ops.sumSteps(terms(), positions, n), {
		shape: [n],
		columns: n,
	});
}
