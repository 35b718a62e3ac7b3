/** Converts records to the standardized coordinates that a job trains in, and its weights back to an ordinary model. */
import type { WriteRow } from "#src/jobs/kernel/statistic.ts";
import { type Model, parameterLayout } from "#src/learning/model.ts";
import { multiply } from "#src/statistics/matrices.ts";
import type { Columns } from "./columns.ts";
import type { Scaling } from "./scaling.ts";
import { type Whitening, whitenRow } from "./whitening.ts";

interface Coordinates {
	readonly scaling: Scaling;
	readonly whitening: Whitening;
}

/** Returns the center and scale of a numeric label, and the identity for classes. */
function labelScaling({ numeric }: Columns, { centers, scales }: Scaling): readonly [number, number] {
	const at = numeric.findIndex(({ input }) => input === undefined);
	return at < 0 ? [0, 1] : [centers[at]!, scales[at]!];
}

/** Returns the map of a row's features, and the center and scale of its label. */
export function standardization(columns: Columns, { scaling, whitening }: Coordinates) {
	const write: WriteRow = ({ features }, into) => whitenRow(columns, whitening, features, into);
	const [center, scale] = labelScaling(columns, scaling);
	return { write, center, scale };
}

/**
 * Returns the parameters that predict from encoded records what `weights` predict from standardized ones.
 * @param model begins and ends with a dense layer that has a bias
 */
export function folded(
	model: Model,
	columns: Columns,
	{ scaling, whitening }: Coordinates,
	weights: Float32Array,
): Float32Array {
	const parameters = Float64Array.from(weights);
	const tensors = parameterLayout(model).map(({ offset, length }) =>
		parameters.subarray(offset, offset + length),
	);
	const [kernel, bias] = [tensors[0]!, tensors[1]!];
	for (const [unit, shift] of multiply(whitening.offset, kernel, columns.inputs).entries())
		bias[unit]! -= shift;
	for (const { first, size, matrixAt } of columns.blocks) {
		const rows = kernel.subarray(first * bias.length, (first + size) * bias.length);
		rows.set(multiply(whitening.matrix.subarray(matrixAt, matrixAt + size * size), rows, size));
	}
	const [center, scale] = labelScaling(columns, scaling);
	const [lastKernel, lastBias] = [tensors.at(-2)!, tensors.at(-1)!];
	lastKernel.set(lastKernel.map((value) => value * scale));
	lastBias.set(lastBias.map((value) => value * scale + center));
	return Float32Array.from(parameters);
}
