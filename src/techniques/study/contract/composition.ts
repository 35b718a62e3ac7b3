/** Builds exact analyses from others: on a view of the records, and several in the same rounds. */

import { sizeOf, writtenInto } from "#crypto/encoding/byteParts.ts";
import type { ExactSum, Steps } from "./analysis.ts";
import { type Scan, type Scans, scansOf } from "./scan.ts";
import type { StudyTable } from "./table.ts";

/** Derives a table from a participant's records, or from a block of them. A unit's rows must depend on no other unit. */
export type View = (table: StudyTable) => StudyTable;

/** Returns the same view, which derives each table once, so that the frames of its designs stay cached. */
export function cachedView<Value extends object>(
	view: (table: StudyTable) => Value,
): (table: StudyTable) => Value {
	const derived = new WeakMap<StudyTable, Value>();
	return (table) => derived.getOrInsertComputed(table, view);
}

/** Yields what `change` makes of each sum or scan of a computation. */
export function* mapSteps<Step, Result, Totals>(
	steps: Generator<Step, Result, Totals>,
	change: (step: Step) => Step,
): Generator<Step, Result, Totals> {
	let step = steps.next();
	while (!step.done) step = steps.next(yield change(step.value));
	return step.value;
}

/** Takes every sum of `steps` over a view of the records. */
export function overView<Result>(steps: Steps<ExactSum, Result>, view: View): Steps<ExactSum, Result> {
	const viewOf = cachedView(view);
	const scanOf = (scan: Scan): Scan => ({ ...scan, add: (block, tally) => scan.add(viewOf(block), tally) });
	return mapSteps(steps, (sum) => ({
		...sum,
		local: (table) => sum.local(viewOf(table)),
		...(sum.scans && { scans: () => mapSteps(scansOf(sum), scanOf) }),
	}));
}

/**
 * Lets streamed records be scanned before every sum of `steps`.
 * @param first returns what to do with each block before the sum reads it
 */
export function afterScans<Result>(
	steps: Steps<ExactSum, Result>,
	first: () => Scans<(block: StudyTable) => void>,
): Steps<ExactSum, Result> {
	return mapSteps(steps, (sum) => {
		function* scans(): Scans<Float64Array> {
			const prepare = yield* first();
			return yield* mapSteps(scansOf(sum), (scan) => ({
				...scan,
				add(block, tally) {
					prepare(block);
					scan.add(block, tally);
				},
			}));
		}
		return { ...sum, scans };
	});
}

/**
 * Advances several computations in shared sums, which are as long as all of theirs together. Counts are summed apart
 * from other values, so a computation waits while another one counts.
 * @param scope keeps their lasting scans apart from those of the analysis's other calls
 * @throws whatever the first of them throws
 */
export function together<First, Second>(
	pair: readonly [Steps<ExactSum, First>, Steps<ExactSum, Second>],
	scope?: string,
): Steps<ExactSum, [First, Second]>;
export function together<Result>(
	all: readonly Steps<ExactSum, Result>[],
	scope?: string,
): Steps<ExactSum, Result[]>;
export function* together<Result>(
	all: readonly Steps<ExactSum, Result>[],
	scope = "",
): Steps<ExactSum, Result[]> {
	const steps = all.map((one) => one.next());
	for (;;) {
		const pending = steps.flatMap((step, index) => (step.done ? [] : [{ index, sum: step.value }]));
		if (pending.length === 0) return steps.map(({ value }) => value as Result);

		const counts = pending.filter(({ sum }) => sum.span === "counts");
		const parts = counts.length > 0 ? counts : pending;
		const totals = yield joinedSum(parts, scope);

		let start = 0;
		for (const { index, sum } of parts) {
			steps[index] = all[index]!.next(totals.slice(start, start + sum.length));
			start += sum.length;
		}
	}
}

