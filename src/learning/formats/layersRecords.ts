/**
 * Converts a record's codes to a model's features, in layers that TensorFlow.js has: what
 * data/features/featureEncoder.ts computes. TensorFlow.js has no texts, so records come as codes, [batch,
 * columns]: a category as its place in the public list, a date as days since 1970-01-01.
 *
 * Everything is made of ramps, clip(factor (code - offset)) in [0, 1]: a scaled number is one, a category is the
 * difference of two steps, and a missing value is what lies below any number that there is.
 *
 * No layer has a calendar, a hash or a logarithm. A model that needs one takes its encoded inputs, [batch, inputs], and
 * its metadata has their rules.
 */
import { AlthingError } from "#crypto/error.ts";
import { columnsOf, hasRichColumns } from "../../data/features/featureColumns.ts";
import { FeatureEncoder, inputCount, rangeOf } from "../../data/features/featureEncoder.ts";
import { derivationJson, needsDerivation } from "./derivationJson.ts";
import { type DescribedRecords, rehearsalMark, unitOf } from "./describedRecords.ts";
import type { KerasLayer } from "./kerasLayers.ts";
import { inputsJson } from "./recordsJson.ts";

/** The placeholder for a missing value. NaN would propagate through the whole record. */
const MISSING = -1e38;
/** A bound below every value that a record can hold. */
const LOWEST = -1e30;

/** The name prefix of layers that process records and are not part of the model. */
export const RECORDS = "records_";

export interface LayerWithWeights extends KerasLayer {
	readonly name: string;
	/** The weights, under their Keras names. */
	readonly weights: readonly {
		readonly name: string;
		readonly shape: readonly number[];
		readonly values: Float32Array;
	}[];
}

/** The function clip(factor (code - offset)) of one column, and its contribution to the model's inputs. */
interface Ramp {
	readonly column: number;
	readonly offset: number;
	readonly factor: number;
	readonly adds: readonly { readonly input: number; readonly times: number }[];
}

/** Returns the record metadata that `model.getUserDefinedMetadata()` exposes. */
export function recordCodes(records: DescribedRecords, outputs: readonly string[]): object {
	const columns = needsDerivation(records) ? undefined : columnsOf(records.features);
	return {
		...(hasRichColumns(records.features) ? inputsJson(records) : { columns, missing: MISSING }),
		outputs,
		derivation: derivationJson(records),
		...rehearsalMark(records),
	};
}

/** Returns how many numbers the model takes for a record. */
export function takenWidth({ features }: DescribedRecords): number {
	return hasRichColumns(features) ? inputCount({ features }) : columnsOf(features).length;
}

