/**
 * A boosted-splines model: an intercept, a piecewise-linear curve for each number, a table for each category, and trees.
 * Their sum is a record's scores. Its input is a record's codes (src/data/features/featureEncoder.ts).
 */
import { bucketOfNumber, bucketOfUnlisted } from "#src/data/features/buckets.ts";
import { type CycleName, placeInCycle } from "#src/data/features/timestamps.ts";
import type { Task } from "#src/learning/model.ts";
import type { BaselineHazard } from "#src/learning/survival/survivalForm.ts";
import { clampAll } from "#src/statistics/clamp.ts";
import { applyLink, binOf, type ColumnBins, edgesUpTo, type Tree } from "../../trees/model/treeModel.ts";
import { addTrees } from "./flatTrees.ts";

/** What a part of the model reads from one column. See {@link readSource}. */
export interface Source {
	/** The column's index in the schema. */
	readonly column: number;
	readonly reads: "value" | "category" | "bucket" | CycleName;
}

/** A function of a column's value that is linear between its knots, and flat beyond the outer ones. */
export interface Curve {
	readonly column: number;
	/** At least two strictly ascending float32 codes. */
	readonly knots: readonly number[];
	/** [knots, outputs], row-major. */
	readonly scores: readonly number[];
	/** The scores of a missing value, one for each output. */
	readonly missing: readonly number[];
	/** The estimated share of the records near each knot, and last that of the missing values. A share of few records is 0. */
	readonly shares: readonly number[];
	/** The codes between which nearly all values lie. The outer knots may lie beyond them. */
	readonly range: readonly [number, number];
}

/** A score for each frequent category, bucket of a number, or place in a cycle. */
export interface Table extends Source {
	/** Strictly ascending integers that {@link readSource} returns. */
	readonly keys: readonly number[];
	/** [keys, outputs], row-major. */
	readonly scores: readonly number[];
	/** The scores of any other key and of a missing value, one for each output. */
	readonly other: readonly number[];
	/** For a number's buckets: a score fades to 0 between its whole number and the next half, so that no prediction jumps. */
	readonly fades?: true | undefined;
	/** The share of the records with each key, and last that of all others. A share of few records is 0. */
	readonly shares: readonly number[];
}

/** A variable that trees split on. */
export interface TreeInput extends Source {
	/**
	 * If present, the input is `codes[i]` for the key `keys[i]`, and is missing for any other key. The keys are strictly
	 * ascending. An input with categorical bins always has a lookup.
	 */
	readonly lookup?: { readonly keys: readonly number[]; readonly codes: readonly number[] } | undefined;
}

/** Scores are the log-odds of the second class, the logits of all classes, a log hazard ratio, or a prediction. */
export interface BoostedSplinesModel {
	readonly task: Task | "survival";
	/** The number of columns in the schema. */
	readonly columns: number;
	/** One for each output. */
	readonly intercept: readonly number[];
	readonly curves: readonly Curve[];
	readonly tables: readonly Table[];
	readonly inputs: readonly TreeInput[];
	/** The bins of each input, at most 64 with the one for missing values. */
	readonly bins: readonly ColumnBins[];
	/** The `column` of a split is an index into `inputs` and `bins`. Leaf values are float32. */
	readonly trees: readonly Tree[];
	/** Present if a regression predicts exp(min(score, maxScore)). Otherwise its score is in the label's unit. */
	readonly logLink?: { readonly maxScore: number } | undefined;
	/** Present if a regression's predictions are clamped to this range. */
	readonly bounds?: readonly [number, number] | undefined;
	/** Present for survival. */
	readonly baseline?: BaselineHazard | undefined;
}

/**
 * Returns a code as float32, a category's code (-1 if it is missing, and below that for an unlisted value's bucket), a
 * whole number's bucket, or a timestamp's place in a cycle. Except for a category, NaN means that there is none.
 */
export function readSource(reads: Source["reads"], code: number): number {
	if (reads === "value") return Math.fround(code);
	if (reads === "category") return Number.isNaN(code) ? -1 : code;
	if (reads === "bucket") return bucketOfNumber(code) ?? Number.NaN;
	return Number.isFinite(code) ? placeInCycle(reads, code) : Number.NaN;
}

/** Returns the index of a key among ascending keys, or their number if it is not among them. */
export function findKey(keys: readonly number[], key: number): number {
	const index = edgesUpTo(keys, key) - 1;
	return index >= 0 && keys[index] === key ? index : keys.length;
}

