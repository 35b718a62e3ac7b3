/** Histograms of the scores by class, which describe only groups of at least the smallest cell. */
import { clamp } from "#src/statistics/clamp.ts";
import { normalCdf } from "#src/statistics/normal.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { type Scans, sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Moments } from "../regression/moments.ts";
import { classesOf, type Scored } from "./scores.ts";

export const BINS = 200;
/** The bins cover this many standard deviations on each side of the mean. The outer two also take the rest. */
const REACH = 4;

export type FindBin = (score: number) => number;

export function binOf(score: number, { mean, spread }: Moments): number {
	return clamp(Math.floor((BINS / 2) * (1 + (score - mean) / (REACH * spread || 1))), 0, BINS - 1);
}

/** Returns the score at which each bin after the first begins. */
export function listBinStarts({ mean, spread }: Moments): Float64Array {
	return Float64Array.from(
		{ length: BINS - 1 },
		(_, at) => mean + (REACH * spread || 1) * ((2 * (at + 1)) / BINS - 1),
	);
}

/** Returns each class's number of rows by bin. If it is pooled, each site smooths its own first, so the counts are approximate. */
export function* scoreHistogram(scored: Scored, findBin: FindBin): Steps<ExactSum, Float64Array[]> {
	const { records, isPooled } = scored;
	const classes = classesOf(scored);
	const length = classes.count * BINS;
	const byClass = (all: Float64Array) =>
		Array.from({ length: classes.count }, (_, one) => all.subarray(one * BINS, (one + 1) * BINS));
	function* scans(): Scans<Float64Array> {
		const sums = yield* sumOverBlocks(2 * length, (block) =>
			rowsAndUnits(block, classes.of(block), findBin, length),
		);
		const [rows, units] = [sums.slice(0, length), byClass(sums.subarray(length))];
		if (!isPooled) return rows;
		const { smallestCell } = scored.setting;
		return Float64Array.from(
			byClass(rows).flatMap((own, one) => [...smoothed(own, units[one]!, smallestCell)]),
		);
	}
	return byClass(yield { name: "scores", length, span: 2 * records, ...valuesFrom(scans) });
}

/** A person's rows of one class share one unit, so a sum of units never exceeds the number of persons. */
function rowsAndUnits(
	block: StudyTable,
	classes: Float64Array,
	findBin: FindBin,
	length: number,
): Float64Array {
	const [score, { unitStarts }] = [block.values("score"), block];
	const sums = new Float64Array(2 * length);
	for (let unit = 0; unit + 1 < unitStarts.length; unit++) {
		const [start, end] = [unitStarts[unit]!, unitStarts[unit + 1]!];
		const events = sumOf(classes.subarray(start, end));
		for (let row = start; row < end; row++) {
			const at = classes[row]! * BINS + findBin(score[row]!);
			sums[at]!++;
			sums[length + at]! += 1 / (classes[row] === 1 ? events : end - start - events);
		}
	}
	return sums;
}

/**
 * Joins neighboring bins into clusters of enough units, and replaces each with a normal curve of its size, mean and
 * variance. The result depends on nothing else.
 */
function smoothed(rows: Float64Array, units: Float64Array, smallestCell: number): Float64Array {
	const curves = new Float64Array(BINS);
	const isEnough = (start: number, end: number) => sumOf(units.subarray(start, end)) > smallestCell - 1e-6;
	for (const [start, end] of runsOf(BINS, isEnough)) {
		const size = sumOf(rows.subarray(start, end));
		const meanOf = (of: (bin: number) => number) =>
			sumOf(rows.subarray(start, end).map((count, offset) => count * of(start + offset))) / size;
		const mean = meanOf((bin) => bin);
		const spread = Math.sqrt(meanOf((bin) => (bin - mean) * (bin - mean))) || 1e-3;
		const shareBelow = (bin: number) =>
			bin === 0 ? 0 : bin === BINS ? 1 : normalCdf((bin - 0.5 - mean) / spread);
		for (let bin = 0; bin < BINS; bin++) curves[bin]! += size * (shareBelow(bin + 1) - shareBelow(bin));
	}
	return curves;
}

export type Run = readonly [start: number, end: number];

/** Splits the indices below `length` into the shortest runs that are enough. The last one also takes the rest. */
export function runsOf(length: number, isEnough: (start: number, end: number) => boolean): Run[] {
	const starts = [0];
	for (let end = 1; end <= length; end++) if (isEnough(starts.at(-1)!, end)) starts.push(end);
	return starts.slice(0, -1).map((start, at) => [start, at + 2 < starts.length ? starts[at + 1]! : length]);
}
