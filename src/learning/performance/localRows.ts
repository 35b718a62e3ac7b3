/** Predictions and outcomes that are held in memory, and the passes over them. */
import { sumOf } from "../../statistics/sumOf.ts";
import type { Pass, Row, Statistic } from "./passes.ts";

/** One array for each field of a {@link Row}, all of the same length. */
export interface ScoredRows {
	/** One array for each output. */
	readonly predictions: readonly Float64Array[];
	readonly outcomes: Float64Array;
	readonly times?: Float64Array | undefined;
	readonly entries?: Float64Array | undefined;
	readonly scores?: Float64Array | undefined;
	/** Without them, each row has the weight 1. */
	readonly weights?: Float64Array | undefined;
	/** Consecutive rows with the same value are one unit. Without them, the rows are independent. */
	readonly units?: Float64Array | undefined;
}

export function selectValues(values: Float64Array, indices: Uint32Array): Float64Array {
	const selected = new Float64Array(indices.length);
	for (let i = 0; i < indices.length; i++) selected[i] = values[indices[i]!]!;
	return selected;
}

/** Returns a copy of the rows with these indices, in that order. */
export function selectRows(rows: ScoredRows, indices: Uint32Array): ScoredRows {
	return buildRows(rows, (read) => selectValues(read(rows)!, indices));
}

/** @param parts at least one, all with the same fields */
export function concatenateRows(parts: readonly ScoredRows[]): ScoredRows {
	return buildRows(parts[0]!, (read) => {
		const all = new Float64Array(sumOf(parts.map(({ outcomes }) => outcomes.length)));
		let start = 0;
		for (const part of parts) {
			all.set(read(part)!, start);
			start += part.outcomes.length;
		}
		return all;
	});
}

type ReadField = (rows: ScoredRows) => Float64Array | undefined;

/** Builds each array that `like` has. */
function buildRows(like: ScoredRows, build: (read: ReadField) => Float64Array): ScoredRows {
	const buildOptional = (read: ReadField) => read(like) && build(read);
	return {
		predictions: like.predictions.map((_, output) => build((rows) => rows.predictions[output])),
		outcomes: build((rows) => rows.outcomes),
		times: buildOptional((rows) => rows.times),
		entries: buildOptional((rows) => rows.entries),
		scores: buildOptional((rows) => rows.scores),
		weights: buildOptional((rows) => rows.weights),
		units: buildOptional((rows) => rows.units),
	};
}

/** Splits the first rows of a row-major matrix into columns. */
export function splitColumns(
	matrix: ArrayLike<number>,
	width: number,
	rows = matrix.length / width,
): Float64Array[] {
	return Array.from({ length: width }, (_, column) => {
		const values = new Float64Array(rows);
		for (let row = 0; row < values.length; row++) values[row] = matrix[row * width + column]!;
		return values;
	});
}

/**
 * Returns the number of each row's unit, counted from `first`.
 * @param starts each unit's first row, followed by the number of rows
 */
export function numberUnits(starts: ArrayLike<number>, first = 0): Float64Array {
	const units = new Float64Array(starts[starts.length - 1] ?? 0);
	for (let unit = 0; unit + 1 < starts.length; unit++)
		units.fill(first + unit, starts[unit], starts[unit + 1]);
	return units;
}

/** Returns weights with which each unit counts once: each of its k consecutive rows gets 1 / k. */
export function weighUnitsEqually(units: Float64Array): Float64Array {
	const weights = new Float64Array(units.length);
	for (let start = 0, end = 1; end <= units.length; end++) {
		if (units[end] === units[start]) continue;
		weights.fill(1 / (end - start), start, end);
		start = end;
	}
	return weights;
}

/** Makes every pass that a statistic asks for. */
export function runOnRows<Result>(rows: ScoredRows, statistic: Statistic<Result>): Result {
	let step = statistic.next();
	while (!step.done) step = statistic.next(runPass(rows, step.value));
	return step.value;
}

/** Returns the sums of one pass. */
export function runPass(rows: ScoredRows, pass: Pass): Float64Array {
	const sums = new Float64Array(pass.length);
	visitRows(rows, openParts(pass, sums));
	return sums;
}

function openParts(pass: Pass, sums: Float64Array): ((row: Row) => void)[] {
	if (pass.parts === undefined) return [pass.open(sums)];
	return pass.parts.flatMap(({ pass: part, start, end }) => openParts(part, sums.subarray(start, end)));
}

const BLOCK_ROWS = 256;

/** Each visitor takes a block of rows at a time, which keeps its code and its tables in the processor's cache. */
function visitRows(rows: ScoredRows, visitors: readonly ((row: Row) => void)[]): void {
	const { length } = rows.outcomes;
	const block = Array.from(
		{ length: Math.min(BLOCK_ROWS, length) },
		(): Row => ({
			predictions: new Float64Array(rows.predictions.length),
			outcome: Number.NaN,
			time: Number.NaN,
			entry: Number.NEGATIVE_INFINITY,
			score: Number.NaN,
			weight: 1,
			endsUnit: true,
		}),
	);
	for (let first = 0; first < length; first += BLOCK_ROWS) {
		const size = Math.min(BLOCK_ROWS, length - first);
		for (let i = 0; i < size; i++) fillRow(block[i]!, rows, first + i);
		for (const visit of visitors) for (let i = 0; i < size; i++) visit(block[i]!);
	}
}

function fillRow(row: Row, rows: ScoredRows, at: number): void {
	const { predictions, outcomes, times, entries, scores, weights, units } = rows;
	for (let output = 0; output < predictions.length; output++)
		row.predictions[output] = predictions[output]![at]!;
	row.outcome = outcomes[at]!;
	if (times !== undefined) row.time = times[at]!;
	if (entries !== undefined) row.entry = entries[at]!;
	if (scores !== undefined) row.score = scores[at]!;
	if (weights !== undefined) row.weight = weights[at]!;
	if (units !== undefined) row.endsUnit = units[at] !== units[at + 1];
}
