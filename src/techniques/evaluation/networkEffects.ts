/**
 * Each column's effect on a network's output: the network predicts along one column while the others stay typical. It uses
 * only the released model and public values, so it costs no privacy.
 */

import type { Interval } from "../../charts/scales.ts";
import type { CategoryName } from "../../data/features/codeNames.ts";
import type { CategoryColumn } from "../../data/features/featureColumns.ts";
import {
	type ColumnInputs,
	codeAt,
	FeatureEncoder,
	rangeOf,
	writeBits,
} from "../../data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { unitOf } from "../../learning/formats/describedRecords.ts";
import { widthOf } from "../../learning/measures/predictions.ts";
import { type Model, outputUnits, parameterCount } from "../../learning/model.ts";
import { clamp } from "../../statistics/clamp.ts";
import { sumOf } from "../../statistics/sumOf.ts";
import { type Spread, type TypicalInputs, typicalRecord } from "../training/quality/typicalInputs.ts";
import { Captions, type ExplainedBins, MIN_MISSING_SHARE } from "../trees/explanation/captions.ts";
import { axisOf, centred, type Explanation } from "../trees/explanation/effects.ts";
import { listCategoryCells, listParts, type ProbedPart } from "./partEffects.ts";

/** The values at which a number or date is predicted. */
const POINTS = 32;
/** Limits the memory for the probes, in inputs, and the work, in multiplications. */
const MAX = { inputs: 2 ** 23, work: 2 ** 32 };
/** The distance of a quantile from a whole number that it stands for, and of tied ones from each other over the bounds. */
const NEAR_WHOLE = 0.05;
const TIED = 1e-3;
/** The standard deviations of noise by which a share of missing values must stand out. Many columns each get a chance. */
const CLEAR_SHARE = 4;
/** A column of 0 and 1 has its center within this many mean absolute deviations of one of them, even if they are clipped. */
const FLAG_DEVIATIONS = 4;

/** A column's cells, the last of which is for missing or unlisted values, and a code for each. */
interface ProbedColumn extends ExplainedBins {
	readonly codes: readonly number[];
	/** Replaces a category in captions, with the values that its cells stand for. */
	readonly column?: CategoryColumn;
	/** Replaces a typical value that no record has. */
	readonly usualCode?: number;
	/** Below 1 if the records lie closer together than the probed values. */
	readonly importanceFactor?: number;
}

/** Returns why a network's columns have no effects to draw, or undefined if they have. */
export function whyUnexplained(model: Model, { features }: DatasetSchema): string | undefined {
	if (model.tensors !== undefined) return "the organizations' own trainers compute the model";
	if (model.inputShape !== undefined || model.layers.some(({ kind }) => kind === "embedding"))
		return "the model reads its inputs as an image or a sequence";
	const probes = probeCount(features);
	if (probes === 0) return "no column is a number, date or category";
	return isAffordable(model, probes) ? undefined : "the model has too many inputs or parameters";
}

function isAffordable(model: Model, probes: number): boolean {
	return probes * model.inputs <= MAX.inputs && probes * parameterCount(model) <= MAX.work;
}

/** Leaves out the buckets of codes, which `model.cells` limits. */
function probeCount(features: DatasetSchema["features"]): number {
	const { layout } = new FeatureEncoder(features);
	const cycles = layout.flatMap(({ cycles = [] }) => cycles);
	return sumOf(layout.map(cellCount)) + sumOf(cycles.map(({ size }) => size + 1));
}

function cellCount(part: ColumnInputs): number {
	if (part.kind === "oneHot") return part.values + 1;
	return part.kind === "scaled" ? POINTS + 1 : 0;
}

function partCells(parts: readonly ProbedPart[]): number {
	return sumOf(parts.map(({ column }) => column.values.length + 1));
}

/**
 * Returns the effects in descending order of importance. Requires that {@link whyUnexplained} has no objection.
 * @param score returns what {@link scoresOf} does
 * @param isLinear whether every curve is a straight line, so that any two of its points describe it
 * @param names of the categories that the network knows by their buckets
 * @returns undefined if the network's outputs are not finite
 * @throws what `score` throws
 */
