/**
 * Sums without noise. A number is never split into limbs, because the sums of limbs reveal more than the total does.
 *
 * The last element is a flag, which is normally zero. A participant with a value beyond the span, or not finite, sends
 * uniformly random words, the flag included. Each participant can subtract its own words, so it learns whether another
 * one overflowed, but not which or how many. An overflow goes unnoticed with probability 2^-64.
 */

import { unlessThrown } from "#crypto/error.ts";
import { WIDE_BITS, wordCount } from "#crypto/masking/wideRing.ts";
import { systemWords } from "#src/privacy/samplers/randomWords.ts";
import type { ExactAnalysis, ExactSum, RowWeights } from "../contract/analysis.ts";
import { createRefusal } from "../findings/shared.ts";
import { containedScans } from "./containedScans.ts";
import { type Grid, wideCountGrid, wideGrid } from "./exactGrids.ts";
import { type Request, type Requests, requirePlanned, unusableTotals } from "./request.ts";

/** The factor by which a repetition widens the span. */
const WIDENING = 16;
const MAX_REPETITIONS_PER_SUM = 8;
/** The limit for all sums of one analysis together. */
export const MAX_REPETITIONS = 32;
export const FLAG_ELEMENTS = 1;

/**
 * Encodes the sums of an exact analysis, and repeats those that overflow.
 * @throws AlthingError `study.overflow`, as {@link requirePlanned}, and whatever the analysis throws
 */
export function* exactRequests<Result>(
	analysis: ExactAnalysis<Result>,
	participants: number,
	weights?: RowWeights,
): Requests<Result> {
	const steps = analysis.steps(weights);
	let repetitionsLeft = MAX_REPETITIONS;
	let step = steps.next();
	for (let index = 0; !step.done; index++) {
		requirePlanned(step.value, index, analysis);
		const allowed = step.value.span === "counts" ? 0 : Math.min(MAX_REPETITIONS_PER_SUM, repetitionsLeft);
		const { totals, repetitions } = yield* summed(step.value, participants, allowed);
		repetitionsLeft -= repetitions;
		step = steps.next(totals);
	}
	return step.value;
}

function* summed(
	sum: ExactSum,
	participants: number,
	maxRepetitions: number,
): Requests<{ readonly totals: Float64Array; readonly repetitions: number }> {
	for (let repetitions = 0, factor = 1; repetitions <= maxRepetitions; repetitions++, factor *= WIDENING) {
		const grid = gridOf(sum, participants, factor);
		const words = yield requestOf(sum, grid, factor);
		if (words.subarray(-wordCount(FLAG_ELEMENTS, WIDE_BITS)).some((word) => word !== 0)) continue;
		const coarsening = factor / participants;
		if (coarsening !== 1) sum.widened?.(coarsening);
		return { totals: new Float64Array(sum.length).map((_, i) => grid.totalOf(words, i)), repetitions };
	}
	if (!sum.isDispensable) throw createRefusal("study.overflow/sum");
	return { totals: new Float64Array(sum.length).fill(Number.NaN), repetitions: maxRepetitions };
}

function requestOf(sum: ExactSum, grid: Grid, factor: number): Request {
	const length = wordCount(sum.length + FLAG_ELEMENTS, WIDE_BITS);
	return {
		name: `${sum.name}, ${length} words, span times ${factor}`,
		length,
		valueCount: sum.length,
		scans: () => containedScans(sum),
		encode(own, random = systemWords) {
			const words = new Uint32Array(length);
			const values = own instanceof Float64Array ? own : unlessThrown(() => sum.local(own));
			if (values?.length !== sum.length || !grid.write(values, words)) random(words);
			return { words };
		},
	};
}

function gridOf({ span, length }: ExactSum, participants: number, factor: number): Grid {
	if (span === "counts") return wideCountGrid(participants);
	const stated = typeof span === "number" ? new Float64Array(length).fill(span) : span;
	const spans = stated.map((one) => one * factor);
	if (spans.length !== length || !spans.every((one) => one >= 0 && Number.isFinite(one)))
		throw unusableTotals();
	return wideGrid(spans, participants);
}
