/** Records as an analyst would hand them to a learner: numbers in their own unit, without bounds, and categories. */
import { BUCKETS, bucketOfBits } from "#src/data/features/buckets.ts";
import type { ColumnInputs, FeatureEncoder } from "#src/data/features/featureEncoder.ts";

export interface Variable {
	/** One for each row. A number is NaN where it is missing. A category is a level below `levels`, also where it is missing. */
	readonly values: Float64Array;
	/** 0 for a number. */
	readonly levels: number;
}

/** The training rows, followed by the rows to predict. Only the former have labels and folds. */
export interface Problem {
	readonly variables: readonly Variable[];
	/** 0 for a regression. */
	readonly classes: number;
	readonly labels: Float64Array;
	/** Each training row's fold, below {@link FOLDS}. The rows of a person share theirs. */
	readonly folds: Uint8Array;
}

/** The rows that a learner is fitted to, and those that it predicts. */
export interface Fold {
	readonly fitted: Int32Array;
	readonly predicted: Int32Array;
}

export const FOLDS = 5;

/** Reads a variable from a cell's code and its model inputs. */
type Reading = Pick<Variable, "levels"> & { read(code: number, inputs: Float64Array): number };

/** Returns the number of variables, which is what time and memory grow with. */
export function variableCount({ layout }: FeatureEncoder): number {
	return layout.flatMap(readingsOf).length;
}

/** @param codes row-major, as data/features/featureEncoder.ts defines them. The rows of the parts follow one another. */
export function variablesOf(encoder: FeatureEncoder, ...codes: readonly Float64Array[]): Variable[] {
	const { length: width } = encoder.layout;
	const rows = codes.reduce((sum, { length }) => sum + length, 0) / width;
	const inputs = new Float64Array(encoder.width);
	return encoder.layout.flatMap((part, column) => {
		const readings = readingsOf(part);
		const variables = readings.map(({ levels }) => ({ levels, values: new Float64Array(rows) }));
		let row = 0;
		for (const some of codes)
			for (let at = column; at < some.length; at += width, row++) {
				encoder.write(column, some[at]!, inputs);
				for (let i = 0; i < readings.length; i++)
					variables[i]!.values[row] = readings[i]!.read(some[at]!, inputs);
			}
		return variables;
	});
}

function readingsOf(part: ColumnInputs): Reading[] {
	const { first, firstBit, cycles = [] } = part;
	if (part.kind === "vector")
		return Array.from({ length: part.width }, (_, i) => ({
			levels: 0,
			read: (_, inputs) => inputs[first + i]!,
		}));

	// The bits of a bucket mean nothing one by one. Level 0 is a cell without a bucket.
	const bucketLevels = 1 + (firstBit === undefined ? 0 : BUCKETS);
	const bucket: Reading["read"] = (_, inputs) =>
		firstBit === undefined ? 0 : 1 + (bucketOfBits(inputs, firstBit) ?? -1);
	if (part.kind === "oneHot") {
		const { values: listed } = part;
		const read: Reading["read"] = (code, inputs) =>
			code >= 0 ? code : Number.isNaN(code) ? listed : listed + 1 + bucket(code, inputs);
		return [{ levels: listed + 1 + bucketLevels, read }];
	}

	return [
		{ levels: 0, read: (code) => code },
		...(firstBit === undefined ? [] : [{ levels: bucketLevels, read: bucket }]),
		...cycles.flatMap(({ first, size }): Reading[] => {
			const place: Reading["read"] = (_, inputs) => 1 + inputs.subarray(first, first + size).indexOf(1);
			// As a number too, so that a tree can take neighboring hours together.
			return [
				{ levels: size + 1, read: place },
				{ levels: 0, read: (code, inputs) => place(code, inputs) || Number.NaN },
			];
		}),
	];
}

/** Returns what a learner's output should be for a training row: the label, or 1 if the row is of that output's class. */
export function targetOf({ classes, labels }: Problem, row: number, output: number): number {
	return classes > 2 ? Number(labels[row] === output) : labels[row]!;
}

/** Turns row-major scores into outputs as in `Predictions`, by the identity, the logistic function or softmax. */
export function outputsOf(classes: number, scores: Float64Array): Float64Array {
	if (classes === 0) return scores.slice();
	const outputs = new Float64Array(scores.length);
	if (classes === 2) {
		for (let row = 0; row < scores.length; row++) outputs[row] = 1 / (1 + Math.exp(-scores[row]!));
		return outputs;
	}
	for (let first = 0; first < scores.length; first += classes) {
		let [largest, total] = [Number.NEGATIVE_INFINITY, 0];
		for (let at = first; at < first + classes; at++) largest = Math.max(largest, scores[at]!);
		for (let at = first; at < first + classes; at++) {
			outputs[at] = Math.exp(scores[at]! - largest);
			total += outputs[at]!;
		}
		for (let at = first; at < first + classes; at++) outputs[at]! /= total;
	}
	return outputs;
}

/** Returns the summed log loss, or half the summed squared error, of the outputs for some training rows. */
export function lossOf({ classes, labels }: Problem, rows: Int32Array, outputs: Float64Array): number {
	let loss = 0;
	for (let at = 0; at < rows.length; at++) {
		const label = labels[rows[at]!]!;
		if (classes === 0) loss += (outputs[at]! - label) ** 2 / 2;
		else {
			const own = classes > 2 ? outputs[at * classes + label]! : label ? outputs[at]! : 1 - outputs[at]!;
			loss -= Math.log(Math.max(own, Number.EPSILON));
		}
	}
	return loss;
}

/** Returns the scores of the best constant, one for each output. Half a record of each class keeps them finite. */
export function constantScores({ classes, labels }: Problem, rows: Int32Array): number[] {
	if (classes === 0) return [rows.reduce((sum, row) => sum + labels[row]!, 0) / rows.length];
	const counts = new Float64Array(classes).fill(0.5);
	for (const row of rows) counts[labels[row]!]!++;
	return classes === 2 ? [Math.log(counts[1]! / counts[0]!)] : Array.from(counts, Math.log);
}

/** Numbers the levels that some rows have, from 0. Any other level gets `count`. */
export function usedLevels({ values, levels }: Variable, rows: Int32Array) {
	const numbers = new Int32Array(levels).fill(-1);
	let count = 0;
	for (const row of rows) if (numbers[values[row]!] === -1) numbers[values[row]!] = count++;
	return { numbers: numbers.map((number) => (number < 0 ? count : number)), count };
}