/** Returns a value's position among the knots, from 0 to the last index. Its fraction is the weight of the next knot. */
export function locateOnKnots(knots: readonly number[], value: number): number {
	const next = edgesUpTo(knots, value);
	if (next === 0) return 0;
	if (next === knots.length) return next - 1;
	return next - 1 + (value - knots[next - 1]!) / (knots[next]! - knots[next - 1]!);
}

/** Returns the value of a trees' input, which is NaN if it is missing. */
export function readInput({ reads, lookup }: TreeInput, code: number): number {
	const key = readSource(reads, code);
	return lookup === undefined ? key : (lookup.codes[findKey(lookup.keys, key)] ?? Number.NaN);
}

/** Returns, for each column, the buckets of the unlisted categories that the model tells apart. */
export function listLearnedBuckets({ columns, tables, inputs }: BoostedSplinesModel): number[][] {
	const learned = Array.from({ length: columns }, (): number[] => []);
	const keyed = [...tables, ...inputs.map((input) => ({ ...input, keys: input.lookup?.keys ?? [] }))];
	for (const { column, reads, keys } of keyed)
		if (reads === "category") learned[column]!.push(...keys.flatMap((key) => bucketOfUnlisted(key) ?? []));
	return learned;
}

/** Adds a curve's scores for one code of its column, from the index `at` on. */
export function addCurve({ knots, scores, missing }: Curve, code: number, into: Float64Array, at = 0): void {
	const outputs = missing.length;
	if (Number.isNaN(code)) {
		for (let k = 0; k < outputs; k++) into[at + k]! += missing[k]!;
		return;
	}
	const position = locateOnKnots(knots, Math.fround(code));
	const knot = Math.min(Math.floor(position), knots.length - 2);
	const weight = position - knot;
	for (let k = 0; k < outputs; k++)
		into[at + k]! += (1 - weight) * scores[knot * outputs + k]! + weight * scores[(knot + 1) * outputs + k]!;
}

/** Adds a table's scores for one code of its column, from the index `at` on. */
export function addTable(
	{ reads, keys, scores, other, fades }: Table,
	code: number,
	into: Float64Array,
	at = 0,
): void {
	const nearest = fades ? Math.round(code) : code;
	const index = findKey(keys, readSource(reads, nearest));
	const weight = fades ? 1 - 2 * Math.abs(code - nearest) : 1;
	for (let k = 0; k < other.length; k++)
		into[at + k]! += index === keys.length ? other[k]! : weight * scores[index * other.length + k]!;
}

/**
 * @param codes [rows, columns]
 * @returns [rows, outputs], before the link
 */
function computeScores(model: BoostedSplinesModel, codes: ArrayLike<number>): Float64Array {
	const outputs = model.intercept.length;
	const rows = codes.length / model.columns;
	const scores = new Float64Array(rows * outputs);
	for (let at = 0; at < scores.length; at++) scores[at] = model.intercept[at % outputs]!;

	// One part at a time is faster than one row at a time, and adds each row's terms in the same order.
	const { columns, inputs } = model;
	for (const curve of model.curves)
		for (let row = 0; row < rows; row++)
			addCurve(curve, codes[row * columns + curve.column]!, scores, row * outputs);
	for (const table of model.tables)
		for (let row = 0; row < rows; row++)
			addTable(table, codes[row * columns + table.column]!, scores, row * outputs);
	const bins = new Uint16Array(rows * inputs.length);
	for (const [i, input] of inputs.entries())
		for (let row = 0; row < rows; row++)
			bins[row * inputs.length + i] = binOf(
				model.bins[i]!,
				readInput(input, codes[row * columns + input.column]!),
			);
	const binCount = Math.max(
		0,
		...model.bins.map(({ shares, edges }) => Math.max(shares.length, edges.length + 1)),
	);
	addTrees(model.trees, bins, scores, { outputs, binCount });
	return scores;
}

/**
 * @param codes [rows, columns]
 * @returns [rows, outputs]: the probability of the second class, of each class, or the value in the label's unit. A
 *   survival model returns its score, which `predictRisks` turns into risks.
 */
export function predict(model: BoostedSplinesModel, codes: ArrayLike<number>): Float64Array {
	const { task, logLink, bounds, intercept } = model;
	const scores = computeScores(model, codes);
	if (task === "survival" || task === "regression")
		return clampAll(
			logLink ? scores.map((score) => Math.exp(Math.min(score, logLink.maxScore))) : scores,
			bounds,
		);
	if (task === "binary") return scores.map((score) => 1 / (1 + Math.exp(-score)));
	for (let at = 0; at < scores.length; at += intercept.length)
		applyLink(task, scores.subarray(at, at + intercept.length));
	return scores;
}
