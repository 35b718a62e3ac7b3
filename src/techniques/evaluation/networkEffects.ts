/**
 * Each column's effect on a network's output: the network predicts along one column while the others stay typical. It uses
 * only the released model and public values, so it costs no privacy.
 */
import type { Interval } from "../../charts/scales.ts";
import { type ColumnInputs, FeatureEncoder, rangeOf } from "../../data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { unitOf } from "../../learning/formats/describedRecords.ts";
import { sum } from "../../learning/measures/arithmetic.ts";
import { widthOf } from "../../learning/measures/predictions.ts";
import { type Model, outputUnits, parameterCount } from "../../learning/model.ts";
import type { TypicalInputs } from "../training/quality/typicalInputs.ts";
import { Captions, type ExplainedBins } from "../trees/explanation/captions.ts";
import { axisOf, centred, type Explanation } from "../trees/explanation/effects.ts";

/** The values at which a number or date is predicted. */
const POINTS = 32;
/** Limits the memory for the probes, in inputs, and the work, in multiplications. */
const MAX = { inputs: 2 ** 23, work: 2 ** 32 };
/** The distance of a quantile from a whole number that it stands for, and of tied ones from each other over the bounds. */
const NEAR_WHOLE = 0.05;
const TIED = 1e-3;

/** A column's cells, the last of which is for missing or unlisted values, and a code for each. */
interface ProbedColumn extends ExplainedBins {
	readonly codes: readonly number[];
	/** Replaces a typical value that no record has. */
	readonly usualCode?: number;
}

/** Returns why a network's columns have no effects to draw, or undefined if they have. */
export function whyUnexplained(model: Model, { features }: DatasetSchema): string | undefined {
	if (model.tensors !== undefined) return "the organizations' own trainers compute the model";
	if (model.inputShape !== undefined || model.layers.some(({ kind }) => kind === "embedding"))
		return "the model reads its inputs as an image or a sequence";
	const probes = new FeatureEncoder(features).layout.reduce((sum, part) => sum + cellCount(part), 0);
	if (probes === 0) return "none is a number, date or category";
	const isLarge = probes * model.inputs > MAX.inputs || probes * parameterCount(model) > MAX.work;
	return isLarge ? "the model has too many inputs or parameters" : undefined;
}

function cellCount(part: ColumnInputs): number {
	if (part.kind === "oneHot") return part.values + 1;
	return part.kind === "scaled" ? POINTS + 1 : 0;
}

/**
 * Returns the effects in descending order of importance. Requires that {@link whyUnexplained} has no objection.
 * @param score returns what {@link scoresOf} does
 * @returns undefined if the network's outputs are not finite
 * @throws what `score` throws
 */
export async function networkEffects(
	description: DatasetSchema,
	typical: TypicalInputs,
	score: (features: Float32Array) => Promise<Float64Array>,
): Promise<{ readonly explanation: Explanation; readonly captions: Captions } | undefined> {
	const encoder = new FeatureEncoder(description.features);
	const columns = encoder.layout.map((_, column) => probedColumn(encoder, column, typical));
	const probes = columns.flatMap(({ codes }, column) => codes.map((code) => ({ column, code })));
	const usual = typical.values.slice();
	for (const [column, { usualCode }] of columns.entries())
		if (usualCode !== undefined) encoder.write(column, usualCode, usual);
	const features = new Float32Array(probes.length * encoder.width);
	for (const [row, { column, code }] of probes.entries()) {
		features.set(usual, row * encoder.width);
		encoder.write(column, code, features, row * encoder.width);
	}

	const outputs = await score(features);
	if (!outputs.every(Number.isFinite)) return undefined;

	const classes = description.label.kind === "class" ? description.label.classes.length : 0;
	const width = widthOf({ classes });
	let row = 0;
	const effects = columns.flatMap((probed, column) => {
		const scores = probed.codes.map(() => outputs.subarray(row * width, ++row * width));
		if (scores.length === 0) return [];
		const byOutput = Array.from({ length: width }, (_, output) => scores.map((cell) => cell[output]!));
		return [centred([axisOf(column, probed, String)], byOutput).effect];
	});
	const model = {
		kind: typical.isMeasured ? "network" : "unmeasured_network",
		task: classes === 0 ? "regression" : classes === 2 ? "binary" : "multiclass",
		bins: columns,
		intercept: new Array<number>(width).fill(0),
	} as const;
	return {
		explanation: { baseline: [], effects: effects.sort((a, b) => b.importance - a.importance) },
		captions: new Captions(model, description),
	};
}

