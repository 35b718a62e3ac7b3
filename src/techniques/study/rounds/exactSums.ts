/**
 * Sums without noise. A number is never split into limbs, because the sums of limbs reveal more than the total does.
 *
 * The last element is a flag, which is normally zero. A participant with a value beyond the span, or not finite, sends
 * uniformly random words, the flag included. Each participant can subtract its own words, so it learns whether another
 * one overflowed, but not which or how many. An overflow goes unnoticed with probability 2^-32.
 */

import { hasCode } from "#crypto/error.ts";
import { WIDE_BITS, wordCount } from "#crypto/masking/wideRing.ts";
import { systemWords } from "#src/privacy/samplers/randomWords.ts";
import type { ExactAnalysis, ExactSum, RowWeights } from "../contract/analysis.ts";
import { type Scans, scansOf } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { countGrid, type Grid, preciseGrid, realGrid, wideCountGrid, wideGrid } from "./exactGrids.ts";
import { type Request, type Requests, requirePlanned, type StudyBits, unusableTotals } from "./request.ts";

/** The factor by which a repetition widens the span. */
const WIDENING = 16;
const MAX_REPETITIONS_PER_SUM = 8;
/** The limit for all sums of one analysis together. */
export const MAX_REPETITIONS = 32;
export const FLAG_ELEMENTS = 1;

interface Ring {
	readonly participants: number;
	readonly bits: StudyBits;
}

/**
 * Encodes the sums of an exact analysis, and repeats those that overflow.
 * @throws AlthingError `study.overflow`, as {@link requirePlanned}, and whatever the analysis throws
 */
export function* exactRequests<Result>(
	analysis: ExactAnalysis<Result>,
	participants: number,
	weights?: RowWeights,
	bits: StudyBits = 32,
): Requests<Result> {
	const steps = analysis.steps(weights);
	let repetitionsLeft = MAX_REPETITIONS;
	let step = steps.next();
	for (let index = 0; !step.done; index++) {
		requirePlanned(step.value, index, analysis);
		if (elementsOf(step.value, bits) > analysis.maxLength) throw unusableTotals();
		const allowed = step.value.span === "counts" ? 0 : Math.min(MAX_REPETITIONS_PER_SUM, repetitionsLeft);
		const { totals, repetitions } = yield* summed(step.value, { participants, bits }, allowed);
		repetitionsLeft -= repetitions;
		step = steps.next(totals);
	}
	return step.value;
}

function* summed(
	sum: ExactSum,
	ring: Ring,
	maxRepetitions: number,
): Requests<{ readonly totals: Float64Array; readonly repetitions: number }> {
	for (let repetitions = 0, factor = 1; repetitions <= maxRepetitions; repetitions++, factor *= WIDENING) {
		const grid = gridOf(sum, ring, factor);
		const words = yield requestOf(sum, grid, factor, ring.bits);
		if (words.subarray(-wordCount(FLAG_ELEMENTS, ring.bits)).some((word) => word !== 0)) continue;
		const coarsening = ring.bits === WIDE_BITS ? factor / ring.participants : factor;
		if (coarsening !== 1) sum.widened?.(coarsening);
		return { totals: new Float64Array(sum.length).map((_, i) => grid.totalOf(words, i)), repetitions };
	}
	throw createRefusal("study.overflow/sum");
}

function requestOf(sum: ExactSum, grid: Grid, factor: number, bits: StudyBits): Request {
	const length = wordCount(elementsOf(sum, bits) + FLAG_ELEMENTS, bits);
	return {
		name: `${sum.name}, ${length} words, span times ${factor}`,
		length,
		valueCount: sum.length,
		scans: () => scannedValues(sum),
		encode(own, random = systemWords) {
			const words = new Uint32Array(length);
			const values = own instanceof Float64Array ? own : valuesOf(sum, own);
			if (values?.length !== sum.length || !grid.write(values, words, random)) random(words);
			return { words };
		},
	};
}

function valuesOf(sum: ExactSum, table: StudyTable): Float64Array | undefined {
	try {
		return sum.local(table);
	} catch {
		return undefined;
	}
}

/** As in memory, a failure counts as an overflow. What a limit of streaming does depends on the study's revision. */
function* scannedValues(sum: ExactSum): Scans<Float64Array> {
	try {
		return yield* scansOf(sum);
	} catch (error) {
		if (hasCode(error, "study.too_many_times")) throw error;
		return new Float64Array(sum.length).fill(Number.NaN);
	}
}

function elementsOf({ length, precise, span }: ExactSum, bits: StudyBits): number {
	return precise && span !== "counts" && bits !== WIDE_BITS ? 2 * length : length;
}

function gridOf({ span, length, precise }: ExactSum, { participants, bits }: Ring, factor: number): Grid {
	if (span === "counts") return (bits === WIDE_BITS ? wideCountGrid : countGrid)(participants);
	const stated = typeof span === "number" ? new Float64Array(length).fill(span) : span;
	const spans = stated.map((one) => one * factor);
	if (spans.length !== length || !spans.every((one) => one >= 0 && Number.isFinite(one)))
		throw unusableTotals();
	if (bits === WIDE_BITS) return wideGrid(spans, participants);
	return (precise ? preciseGrid : realGrid)(spans, participants);
}
