/**
 * A scan reads one participant's records block by block into a tally of bounded size. Tallies merge exactly, so blocks
 * can be read in any order and on any machine. Nothing that a scan finds leaves the organization.
 */
import { addTerms, emptyLayers, type Layers, roundedSums } from "#src/statistics/exactSummation.ts";
import type { StudyTable } from "./table.ts";

export interface Scan {
	/** The numbers of sums and of maxima. The default is 0. */
	readonly sums?: number;
	readonly maxima?: number;
	/** For each set of distinct values, how many of the smallest it keeps. */
	readonly sets?: readonly number[];
	/** Names a scan that finds the same in every round of its analysis, so that it need not be repeated. */
	readonly lasting?: string;
	/** @param block holds all rows of each of its units */
	add(block: StudyTable, tally: Tally): void;
}

/** Plain data. */
export interface Tally {
	readonly sums: Layers;
	readonly maxima: Float64Array;
	readonly sets: readonly { readonly limit: number; values: Float64Array }[];
}

export interface Findings {
	readonly sums: Float64Array;
	/** The maximum of no values is -Infinity. */
	readonly maxima: Float64Array;
	/** Each in ascending order. */
	readonly sets: readonly Float64Array[];
}

/** A local computation. It must be a deterministic function of its findings, from which each reader rebuilds it. */
export type Scans<Result> = Generator<Scan, Result, Findings>;

export function emptyTally({ sums = 0, maxima = 0, sets = [] }: Scan): Tally {
	return {
		sums: emptyLayers(sums),
		maxima: new Float64Array(maxima).fill(Number.NEGATIVE_INFINITY),
		sets: sets.map((limit) => ({ limit, values: new Float64Array(0) })),
	};
}

export function raiseMaximum({ maxima }: Tally, index: number, value: number): void {
	maxima[index] = Math.max(maxima[index]!, value);
}

/** @param values without NaN */
export function addToSet({ sets }: Tally, index: number, values: Float64Array): void {
	const set = sets[index]!;
	const all = new Float64Array(set.values.length + values.length);
	all.set(set.values);
	all.set(values, set.values.length);
	all.sort();
	set.values = all.filter((value, i) => value !== all[i - 1]).slice(0, set.limit);
}

/** Adds `other` to `tally`, in place. */
export function mergeTally(tally: Tally, other: Tally): void {
	for (const layer of other.sums) addTerms(tally.sums, layer);
	for (let i = 0; i < other.maxima.length; i++) raiseMaximum(tally, i, other.maxima[i]!);
	for (const [index, { values }] of other.sets.entries()) addToSet(tally, index, values);
}

export function findingsOf({ sums, maxima, sets }: Tally): Findings {
	return { sums: roundedSums(sums), maxima, sets: sets.map(({ values }) => values) };
}

/** Adds up `length` values of each block. */
export function* sumOverBlocks(
	length: number,
	valuesOf: (block: StudyTable) => ArrayLike<number>,
): Scans<Float64Array> {
	return (yield { sums: length, add: (block, { sums }) => addTerms(sums, valuesOf(block)) }).sums;
}

/** Runs scans over records in memory, as one block. */
export function scanTable<Result>(scans: Scans<Result>, table: StudyTable): Result {
	let step = scans.next();
	while (!step.done) {
		const tally = emptyTally(step.value);
		step.value.add(table, tally);
		step = scans.next(findingsOf(tally));
	}
	return step.value;
}

/** One participant's values of a sum without noise. */
export interface LocalValues {
	/** Returns the values of all records. Without `scans`, they must be the sum of the values of any blocks. */
	local(table: StudyTable): Float64Array;
	/** Computes the values of streamed records. */
	scans?(): Scans<Float64Array>;
}

export function scansOf(sum: LocalValues & { readonly length: number }): Scans<Float64Array> {
	return sum.scans?.() ?? sumOverBlocks(sum.length, (block) => sum.local(block));
}

/** Uses the same scans for records in memory. */
export function valuesFrom(scans: () => Scans<Float64Array>): LocalValues {
	return { local: (table) => scanTable(scans(), table), scans };
}