/** Layers from [batch, {@link takenWidth}] to [batch, ...inputShape]. */
export function featureLayers(
	{ features }: DescribedRecords,
	inputShape: readonly number[],
): LayerWithWeights[] {
	const encoder = new FeatureEncoder(features);
	const { columns, width, layout, scale } = encoder;
	const base = new Float32Array(width);
	const ramps: Ramp[] = layout.flatMap((part, column) => {
		const { first } = part;
		if (part.kind === "vector")
			throw new AlthingError(
				"learning.unsupported_layer",
				"A model of text or images has no TensorFlow.js format. Export it as ONNX.",
			);
		if (part.kind === "oneHot") {
			base[first + part.values] = 1;
			// Ramp k rises between indices k - 1 and k, turning its own input on and the previous one off.
			return Array.from({ length: part.values + 1 }, (_, place): Ramp => {
				const before = place === 0 ? part.values : place - 1;
				const adds = [
					{ input: first + place, times: 1 },
					{ input: first + before, times: -1 },
				];
				return { column, offset: place - 1, factor: 1, adds };
			});
		}
		const [least, largest] = part.bounds;
		const [low, high] = rangeOf(part.bounds, scale);
		const times = high - low;
		base[first] = low;
		const value = { column, offset: least, factor: 1 / (largest - least), adds: [{ input: first, times }] };
		if (part.fill === undefined) return [value];
		const filled = (part.fill - least) / (largest - least);
		const adds = [
			{ input: first, times: times * filled },
			{ input: first + 1, times: 1 },
		];
		return [value, { column, offset: LOWEST, factor: 1 / LOWEST, adds }];
	});
	const scaled = [
		affine(
			"scaled",
			ramps.map(({ factor }) => factor),
			ramps.map(({ offset }) => offset),
		),
		layer("clamped", "ReLU", { max_value: 1 }),
	];
	const arranged =
		inputShape.length === 1 ? [] : [layer("arranged", "Reshape", { target_shape: inputShape })];
	if (hasRichColumns(features))
		return [layer("encoded", "Activation", { activation: "linear" }), ...arranged];
	// Purely numeric features need no matrix, which would be large for images.
	if (layout.every((part) => part.kind === "scaled" && part.fill === undefined)) {
		const isUnit = ramps.every(({ adds: [added] }, i) => added!.times === 1 && base[i] === 0);
		// low + (high - low) x, as (high - low) (x - offset).
		const times = ramps.map(({ adds: [added] }) => added!.times);
		const mapped = affine(
			"mapped",
			times,
			times.map((factor, i) => -base[i]! / factor),
		);
		return [...scaled, ...(isUnit ? [] : [mapped]), ...arranged];
	}
	const spread = new Float32Array(columns.length * ramps.length);
	const gathered = new Float32Array(ramps.length * width);
	ramps.forEach(({ column, adds }, ramp) => {
		spread[column * ramps.length + ramp] = 1;
		for (const { input, times: share } of adds) gathered[ramp * width + input]! += share;
	});
	return [
		dense("columns", [columns.length, ramps.length], spread, new Float32Array(ramps.length)),
		...scaled,
		dense("inputs", [ramps.length, width], gathered, base),
		...arranged,
	];
}

/** Returns the layers that convert a regression output to the label's unit; none for classification. */
export function labelLayers(records: DescribedRecords): LayerWithWeights[] {
	const unit = unitOf(records);
	if (unit === undefined) return [];
	const scale = (name: string, factor: number, offset: number) =>
		dense(name, [1, 1], Float32Array.of(factor), Float32Array.of(offset));
	if (records.clampedTo === undefined) return [scale("label", unit.factor, unit.offset)];

	const [least, largest] = records.clampedTo;
	return [
		scale("excess", unit.factor, unit.offset - least),
		layer("bounded", "ReLU", { max_value: largest - least }),
		scale("label", 1, least),
	];
}

function layer(
	name: string,
	className: string,
	config: Readonly<Record<string, unknown>>,
	weights: LayerWithWeights["weights"] = [],
): LayerWithWeights {
	return { name: RECORDS + name, class_name: className, config, weights };
}

function dense(
	name: string,
	shape: readonly [number, number],
	kernel: Float32Array,
	bias: Float32Array,
): LayerWithWeights {
	return layer(name, "Dense", { units: shape[1], activation: "linear", use_bias: true }, [
		{ name: "kernel", shape, values: kernel },
		{ name: "bias", shape: [shape[1]], values: bias },
	]);
}

/** Computes factor (value - offset) per column, as a batch normalization with fixed public statistics. */
function affine(name: string, factor: readonly number[], offset: readonly number[]): LayerWithWeights {
	const shape = [factor.length];
	return layer(name, "BatchNormalization", { axis: -1, epsilon: 0, center: true, scale: true }, [
		{ name: "gamma", shape, values: Float32Array.from(factor) },
		{ name: "beta", shape, values: new Float32Array(factor.length) },
		{ name: "moving_mean", shape, values: Float32Array.from(offset) },
		{ name: "moving_variance", shape, values: new Float32Array(factor.length).fill(1) },
	]);
}