export async function networkEffects(
	description: DatasetSchema,
	typical: TypicalInputs,
	score: (features: Float32Array) => Promise<Float64Array>,
	isLinear = false,
	names: readonly CategoryName[] = [],
): Promise<{ readonly explanation: Explanation; readonly captions: Captions } | undefined> {
	const encoder = new FeatureEncoder(description.features);
	const leastMissing = leastClearShare(encoder, typical);
	const columns = encoder.layout.map((_, column) =>
		probedColumn(encoder, column, typical, { leastMissing, isLinear }),
	);
	const parts = listParts(encoder, typical);
	const outputs = await score(probedRecords(encoder, typical, columns, parts));
	if (!outputs.every(Number.isFinite)) return undefined;

	const classes = description.label.kind === "class" ? description.label.classes.length : 0;
	const width = widthOf({ classes });
	let row = 0;
	const nextScores = (length: number) =>
		Array.from({ length }, () => outputs.subarray(row * width, ++row * width));
	const ofColumns = columns.map((probed) => ({ probed, scores: nextScores(probed.codes.length) }));
	const ofParts = parts.map(({ column, weights }) => {
		const probed: ProbedColumn = { column, codes: [], edges: [], shares: asShares(weights) };
		return { probed, scores: nextScores(weights.length) };
	});
	const scored = [...ofColumns, ...ofParts];
	const effects = scored.flatMap(({ probed, scores }, column) => {
		// A category that lists no value has one cell.
		if (scores.length < 2) return [];
		const byOutput = Array.from({ length: width }, (_, output) => scores.map((cell) => cell[output]!));
		const { effect } = centred([axisOf(column, probed, String)], byOutput);
		const { importanceFactor: factor = 1 } = probed;
		return [
			{
				...effect,
				importances: effect.importances.map((one) => factor * one),
				importance: factor * effect.importance,
			},
		];
	});
	const model = {
		kind: typical.isMeasured ? "network" : "unmeasured_network",
		task: classes === 0 ? "regression" : classes === 2 ? "binary" : "multiclass",
		bins: scored.map(({ probed }) => probed),
		intercept: new Array<number>(width).fill(0),
	} as const;
	return {
		explanation: { baseline: [], effects: effects.sort((a, b) => b.importance - a.importance) },
		captions: new Captions(
			model,
			{
				...description,
				features: {
					scale: encoder.scale,
					columns: scored.map(({ probed }, place) => probed.column ?? encoder.columns[place]!),
				},
			},
			names,
		),
	};
}

/** Returns a typical record for each cell of the columns, and then of the parts, with only that cell changed. */
function probedRecords(
	encoder: FeatureEncoder,
	typical: TypicalInputs,
	columns: readonly ProbedColumn[],
	parts: readonly ProbedPart[],
): Float32Array {
	const { layout, width } = encoder;
	const usual = typicalRecord(encoder, typical);
	const scratch = new Float32Array(width);
	// A number's or a day's curve leaves out what its code or its weekday adds.
	const write = (column: number, code: number, into: Float32Array, offset: number) => {
		const part = layout[column]!;
		if (part.kind !== "scaled") return encoder.write(column, code, into, offset);
		encoder.write(column, code, scratch);
		return into.set(
			scratch.subarray(part.first, part.first + (part.fill === undefined ? 1 : 2)),
			offset + part.first,
		);
	};
	for (const { firstBit } of layout) if (firstBit !== undefined) writeBits(undefined, usual, firstBit);
	for (const [column, { usualCode }] of columns.entries())
		if (usualCode !== undefined) write(column, usualCode, usual, 0);

	const rows = sumOf(columns.map(({ codes }) => codes.length)) + partCells(parts);
	const features = new Float32Array(rows * width);
	for (let row = 0; row < rows; row++) features.set(usual, row * width);
	let row = 0;
	for (const [column, { codes }] of columns.entries())
		for (const code of codes) write(column, code, features, row++ * width);
	for (const part of parts)
		for (let value = 0; value <= part.column.values.length; value++)
			part.write(value, features, row++ * width);
	return features;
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
			const mean = sumOf(row) / units;
			return row.map((logit) => logit - mean);
		}),
	);
}

/**
 * Returns the least share of missing values that is not just noise, whose size shows in the shares below zero. A false share
 * would dominate a column whose replacement value lies far from its records.
 */
function leastClearShare({ layout }: FeatureEncoder, { values }: TypicalInputs): number {
	const negative = layout
		.flatMap((part) => (part.kind === "scaled" && part.fill !== undefined ? [values[part.first + 1]!] : []))
		.filter((share) => share < 0);
	const noise = Math.sqrt(sumOf(negative.map((share) => share * share)) / Math.max(1, negative.length));
	return Math.max(MIN_MISSING_SHARE, CLEAR_SHARE * noise);
}

