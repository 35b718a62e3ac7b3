/** The products that make a row's vector long: a gradient, and the second moments of its terms. */
import type { Blocks } from "../../automatic/columns.ts";
import { Layout } from "./vectors.ts";

/**
 * Returns the function that writes `factor` × inputs[i] × residuals[k] to into[i × outputs + k].
 * @param length of the inputs
 */
export function createGradientWriter(length: number, outputs: number) {
	const layout = new Layout();
	const [leftAt, rightAt] = [layout.reserve(length), layout.reserve(outputs)];
	const productsAt = layout.reserve(length * outputs);
	const { wasm, buffer } = layout.instantiate();
	const [left, right] = [
		new Float64Array(buffer, leftAt, length),
		new Float64Array(buffer, rightAt, outputs),
	];
	const products = new Float64Array(buffer, productsAt, length * outputs);
	const { multiply } = wasm;
	return (inputs: Float64Array, residuals: Float64Array, factor: number, into: Float64Array): void => {
		if (length === 0) return;

		left.set(inputs);
		for (let k = 0; k < outputs; k++) right[k] = factor * residuals[k]!;
		multiply(leftAt, 8 * length, rightAt, 8 * outputs, productsAt);
		into.set(products);
	};
}

/** Returns the function that writes the upper triangle of each diagonal block of u uᵀ, with sqrt(2) off the diagonal. */
export function createSquareWriter({ blocks, packedLength }: Blocks) {
	const length = blocks.reduce((sum, { size }) => sum + size, 0);
	const layout = new Layout();
	const [valuesAt, productsAt] = [layout.reserve(length), layout.reserve(packedLength)];
	const { wasm, buffer } = layout.instantiate();
	const values = new Float64Array(buffer, valuesAt, length);
	const products = new Float64Array(buffer, productsAt, packedLength);
	const { square } = wasm;
	return (u: Float64Array, into: Float64Array): void => {
		values.set(u);
		// In this order, each block overwrites what the one before it wrote past its end.
		for (const { first, size, packedAt } of blocks)
			square(valuesAt + 8 * first, 8 * size, productsAt + 8 * packedAt);
		into.set(products);
	};
}
