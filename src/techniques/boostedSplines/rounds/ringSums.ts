/**
 * Encodes a sum in the 64-bit ring, as an exact study does (study/rounds/exactSums.ts). The vector ends with a flag, which
 * is zero unless a participant's values exceeded their range. That participant sends random words instead.
 */
import { WIDE_BITS, wordCount } from "#crypto/masking/wideRing.ts";
import { systemWords } from "#src/privacy/samplers/randomWords.ts";
import { type Grid, wideCountGrid, wideGrid } from "../../study/rounds/exactGrids.ts";
import { FLAG_ELEMENTS } from "../../study/rounds/exactSums.ts";
import type { FitSum } from "../fit/contract.ts";

/** Returns the number of ring elements in the vector of a sum of this many values. */
export function countElements(values: number): number {
	return values + FLAG_ELEMENTS;
}

/** Returns one participant's words. */
export function encodeValues(sum: FitSum, values: Float64Array, participants: number): Uint32Array {
	if (values.length !== sum.length)
		throw new RangeError(`The sum "${sum.name}" has ${sum.length} values, not ${values.length}.`);
	const words = new Uint32Array(wordCount(countElements(sum.length), WIDE_BITS));
	if (!buildGrid(sum, participants).write(values, words)) systemWords(words);
	return words;
}

/** Returns the totals of all participants, or undefined if the values of one exceeded their range. */
export function decodeTotals(
	sum: FitSum,
	words: Uint32Array,
	participants: number,
): Float64Array | undefined {
	if (words.subarray(wordCount(sum.length, WIDE_BITS)).some((word) => word !== 0)) return undefined;
	const grid = buildGrid(sum, participants);
	const totals = new Float64Array(sum.length);
	for (let i = 0; i < totals.length; i++) totals[i] = grid.totalOf(words, i);
	return totals;
}

function buildGrid({ span, length }: FitSum, participants: number): Grid {
	if (span === "counts") return wideCountGrid(participants);
	return wideGrid(typeof span === "number" ? new Float64Array(length).fill(span) : span, participants);
}

/** The factor by which a repetition widens a sum's range. */
const WIDENING = 16;
export const MAX_WIDENINGS = 8;

/** Returns a sum with the range that it has after some repetitions. */
export function widenSum<Sum extends FitSum>(sum: Sum, widenings: number): Sum {
	const { span } = sum;
	if (span === "counts" || widenings === 0) return sum;
	let factor = 1;
	for (let i = 0; i < widenings; i++) factor *= WIDENING;
	return { ...sum, span: typeof span === "number" ? span * factor : span.map((one) => one * factor) };
}

/** Returns the words of a vector that holds only zeros. */
export function createWords(elements: number): Uint32Array {
	return new Uint32Array(wordCount(elements, WIDE_BITS));
}

/**
 * Returns a function that cuts the consecutive parts of a round's vector, without copying. Each part is one sum with its
 * own flag, so that a repetition of one does not change the others.
 */
export function cutParts(words: Uint32Array): (elements: number) => Uint32Array {
	let at = 0;
	return (elements) => {
		const start = at;
		at += wordCount(elements, WIDE_BITS);
		return words.subarray(start, at);
	};
}
