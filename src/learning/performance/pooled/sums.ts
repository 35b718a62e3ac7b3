/** The sums of a pooled evaluation. Each organization computes its part from its own rows, and sees only the totals. */
import { runPass, type ScoredRows } from "../localRows.ts";
import type { Pass, Statistic } from "../passes.ts";
import { layOutPasses, type Results } from "../sideBySide.ts";

export interface GroupedRows extends ScoredRows {
	/** Each row's subgroup, or -1 for none. */
	readonly groups?: Int32Array | undefined;
}

export interface PooledSum {
	/** Identifies the step. It is hashed, so do not rename a released one. */
	readonly name: string;
	readonly length: number;
	/**
	 * For each value, a power of two that bounds one organization's part. The totals need a resolution of 2^-46 of it or
	 * finer. Only the variance of an estimate that the rows hardly determine can exceed it.
	 */
	readonly spans: Float64Array;
	/** Returns the values of some rows. Those of disjoint units add up. */
	local(rows: GroupedRows): Float64Array;
}

export type PooledSteps<Result> = Generator<PooledSum, Result, Float64Array>;

export type View = (rows: GroupedRows) => ScoredRows;

/** Divided by the number of rows, this is the span of a variance. */
const VARIANCE_SPAN = 2 ** 28;

/** Returns the smallest power of two that is at least the value, from 2^-200 to 2^200. */
export function roundUpToPowerOfTwo(value: number): number {
	let power = 1;
	for (let step = 0; step < 200 && power < value; step++) power *= 2;
	for (let step = 0; step < 200 && power / 2 >= value; step++) power /= 2;
	return power;
}

/** Returns the spans of a pass over `records` rows, each of which adds at most `maxPerRow` to a sum on average. */
export function listSpans(
	{ length, variances = [] }: Pass,
	records: number,
	maxPerRow: number,
): Float64Array {
	const spans = new Float64Array(length).fill(roundUpToPowerOfTwo(records * maxPerRow));
	for (const { start, end } of variances)
		spans.fill(roundUpToPowerOfTwo(VARIANCE_SPAN / records), start, end);
	return spans;
}

/** Sums one pass over a view of the rows. */
export function* sumPass(
	name: string,
	pass: Pass,
	view: View,
	spans: Float64Array,
): PooledSteps<Float64Array> {
	return yield { name, length: pass.length, spans, local: (rows) => runPass(view(rows), pass) };
}

/** Answers each pass of a statistic. @param sum gets the pass and its number, from 1 */
export function* answerPasses<Result>(
	statistic: Statistic<Result>,
	sum: (pass: Pass, number: number) => PooledSteps<Float64Array>,
): PooledSteps<Result> {
	let step = statistic.next();
	for (let number = 1; !step.done; number++) step = statistic.next(yield* sum(step.value, number));
	return step.value;
}

/** Advances several computations in shared sums, which are as long as all of theirs together. */
export function* sumTogether<const All extends readonly PooledSteps<unknown>[]>(
	all: All,
): PooledSteps<Results<All>> {
	const steps = all.map((one) => one.next());
	for (;;) {
		const { parts, length } = layOutPasses(steps);
		if (parts.length === 0) return steps.map(({ value }) => value) as Results<All>;

		const join = (read: (sum: PooledSum) => Float64Array) => {
			const joined = new Float64Array(length);
			for (const { pass, start } of parts) joined.set(read(pass), start);
			return joined;
		};
		const totals = yield {
			name: parts.length === 1 ? parts[0]!.pass.name : `${parts[0]!.pass.name} and ${parts.length - 1} more`,
			length,
			spans: join(({ spans }) => spans),
			local: (rows) => join((sum) => sum.local(rows)),
		};
		for (const { index, start, end } of parts) steps[index] = all[index]!.next(totals.subarray(start, end));
	}
}

/** Answers every sum from one organization's rows alone. */
export function runLocally<Result>(rows: GroupedRows, steps: PooledSteps<Result>): Result {
	let step = steps.next();
	while (!step.done) step = steps.next(step.value.local(rows));
	return step.value;
}
