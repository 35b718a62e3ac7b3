/** An analysis as the ring sees it: a generator of requests for words, whichever encoding is behind them. */

import type { FillWords } from "#src/privacy/samplers/randomWords.ts";
import type { ExactSum, NoisedSum } from "../contract/analysis.ts";
import type { Scans } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import type { StudyRefusal } from "../findings/table.ts";

/** An exact study always has 64 bits. A value takes one word of the 32-bit ring, and two words of the 64-bit ring. */
export type StudyBits = 32 | 64;

/** A sum without noise. */
export interface Request {
	/** Equal at all nodes that agree on the step and its encoding. */
	readonly name: string;
	/** The number of words. */
	readonly length: number;
	/** The number of values that {@link scans} returns. */
	readonly valueCount: number;
	/** Computes this participant's values, without noise, from streamed records. */
	scans(): Scans<Float64Array>;
	/**
	 * Returns this participant's words. It never throws, because dropping out would reveal something about the records.
	 * @param own the records in memory, or the result of {@link scans}
	 * @param random defaults to the system's generator
	 */
	encode(own: StudyTable | Float64Array, random?: FillWords): EncodedPart;
}

export interface EncodedPart {
	readonly words: Uint32Array;
}

/** Yields requests, receives their totals in the ring, and returns the analysis's result. */
export type Requests<Result> = Generator<Request, Result, Uint32Array>;

const NO_RECORDS: StudyTable = {
	rows: 0,
	values: () => new Float64Array(0),
	codes: () => new Float64Array(0),
	outside: () => 0,
	unitStarts: Uint32Array.of(0),
	organization: 0,
};

/**
 * Checks a sum against the plan, and runs it on no records. An error that public values cause is thus raised at every
 * node alike, before any record is read.
 * @param index the number of sums that the analysis has had
 * @throws AlthingError `study.too_many_sums`, `study.failed`
 */
export function requirePlanned(
	sum: ExactSum | NoisedSum,
	index: number,
	{ maxSums, maxLength }: { readonly maxSums: number; readonly maxLength: number },
): void {
	if (index >= maxSums) throw createRefusal("study.too_many_sums", { maxSums });
	if (!(Number.isInteger(sum.length) && sum.length >= 0 && sum.length <= maxLength)) throw unusableTotals();
	sum.local(NO_RECORDS);
}

export function unusableTotals(): StudyRefusal {
	return createRefusal("study.failed/totals");
}