/** Marks every sum of `steps` as one that no disclosure guard follows. */
export function pastGuards<Result>(steps: Steps<ExactSum, Result>): Steps<ExactSum, Result> {
	return mapSteps(steps, (sum) => ({ ...sum, isPastGuards: true }));
}

/**
 * Lets the sums of `side` travel with those of `main` that are past its guards. Any that are left follow it. The sums are
 * as long as both together, and `side` must have no lasting scans.
 */
export function* alongside<Main, Side>(
	main: Steps<ExactSum, Main>,
	side: Steps<ExactSum, Side>,
	organizations: number,
): Steps<ExactSum, [Main, Side]> {
	let step = main.next();
	let other = side.next();
	while (!step.done) {
		const sum = step.value;
		if (other.done || !sum.isPastGuards || (sum.span === "counts" && other.value.span !== "counts")) {
			step = main.next(yield sum);
			continue;
		}

		const [own, carried] = yield* carry(sum, other.value, organizations);
		step = main.next(own);
		if (carried !== undefined) other = side.next(carried);
	}

	while (!other.done) other = side.next(yield other.value);
	return [step.value, other.value];
}

/** The span of counts among other values. As a power of two, it puts integers on the grid of the 64-bit ring. */
const COUNT_SPAN = 2 ** 32;

/** Returns the totals of both sums, but none for counts that a wider span has blurred. */
export function* carry(
	sum: ExactSum,
	other: ExactSum,
	organizations: number,
): Steps<ExactSum, [Float64Array, Float64Array | undefined]> {
	let widening = 1;
	const widened = (factor: number) => {
		widening = factor;
	};
	const isMixed = other.span === "counts" && sum.span !== "counts";
	const carried = isMixed ? { ...other, span: COUNT_SPAN, widened } : other;
	const joined = joinedSum([sum, carried].map((one, index) => ({ index, sum: one })));
	const totals = yield { ...joined, name: `${sum.name} + ${other.name}`, isPastGuards: true };

	const [own, rest] = [totals.slice(0, sum.length), totals.slice(sum.length)];
	if (!isMixed) return [own, rest];
	const isExact = COUNT_SPAN * preciseRounding(widening, organizations) < 0.5;
	return [own, isExact ? rest.map(Math.round) : undefined];
}

/** Bounds a total's rounding error, as a share of its span. Each participant rounds to a step of at most span / 2^46. */
export function preciseRounding(widening: number, organizations: number): number {
	return (widening * organizations ** 2) / 2 ** 47;
}

function joinedSum(
	parts: readonly { readonly index: number; readonly sum: ExactSum }[],
	scope?: string,
): ExactSum {
	const sums = parts.map(({ sum }) => sum);
	const spanOf = ({ span, length }: ExactSum) =>
		span instanceof Float64Array ? span : new Float64Array(length).fill(span as number);
	function* scans(): Scans<Float64Array> {
		const values: Float64Array[] = [];
		for (const { index, sum } of parts)
			values.push(yield* scope === undefined ? scansOf(sum) : scopedScans(scansOf(sum), `${scope}${index}`));
		return concatenated(values);
	}
	return {
		name: `${sums[0]!.name} and ${sums.length - 1} more`,
		length: sums.reduce((all, { length }) => all + length, 0),
		span: sums[0]!.span === "counts" ? "counts" : concatenated(sums.map(spanOf)),
		widened(factor) {
			for (const sum of sums) sum.widened?.(factor);
		},
		local: (table) => concatenated(sums.map((sum) => sum.local(table))),
		...(sums.some((sum) => sum.scans) && { scans }),
	};
}

/** Renames the lasting scans, so that they are not taken for those of another computation. */
export function scopedScans<Result>(scans: Scans<Result>, scope: string): Scans<Result> {
	return mapSteps(scans, (scan) => (scan.lasting ? { ...scan, lasting: `${scope} ${scan.lasting}` } : scan));
}

function concatenated(parts: readonly Float64Array[]): Float64Array {
	return writtenInto(new Float64Array(sizeOf(parts)), parts);
}
