/**
 * Estimates the compute and memory cost of a DP-SGD step, and chooses between ghost norms and instantiated
 * gradients.
 */
import { GATES } from "./layerParameters.ts";
import type { Layer } from "./layers.ts";
import {
	chainShapes,
	inputShapeOf,
	type ShapedModel,
	sizeOf,
	type TensorShape,
	windowsOf,
} from "./shapes.ts";

/** A d x p kernel that is shared across a number of positions. */
export interface KernelSize {
	readonly positions: number;
	readonly d: number;
	readonly p: number;
}

/**
 * The cost, in multiplications, of writing, testing, squaring and summing one value of a per-example gradient
 * G.
 */
const PASSES = 32;

/**
 * Whether the ghost norm needs fewer multiplications per example than forming the gradients. Both methods
 * compute the sum over positions: either along with the gradients, or after the norms in double precision,
 * which takes twice as long. The published rule 2 T^2 < d p compares only memory.
 */
export function ghostIsCheaper({ positions, d, p }: KernelSize): boolean {
	return positions ** 2 * (d + p) + positions * d * p < PASSES * d * p;
}

/** Estimates how many values a DP-SGD step keeps per row, if `rows` of them form an example. */
export function exampleValues(model: ShapedModel, rows = 1): number {
	return chainValues(model.layers, inputShapeOf(model), rows);
}

/** Recurrent steps that a step's graph unrolls, over all layers. */
export function unrolledSteps(model: ShapedModel): number {
	const steps = (layers: readonly Layer[], input: TensorShape): number => {
		const shapes = chainShapes(layers, input);
		return layers.reduce((sum, layer, i) => {
			if (layer.kind === "residual") return sum + steps(layer.layers, shapes[i]!);
			return layer.kind === "recurrent" ? sum + shapes[i]![0] : sum;
		}, 0);
	};
	return steps(model.layers, inputShapeOf(model));
}

/** Returns the most tokens that one of the model's embeddings looks up for a row; 0 without embeddings. */
export function embeddedTokens(model: ShapedModel): number {
	const most = (layers: readonly Layer[], input: TensorShape): number => {
		const shapes = chainShapes(layers, input);
		const tokens = layers.map((layer, i) => {
			if (layer.kind === "residual") return most(layer.layers, shapes[i]!);
			return layer.kind === "embedding" ? shapes[i]![0] : 0;
		});
		return Math.max(0, ...tokens);
	};
	return most(model.layers, inputShapeOf(model));
}

function chainValues(layers: readonly Layer[], input: TensorShape, rows: number): number {
	const shapes = chainShapes(layers, input);
	return layers.reduce(
		(total, layer, i) =>
			total + 2 * sizeOf(shapes[i + 1]!) + gradientValues(layer, shapes[i]!, shapes[i + 1]!, rows),
		2 * sizeOf(input),
	);
}

/** Returns the number of values that a layer's norms and sums need in addition to its output and error. */
function gradientValues(layer: Layer, input: TensorShape, output: TensorShape, rows: number): number {
	const perRow = (positions: number, d: number, p: number) => perExample(rows * positions, d, p) / rows;
	switch (layer.kind) {
		case "dense":
			return rows === 1 ? 0 : perRow(1, input[0], layer.units);
		case "conv2d":
		case "depthwiseConv2d": {
			const { size, count } = windowsOf(layer, input as readonly [number, number, number]);
			const positions = sizeOf(count);
			const d = sizeOf(size) * input[2]!;
			const p = layer.kind === "conv2d" ? layer.filters : 1;
			return d * positions + Math.max(perExample(positions, d, p), perRow(positions, d, p));
		}
		case "embedding":
			return rows * input[0] ** 2 + 2 * sizeOf(output);
		case "recurrent": {
			const [steps, features] = input as readonly [number, number];
			const width = GATES[layer.cell] * layer.units;
			return 6 * steps * width + perRow(steps, features, width) + perRow(steps, layer.units, width);
		}
		case "residual":
			return chainValues(layer.layers, input, rows) + sizeOf(output);
		case "layerNorm":
		case "groupNorm":
			return 4 * sizeOf(output);
		default:
			return 0;
	}
}

function perExample(positions: number, d: number, p: number): number {
	return ghostIsCheaper({ positions, d, p }) ? 2 * positions ** 2 : d * p;
}
