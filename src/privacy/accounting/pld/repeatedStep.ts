/**
 * Epsilon of one step that is repeated, asked again after every round. The step's spectrum is computed once for a range
 * of counts; an answer then only raises its lowest frequencies to a power.
 *
 * Upper bounds alone. An answer depends on its question, never on what was asked before.
 */
import { leavesOf } from "../accountant.ts";
import type { PrivacyEvent } from "../events.ts";
import { OUTWARD, roundingOf } from "./composedLoss.ts";
import { firstSpacing, NODE_DENSITY, type RepeatedStep, TAIL_SHARE } from "./composition.ts";
import { Cumulants, leastOverScale } from "./cumulants.ts";
import { type Direction, discretised } from "./discretise.ts";
import { folded, reversed, SpectralTail } from "./fewFrequencies.ts";
import { fftOf } from "./fft.ts";
import { countedPairs } from "./mechanisms.ts";
import { decreasingRoot } from "./root.ts";

/** Ranges of counts end at 32, 128, 512, ... */
const FIRST_RANGE = 32;
const RANGE_GROWTH = 4;
/** A grid is fine enough if its bound exceeds the true epsilon by about this, relatively. */
const TOLERANCE = 2e-4;
/** Of delta. The allowance for rounding is the same on every grid, so comparing grids does not show what it costs. */
const MOST_ROUNDING_SHARE = 5e-3;
const SPACING_FACTORS = [8, 4, 2, 1, 0.5, 0.25];
const DIRECTIONS = ["remove", "add"] as const;
const MOST_POINTS = 1 << 18;
/** With more frequencies a whole composition is as fast. */
const MOST_FREQUENCIES = 4096;
/** Each takes up to 200 KB. */
const MOST_RANGES = 64;

type EpsilonOfCount = (count: number, delta: number) => number | undefined;

/** Oldest first. */
const ranges = new Map<string, EpsilonOfCount>();

/**
 * An upper bound on the epsilon of a sampled Gaussian step and its repetitions, a record being added or removed.
 * @param delta in (0, 1)
 * @returns undefined for any other event, and where this way is no faster than `pldEpsilon` or less tight
 */
export function repeatedStepEpsilon(event: PrivacyEvent, delta: number): number | undefined {
	const [only, ...others] = leavesOf(event, 1);
	if (only?.event.kind !== "poissonSampled" || others.length > 0) return undefined;
	const { event: noise, samplingProbability } = only.event;
	if (noise.kind !== "gaussian" || !(delta > 0 && delta < 1)) return undefined;
	if (roundingOf(only.count) > MOST_ROUNDING_SHARE * delta) return undefined;
	const counted = countedPairs(only, "addRemove");
	if (counted.kind !== "pairs") return undefined;

	let count = FIRST_RANGE;
	while (count < only.count) count *= RANGE_GROWTH;
	// A job's delta shrinks a little with every round, by what its samplers are charged.
	const leastDelta = 2 ** Math.floor(Math.log2(delta));
	const key = `${samplingProbability}/${noise.noiseMultiplier}/${count}/${leastDelta}`;
	let range = ranges.get(key);
	if (range === undefined) {
		range = rangeOf({ ...counted.pairs[0]!, count }, leastDelta);
		if (ranges.size >= MOST_RANGES) ranges.delete(ranges.keys().next().value ?? "");
		ranges.set(key, range);
	}
	return range(only.count, delta);
}

/**
 * Epsilon for counts up to that of `longest`, on the coarsest grid that is tight in the middle of the range. Every grid
 * gives an upper bound, whose excess falls with the square of the spacing: it is a third of the last change.
 */
function rangeOf(longest: RepeatedStep, leastDelta: number): EpsilonOfCount {
	let coarser = Number.POSITIVE_INFINITY;
	for (const factor of SPACING_FACTORS) {
		const spectra = DIRECTIONS.map((direction) => stepSpectrum(longest, direction, leastDelta, factor));
		if (!spectra.every((spectrum) => spectrum !== undefined)) break;
		const epsilon = epsilonOf(spectra, longest.count / 2, leastDelta);
		if (epsilon === undefined) break;
		if (Math.abs(coarser - epsilon) <= 3 * TOLERANCE * epsilon)
			return (count, delta) => epsilonOf(spectra, count, delta);
		coarser = epsilon;
	}
	return () => undefined;
}

/** One step's upper distribution, on a window that holds its composition for every count of a range. */
interface StepSpectrum {
	/** Of the frequencies 0, 1, ... */
	readonly logModulus: Float64Array;
	readonly phase: Float64Array;
	/** The largest `logModulus` of this and all higher frequencies, those that are not kept included. */
	readonly logModulusFrom: Float64Array;
	/** The window: `size` losses from firstIndex * spacing on. */
	readonly firstIndex: number;
	readonly spacing: number;
	readonly size: number;
	/** Largest finite loss of one step. */
	readonly largestLoss: number;
	/** Mass of one step at infinite loss. */
	readonly infinity: number;
	/** log of the most mass that a composition has above the window. */
	readonly logTail: number;
}

