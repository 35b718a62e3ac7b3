/** Sums with distributed Gaussian noise: clipping, integer encoding and noise shares. ../README.md has the proof. */
import { WIDE_BITS, wordCount } from "../../../../crypto/masking/wideRing.ts";
import { addGaussian } from "../../../privacy/mechanisms/gaussian.ts";
import { type GaussianSampler, tableGaussian } from "../../../privacy/samplers/tableGaussian.ts";
import { residuesOf, signedSums } from "../../../privacy/signedSums.ts";
import { addTerms, type Layers } from "../../../statistics/exactSummation.ts";
import type { NoisedSum, PrivateAnalysis } from "../contract/analysis.ts";
import { type Scans, scanTable } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { type Request, type Requests, requirePlanned, type StudyBits, unusableTotals } from "./request.ts";

/** The encoding and noise of one analysis. All but `mu` are in integer units. */
export interface AnalysisNoise {
	/** The length of a vector at the clipping bound. */
	readonly scale: number;
	/** The L2 sensitivity of each sum at one participant. */
	readonly sensitivity: number;
	/** The bound on a participant's coordinates before noise. */
	readonly coordinateBound: number;
	/** For each sum, the standard deviation of one participant's noise share. */
	readonly sigmasLocal: readonly number[];
	/** As in {@link PrivateAnalysis.steps}. It counts every share in the sum, and the accountant only the honest ones. */
	readonly mu: number;
}

/** The steps per clipping bound in which units are added. Equal units round alike, so more units need finer steps. */
const FINE_SCALE = 2 ** 36;
/** A 32-bit plan allows for the coarser steps of builds without `large-studies`. */
const PLANNED_FINE_SCALE = { 32: 2 ** 22, 64: FINE_SCALE } as const;
/** The sum of this many units is exact in a double. */
const UNITS_PER_DOUBLE = 2 ** 16;
/** Up to this size, floating-point error moves a participant's coordinate by at most 1/4. */
export const MAX_COORDINATE = 2 ** 49;
/** Covers floating-point error in a norm of up to 2^20 coordinates, and in rescaling a total. */
const MARGIN = 1 + 2 ** -20;
/** Within this range, underflow cannot hide a relevant part of a norm. */
const MIN_BOUND = 1e-100;
const MAX_BOUND = 1e100;

/** Bounds the L2 distance between the results of {@link integersOf} with and without one unit. */
export function sensitivityOf(scale: number, length: number, bits: StudyBits): number {
	const rounding = bits === WIDE_BITS ? 1.5 : 1;
	return (scale + Math.sqrt(length) * (rounding + scale / (2 * PLANNED_FINE_SCALE[bits]))) * MARGIN;
}

/**
 * Encodes the sums of a differentially private analysis.
 * @param samplerOf returns the sampler for a standard deviation
 * @throws AlthingError as {@link requirePlanned}, and whatever the analysis throws
 */
export function* noisedRequests<Result>(
	analysis: PrivateAnalysis<Result>,
	noise: AnalysisNoise,
	samplerOf: (sigma: number) => GaussianSampler = tableGaussian,
	bits: StudyBits = 32,
): Requests<Result> {
	const steps = analysis.steps(noise.mu);
	// Consecutive sums often have the same noise, and building a sampler takes milliseconds.
	let sampler: GaussianSampler | undefined;
	let step = steps.next();
	for (let index = 0; !step.done; index++) {
		const sum = step.value;
		requirePlanned(sum, index, { maxSums: noise.sigmasLocal.length, maxLength: analysis.maxLength });
		if (!(sum.bound >= MIN_BOUND && sum.bound <= MAX_BOUND)) throw unusableTotals();
		const sigma = noise.sigmasLocal[index]!;
		const words = yield requestOf(sum, noise, bits, () => {
			if (sampler?.sigma !== sigma) sampler = samplerOf(sigma);
			return sampler;
		});
		step = steps.next(signedSums(words, bits).map((total) => (total / noise.scale) * sum.bound));
	}
	return step.value;
}

function requestOf(
	sum: NoisedSum,
	noise: AnalysisNoise,
	bits: StudyBits,
	samplerOf: () => GaussianSampler,
): Request {
	function* scans(): Scans<Float64Array> {
		return (yield { sums: sum.length, add: (block, { sums }) => addUnits(sum, block, sums) }).sums;
	}
	return {
		name: `${sum.name}, ${sum.length} values`,
		length: wordCount(sum.length, bits),
		valueCount: sum.length,
		scans,
		encode(own, random) {
			const totals = own instanceof Float64Array ? own : scanTable(scans(), own);
			const integers = integersOf(totals, noise);
			const sampler = samplerOf();
			addGaussian(
				integers,
				{ name: "study", isShare: true, sensitivity: noise.sensitivity, sampler },
				random,
			);
			return { words: residuesOf(integers, bits), samplerDistance: sampler.totalVariationDistance };
		},
	};
}

/** Converts the sum of all of this participant's clipped vectors from fine steps to integer units. */
function integersOf(totals: Float64Array, { scale, coordinateBound }: AnalysisNoise): Float64Array {
	return totals.map((total) =>
		Math.max(-coordinateBound, Math.min(coordinateBound, Math.round((total / FINE_SCALE) * scale))),
	);
}

/** Adds the clipped vector of each of a table's units, exactly. */
function addUnits(sum: NoisedSum, table: StudyTable, sums: Layers): void {
	const totals = new Float64Array(sum.length);
	const vector = new Float64Array(sum.length);
	const { unitStarts } = table;
	const write = writerOf(sum, table);
	for (let unit = 0; unit + 1 < unitStarts.length; unit++) {
		try {
			write(unitStarts[unit]!, unitStarts[unit + 1]!, vector);
			addClipped(vector, sum.bound, totals);
		} catch {
			// The unit counts as zeros, like one whose vector is not finite.
		}
		vector.fill(0);
		if ((unit + 1) % UNITS_PER_DOUBLE > 0) continue;
		addTerms(sums, totals);
		totals.fill(0);
	}
	addTerms(sums, totals);
}

function writerOf(sum: NoisedSum, table: StudyTable): ReturnType<NoisedSum["local"]> {
	try {
		return sum.local(table);
	} catch {
		return () => {};
	}
}

/** Adds a unit's vector in steps of `bound / FINE_SCALE`, unless its norm is not finite. */
function addClipped(vector: Float64Array, bound: number, totals: Float64Array): void {
	let squares = 0;
	for (let i = 0; i < vector.length; i++) squares += vector[i]! * vector[i]!;
	if (!(squares > 0 && squares < Number.POSITIVE_INFINITY)) return;
	const factor = FINE_SCALE / Math.max(bound, Math.sqrt(squares));
	for (let i = 0; i < vector.length; i++) totals[i]! += Math.floor(vector[i]! * factor + 0.5);
}