function probedColumn(
	encoder: FeatureEncoder,
	column: number,
	typical: TypicalInputs,
	{ leastMissing, isLinear }: { readonly leastMissing: number; readonly isLinear: boolean },
): ProbedColumn {
	const part = encoder.layout[column]!;
	const typicalAt = (offset: number) => typical.values[part.first + offset]!;
	const described = encoder.columns[column]!;
	if (described.kind === "category") {
		const { weights, ...cells } = listCategoryCells(described, part, typical);
		const usualCode =
			cells.codes[weights.reduce((most, weight, i) => (weight > weights[most]! ? i : most), 0)]!;
		// The typical record has no bucket yet.
		const needsBucket = typical.isMeasured && part.firstBit !== undefined;
		return { ...cells, ...(needsBucket && { usualCode }), edges: [], shares: asShares(weights) };
	}
	if (part.kind !== "scaled") return { codes: [], edges: [], shares: [] };

	const encoded = rangeOf(part.bounds, encoder.scale);
	const codeOf = (input: number) =>
		codeAt(
			part,
			part.bounds[0] + ((input - encoded[0]) / (encoded[1] - encoded[0])) * (part.bounds[1] - part.bounds[0]),
		);
	const missing = part.fill === undefined || typicalAt(1) < leastMissing ? 0 : Math.min(1, typicalAt(1));
	const withMissing = (weights: readonly number[]) => [
		...asShares(weights).map((share) => share * (1 - missing)),
		missing,
	];
	const centre = codeOf(typicalAt(0));
	if (encoder.columns[column]!.kind === "yes-no")
		return { codes: [0, 1, Number.NaN], edges: [0.5], shares: withMissing([1 - centre, centre]) };

	const quantiles = typical.quantiles?.get(part.first)?.map(codeOf) ?? [];
	const bounds = part.bounds.map((bound) => codeAt(part, bound)) as unknown as Interval;
	// Ties are judged by the bounds, which say nothing about a logarithmic number.
	const isSmall = part.isLogarithmic && quantiles.at(-1)! - quantiles[0]! < 1 - 2 * NEAR_WHOLE;
	const whole = isSmall ? undefined : wholeValues(quantiles, bounds);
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

	const spread = typical.spreads?.get(part.first);
	const flag =
		spread &&
		(isLinear || spread.isStraight) &&
		!part.isLogarithmic &&
		encoder.columns[column]!.kind === "number"
			? asFlag(
					{
						center: codeOf(spread.center),
						deviation: spread.deviation && codeOf(spread.deviation) - codeOf(0),
					},
					part.bounds,
				)
			: undefined;
	if (flag !== undefined)
		return {
			codes: [0, 1, Number.NaN],
			edges: [0.5],
			shares: withMissing([1 - flag.share, flag.share]),
			range: [-0.5, 1.5],
			importanceFactor: flag.importanceFactor,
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
		sumOf(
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

/**
 * Returns the share of ones, if a column with this spread could hold only 0 and 1. It may also hold fractions or small counts,
 * so its importance is limited to what the measured spread supports.
 */
function asFlag({ center, deviation }: Spread, [least, largest]: Interval) {
	if (least > 0 || largest < 1) return undefined;
	const share = clamp(center, 0, 1);
	const distance = Math.min(Math.abs(center), Math.abs(center - 1));
	if (deviation === undefined) {
		const isPossible = distance < NEAR_WHOLE || largest - least === 1;
		return isPossible ? { share, importanceFactor: 1 } : undefined;
	}

	// That of 0 and 1 is at most a half, before noise.
	const isNarrow = deviation < 0.6 && Math.abs(center - share) < NEAR_WHOLE;
	if (!isNarrow || distance > NEAR_WHOLE + FLAG_DEVIATIONS * deviation) return undefined;
	return { share, importanceFactor: Math.min(1, deviation / (2 * share * (1 - share))) };
}

/** Noise can make a measured share negative, or all of them. */
function asShares(weights: readonly number[]): number[] {
	const positive = weights.map((weight) => Math.max(0, weight));
	const total = positive.reduce((sum, weight) => sum + weight, 0);
	return positive.map((weight) => (total > 0 ? weight / total : 1 / weights.length));
}