/** @returns undefined if the window has too many points */
function stepSpectrum(
	longest: RepeatedStep,
	direction: Direction,
	leastDelta: number,
	spacingFactor: number,
): StepSpectrum | undefined {
	const { components, count } = longest;
	const scale = firstSpacing([longest], direction);
	const spacing = scale.spacing * spacingFactor;
	const grid = { spacing, offset: 0, density: NODE_DENSITY / spacingFactor, centre: scale.centres[0]! };
	const logTail = Math.log(leastDelta * TAIL_SHARE);
	const { upper } = discretised(components[0]!, direction, grid, logTail - Math.log(count));
	const cumulants = new Cumulants([{ distribution: upper, offset: 0, count }], spacing);
	// Chernoff bounds. The cumulant of fewer steps lies between 0 and that of the most.
	const reach = (sign: number) =>
		leastOverScale((t) => (Math.max(0, cumulants.at(sign * t)) - logTail) / t, 1).value / spacing;
	const firstIndex = -Math.ceil(reach(-1));
	const size = 2 ** Math.ceil(Math.log2(reach(1) - firstIndex + 2));
	if (!(size <= MOST_POINTS)) return undefined;

	const re = folded(upper.index, upper.mass, size);
	const im = new Float64Array(size);
	fftOf(size).forward(re, im);
	const kept = Math.min(MOST_FREQUENCIES, size / 2) + 1;
	const logModulus = new Float64Array(kept);
	const phase = new Float64Array(kept);
	const logModulusFrom = new Float64Array(kept);
	for (let k = size / 2, largest = 0; k >= 0; k--) {
		const position = reversed(k, size);
		const square = re[position]! ** 2 + im[position]! ** 2;
		largest = Math.max(largest, square);
		if (k >= kept) continue;
		logModulus[k] = 0.5 * Math.log(square);
		phase[k] = Math.atan2(im[position]!, re[position]!);
		logModulusFrom[k] = 0.5 * Math.log(largest);
	}
	const ends = { largestLoss: upper.index.at(-1)! * spacing, infinity: upper.infinity, logTail };
	return { logModulus, phase, logModulusFrom, firstIndex, spacing, size, ...ends };
}

/** The larger epsilon of both directions. */
function epsilonOf(directions: readonly StepSpectrum[], count: number, delta: number): number | undefined {
	let epsilon = 0;
	for (const step of directions) {
		// Adding a record has bounded losses, which over few steps stay below the epsilon of removing one.
		if (count * step.largestLoss <= epsilon && count * step.infinity <= delta) continue;
		const deltaAt = deltaCurve(step, count);
		if (deltaAt === undefined) return undefined;
		if (deltaAt(epsilon) <= delta) continue;
		const top = (step.firstIndex + step.size) * step.spacing;
		epsilon = decreasingRoot((at) => Math.log(deltaAt(at) / delta), epsilon, top, { relative: 1e-7 });
		if (!(deltaAt(epsilon) <= delta)) return undefined;
	}
	return epsilon * OUTWARD;
}

/** An upper bound on delta at any epsilon >= 0; undefined if the composition has too many frequencies. */
function deltaCurve(step: StepSpectrum, count: number): ((epsilon: number) => number) | undefined {
	const { logModulus, phase, logModulusFrom, firstIndex, spacing, size, logTail } = step;
	// A frequency moves delta by at most its modulus, so all that are left out move it by at most e^logTail.
	const negligible = (logTail - Math.log(size)) / count;
	const needed = logModulusFrom.findIndex((value) => value <= negligible);
	const frequencies = needed < 0 ? size / 2 + 1 : needed;
	if (frequencies < 1 || frequencies > logModulus.length) return undefined;
	const re = new Float64Array(frequencies);
	const im = new Float64Array(frequencies);
	for (let k = 0; k < frequencies; k++) {
		// The highest frequency is its own negative, and must not count twice.
		const modulus = Math.exp(count * logModulus[k]!) / (k === size / 2 ? 2 : 1);
		re[k] = modulus * Math.cos(count * phase[k]!);
		im[k] = modulus * Math.sin(count * phase[k]!);
	}
	const tail = new SpectralTail({ re, im, size }, firstIndex, 0, spacing);
	// Mass below the window comes back at its top, which only raises delta.
	const allowance = count * step.infinity + 2 * Math.exp(logTail) + roundingOf(count);
	return (epsilon) => {
		const above = Math.ceil(epsilon / spacing);
		return allowance + Math.max(0, tail.excess(above - firstIndex, Math.exp(epsilon - above * spacing)));
	};
}
