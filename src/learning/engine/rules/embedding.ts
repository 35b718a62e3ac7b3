/** Forward pass and per-example gradients of embeddings. */
import type { LayerOf } from "../../layers.ts";
import type { LayerContext, LayerPass } from "./layerRule.ts";

/**
 * Looks up a row of the table for each token. An example's gradient has one row per distinct token: the sum
 * of the errors at all of that token's positions. The token-equality matrix forms this sum at the first
 * position. Norms are then row norms, and the table's sum is a scatter in which no two terms of one example
 * collide.
 *
 * A record that contains an invalid token has a NaN gradient, which counts as zero.
 */
export function embedding<T>(
	layer: LayerOf<"embedding">,
	{ ops, input: byRow, shape, parameters, rowsPerExample }: LayerContext<T>,
): LayerPass<T> {
	const { vocabulary, units } = layer;
	// An example's rows are one long sequence here, because they may share tokens.
	const tokens = rowsPerExample * shape[0];
	const regrouped = (x: T, to: readonly number[]) => (rowsPerExample === 1 ? x : ops.reshape(x, [-1, ...to]));
	const input = regrouped(byRow, [tokens]);
	const validity = ops.nanUnlessIndex(input, vocabulary);
	const rows = ops.gather(parameters[0]!, input, vocabulary);

	const atFirstPlace = (error: T): T => {
		const equal = ops.isEqual(ops.reshape(input, [-1, tokens, 1]), ops.reshape(input, [-1, 1, tokens]));
		const before = ops.table(
			[1, tokens, tokens],
			Float32Array.from({ length: tokens * tokens }, (_, i) => (i % tokens < Math.floor(i / tokens) ? 1 : 0)),
		);
		const earlier = ops.sumLast(ops.multiply(equal, before), tokens);
		const first = ops.subtract(ops.constant(1), ops.isPositive(earlier));
		return ops.multiply(ops.batchMatmul(equal, error), first);
	};
	return {
		output: regrouped(ops.add(rows, ops.reshape(validity, [-1, tokens, 1])), [shape[0], units]),
		backward: (errorByRow) => {
			const error = regrouped(errorByRow, [tokens, units]);
			let formed: T | undefined;
			const byToken = () => {
				formed ??= atFirstPlace(error);
				return formed;
			};
			return {
				input: () => ops.multiply(byRow, ops.constant(0)),
				parameters: [
					{
						squaredNorm: () => {
							const norms = ops.reshape(ops.squaredNorm(byToken(), units), [-1, tokens]);
							const invalid = ops.sumLast(validity, tokens);
							return ops.add(ops.add(ops.sumLast(norms, tokens), ops.constant(2 ** -90)), invalid);
						},
						sum: (factors) => {
							if (!factors) return [ops.scatterAdd(error, input, vocabulary, units)];
							const flat = ops.reshape(byToken(), [-1, tokens * units]);
							const scaled = ops.keepFiniteRows(factors.finiteTest, ops.multiply(flat, factors.factor));
							return [ops.scatterAdd(ops.reshape(scaled, [-1, tokens, units]), input, vocabulary, units)];
						},
					},
				],
			};
		},
	};
}