/** Converts a network's logits to each row's value in the label's unit, its log-odds, or its logits less their mean. */
export function scoresOf(model: Model, description: DatasetSchema, logits: Float32Array): Float64Array {
	const units = outputUnits(model);
	const { factor, offset } = unitOf(description) ?? { factor: 1, offset: 0 };
	if (units === 1) return Float64Array.from(logits, (logit) => factor * logit + offset);

	const rows = Array.from({ length: logits.length / units }, (_, row) => [
		...logits.subarray(row * units, (row + 1) * units),
	]);
	if (units === 2) return Float64Array.from(rows, ([first, second]) => second! - first!);
	return Float64Array.from(
		rows.flatMap((row) => {
			const mean = sum(row) / units;
			return row.map((logit) => logit - mean);
		}),
	);
}

function probedColumn(encoder: FeatureEncoder, column: number, typical: TypicalInputs): ProbedColumn {
	const part = encoder.layout[column]!;
	const typicalAt = (offset: number) => typical.values[part.first + offset]!;
	if (part.kind === "oneHot") {
		const codes = [...Array(part.values + 1).keys()];
		return { codes, edges: [], shares: asShares(codes.map(typicalAt)) };
	}
	if (part.kind !== "scaled") return { codes: [], edges: [], shares: [] };

	const encoded = rangeOf(part.bounds, encoder.scale);
	const codeOf = (input: number) =>
		part.bounds[0] + ((input - encoded[0]) / (encoded[1] - encoded[0])) * (part.bounds[1] - part.bounds[0]);
	const missing = part.fill === undefined ? 0 : Math.min(1, Math.max(0, typicalAt(1)));
	const withMissing = (weights: readonly number[]) => [
		...asShares(weights).map((share) => share * (1 - missing)),
		missing,
	];
	const centre = codeOf(typicalAt(0));
	if (encoder.columns[column]!.kind === "yes-no")
		return { codes: [0, 1, Number.NaN], edges: [0.5], shares: withMissing([1 - centre, centre]) };

	const quantiles = typical.quantiles?.get(part.first)?.map(codeOf) ?? [];
	const whole = wholeValues(quantiles, part.bounds);
	if (whole !== undefined)
		return {
			codes: [...whole, Number.NaN],
			usualCode: Math.round(centre),
			edges: whole.slice(1).map((value) => value - 0.5),
			shares: withMissing(
				whole.map((value) => 0.5 + quantiles.filter((one) => Math.round(one) === value).length),
			),
			range: [whole[0]! - 0.5, whole.at(-1)! + 0.5],
		};

	const range = typical.ranges.get(part.first)!.map(codeOf) as unknown as Interval;
	const along = (share: number) => range[0] + share * (range[1] - range[0]);
	const codes = Array.from({ length: POINTS }, (_, point) => along((point + 0.5) / POINTS));
	const edges = codes.slice(1).map((_, point) => along((point + 1) / POINTS));
	// Without quantiles, a bell around the typical value stands in for the records' distribution, to rank the columns.
	const deviation = (range[1] - range[0]) / 5;
	const weights =
		quantiles.length > 0
			? sharesBetween(edges, quantiles)
			: codes.map((code) => Math.exp(-(((code - centre) / deviation) ** 2) / 2));
	return { codes: [...codes, Number.NaN], edges, shares: withMissing(weights), range };
}

/** Returns the weight of each cell between and around the edges, if equally many records lie between any two quantiles. */
function sharesBetween(edges: readonly number[], quantiles: readonly number[]): number[] {
	const below = (edge: number) =>
		sum(
			quantiles
				.slice(1)
				.map((end, i) => (edge >= end ? 1 : Math.max(0, (edge - quantiles[i]!) / (end - quantiles[i]!)))),
		);
	const running = [0, ...edges.map(below), quantiles.length - 1];
	return running.slice(1).map((share, cell) => share - running[cell]!);
}

/**
 * Returns the values of a column of few whole numbers, such as 0 and 1, which shows in quantiles that gather at them. No
 * record lies between these values, so the model's curve there is only noise.
 */
export function wholeValues(quantiles: readonly number[], [least, largest]: Interval): number[] | undefined {
	const near = quantiles.filter((quantile) => Math.abs(quantile - Math.round(quantile)) < NEAR_WHOLE);
	if (2 * near.length <= quantiles.length) return undefined;

	const [first, last] = [Math.round(quantiles[0]!), Math.round(quantiles.at(-1)!)];
	// Small fractions are all near zero too, but they do not coincide.
	const isTied = quantiles.at(-1)! - quantiles[0]! < TIED * (largest - least);
	if (last - first >= POINTS || (first === last && !isTied)) return undefined;

	// Nearly all records have one value, so it is compared with a neighbor.
	const start = first === last && first > 0 ? first - 1 : first;
	const values = Array.from({ length: Math.max(2, last - first + 1) }, (_, i) => start + i);
	return values.every((value) => value >= least && value <= largest) ? values : undefined;
}

/** Noise can make a measured share negative, or all of them. */
function asShares(weights: readonly number[]): number[] {
	const positive = weights.map((weight) => Math.max(0, weight));
	const total = positive.reduce((sum, weight) => sum + weight, 0);
	return positive.map((weight) => (total > 0 ? weight / total : 1 / weights.length));
}
