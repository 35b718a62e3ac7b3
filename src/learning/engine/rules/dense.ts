/** Forward pass, backward pass and ghost norm of dense layers. */
import type { LayerOf } from "../../layers.ts";
import type { LayerContext, LayerPass, ParameterGradient } from "./layerRule.ts";
import { instantiated, positional } from "./perExample.ts";

/**
 * An upper bound on what a sum of up to 2^20 squares can lose to float32 underflow (2^-126 each). Without it,
 * a record with huge features and a tiny error would have a measured norm of zero and escape clipping.
 */
const SQUARE_UNDERFLOW = 2 ** -106;

/** x W + b. */
export function dense<T>(layer: LayerOf<"dense">, context: LayerContext<T>): LayerPass<T> {
	const { ops, input, parameters, rowsPerExample } = context;
	const [kernel, bias] = parameters;
	return {
		output: ops.affine(input, kernel!, bias),
		backward: (error) => ({
			input: () => ops.matmul(error, kernel!, { b: true }),
			parameters: rowsPerExample === 1 ? [ofOneRow(layer, context, error)] : ofRows(layer, context, error),
		}),
	};
}

/**
 * A row's kernel gradient is the outer product a^T e and its bias gradient e, so its squared norm is
 * (|a|^2 + 1) |e|^2 without ever forming it (Goodfellow 2015, arXiv:1510.01799); the clipped sum is then a^T (c e).
 */
function ofOneRow<T>(
	layer: LayerOf<"dense">,
	{ ops, input, shape }: LayerContext<T>,
	error: T,
): ParameterGradient<T> {
	return {
		squaredNorm: () => {
			const underflow = ops.constant(SQUARE_UNDERFLOW);
			const withBias = ops.add(ops.squaredNorm(input, shape[0]), layer.useBias ? ops.constant(1) : underflow);
			return ops.multiply(withBias, ops.add(ops.squaredNorm(error, layer.units), underflow));
		},
		sum: (rows) => {
			// A zero weight does not remove a non-finite row: 0 * NaN is NaN, and the matrix product would
			// spread it across the sum. The row is therefore zeroed in both factors.
			const kept = rows ? ops.keepFiniteRows(rows.finiteTest, input) : input;
			const scaled = rows ? ops.keepFiniteRows(rows.finiteTest, ops.multiply(error, rows.factor)) : error;
			const sum = ops.matmul(kept, scaled, { a: true });
			return layer.useBias ? [sum, ops.sumOverRows(scaled)] : [sum];
		},
	};
}

/** The rows of an example share the kernel, as the positions of a sequence do. */
function ofRows<T>(
	{ units, useBias }: LayerOf<"dense">,
	context: LayerContext<T>,
	error: T,
): ParameterGradient<T>[] {
	const d = context.shape[0];
	const kernel = positional(context, context.input, error, { positions: 1, d, p: units }, [d, units]);
	return useBias
		? [kernel, instantiated(context, () => error, { shape: [units], columns: units })]
		: [kernel];
}
