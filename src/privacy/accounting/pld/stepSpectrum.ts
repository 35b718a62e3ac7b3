/**
 * The spectrum of one step's upper distribution, on a window that holds its composition for every count of a range.
 * An epsilon then takes only the lowest frequencies, raised to the count.
 */
import { roundingOf } from "./composedLoss.ts";
import { Cumulants, leastOverScale } from "./cumulants.ts";
import type { GridDistribution } from "./discretize.ts";
import { inverses, reversed } from "./fewFrequencies.ts";
import { type Complexes, fftOf, folded } from "./fft.ts";

const MAX_POINTS = 1 << 18;
/** With more frequencies a whole composition is as fast. */
const MAX_FREQUENCIES = 4096;
/** Newton's method takes about five. Beyond these it is lost in rounding, and halving takes over. */
const MAX_NEWTON_STEPS = 10;

/** `size` losses from firstIndex * spacing on. */
interface Window {
	readonly firstIndex: number;
	readonly spacing: number;
	readonly size: number;
}

/** Of the frequencies 0, 1, ... */
interface Polar {
	readonly logModulus: Float64Array;
	readonly phase: Float64Array;
	/** The largest `logModulus` of this and all higher frequencies, those that are not kept included. */
	readonly logModulusFrom: Float64Array;
}

export interface StepSpectrum extends Window, Polar {
	/** Of each frequency, what its geometric series is multiplied by: for masses as they are, and times e^-loss. */
	readonly level: Complexes;
	readonly falling: Complexes;
	/** Mass of one step at infinite loss. */
	readonly infinity: number;
	/** log of the most mass that a composition has above the window. */
	readonly logTail: number;
}

/**
 * @param step with losses index * spacing
 * @param mostCount the window holds the composition of up to so many steps, but for e^logTail at either end
 * @returns undefined if the window has too many points
 */
export function stepSpectrum(
	step: GridDistribution,
	spacing: number,
	mostCount: number,
	logTail: number,
): StepSpectrum | undefined {
	const cumulants = new Cumulants([{ distribution: step, offset: 0, count: mostCount }], spacing);
	// Chernoff bounds. The cumulant of fewer steps lies between 0 and that of the most.
	const reach = (sign: number) =>
		leastOverScale((t) => (Math.max(0, cumulants.at(sign * t)) - logTail) / t, 1).value / spacing;
	const firstIndex = -Math.ceil(reach(-1));
	const size = 2 ** Math.ceil(Math.log2(reach(1) - firstIndex + 2));
	if (!(size <= MAX_POINTS)) return undefined;

	const re = folded(step.index, step.mass, size);
	const im = new Float64Array(size);
	fftOf(size).forward(re, im);
	const kept = Math.min(MAX_FREQUENCIES, size / 2) + 1;
	return {
		...lowestInPolar(re, im, kept),
		level: inverses(kept, size, 0),
		falling: inverses(kept, size, spacing),
		firstIndex,
		spacing,
		size,
		infinity: step.infinity,
		logTail,
	};
}

/** @param re with `im`, a transform in bit-reversed order */
function lowestInPolar(re: Float64Array, im: Float64Array, kept: number): Polar {
	const size = re.length;
	const polar = {
		logModulus: new Float64Array(kept),
		phase: new Float64Array(kept),
		logModulusFrom: new Float64Array(kept),
	};
	for (let k = size / 2, largest = 0; k >= 0; k--) {
		const position = reversed(k, size);
		const x = re[position]!;
		const y = im[position]!;
		const square = x * x + y * y;
		largest = Math.max(largest, square);
		if (k >= kept) continue;
		polar.logModulus[k] = 0.5 * Math.log(square);
		polar.phase[k] = Math.atan2(y, x);
		polar.logModulusFrom[k] = 0.5 * Math.log(largest);
	}
	return polar;
}

/**
 * The least epsilon from `least` on at which `count` steps are proven to stay within `delta`, but for the rounding of
 * its last digits.
 * @param least >= 0
 * @returns undefined if the composition has too many frequencies, or what is left out of it uses delta up
 */
export function composedEpsilon(
	step: StepSpectrum,
	count: number,
	delta: number,
	least: number,
): number | undefined {
	const { firstIndex, spacing, size } = step;
	// Mass below the window comes back at its top, which only raises delta.
	const allowed = delta - (count * step.infinity + 2 * Math.exp(step.logTail) + roundingOf(count));
	const frequencies = frequenciesOf(step, count);
	if (frequencies === undefined || !(allowed > 0)) return undefined;
	const tailFrom = tailsOf(step, raised(step, count, frequencies));
	// The answer lies in the cell below one of the nodes from `low` to `high`.
	let low = Math.ceil(least / spacing);
	let high = firstIndex + size;
	for (let node = low, tries = 1; low <= high; tries++) {
		const { mass, discounted } = tailFrom(node);
		const excess = mass - discounted;
		// Within that cell delta is mass - discounted e^(epsilon - loss of the node).
		if (!(excess <= allowed)) low = node + 1;
		else if (mass - discounted * Math.exp(-spacing) > allowed)
			return Math.max(least, node * spacing + Math.log((mass - allowed) / discounted));
		else high = node - 1;
		// Newton's method on the logarithm of delta, which is nearly straight.
		const next = Math.ceil(node + (Math.log(excess / allowed) * excess) / (discounted * spacing));
		node = next >= low && next <= high && tries < MAX_NEWTON_STEPS ? next : Math.ceil((low + high) / 2);
	}
	// Delta holds at `high`, or nothing lies above it.
	return Math.max(least, high * spacing);
}

/** How many of the lowest count in a composition; undefined if more than were kept. */
function frequenciesOf({ logModulusFrom, size, logTail }: StepSpectrum, count: number): number | undefined {
	// A frequency moves delta by at most its modulus, so all that are left out move it by at most e^logTail.
	const negligible = (logTail - Math.log(size)) / count;
	let needed = 0;
	while (needed < logModulusFrom.length && !(logModulusFrom[needed]! <= negligible)) needed++;
	const isComplete = needed < logModulusFrom.length || needed > size / 2;
	return needed > 0 && isComplete ? needed : undefined;
}

/** The composition's spectrum over `size`, both signs of a frequency together. */
function raised({ logModulus, phase, size }: StepSpectrum, count: number, frequencies: number): Complexes {
	const power = { re: new Float64Array(frequencies), im: new Float64Array(frequencies) };
	for (let k = 0; k < frequencies; k++) {
		// The lowest and the highest frequency are their own negatives.
		const signs = k === 0 || 2 * k === size ? 1 : 2;
		const modulus = (signs * Math.exp(count * logModulus[k]!)) / size;
		power.re[k] = modulus * Math.cos(count * phase[k]!);
		power.im[k] = modulus * Math.sin(count * phase[k]!);
	}
	return power;
}

/** Of the nodes from one on: their mass, and that times e^-(loss above the first one's). */
interface Tail {
	readonly mass: number;
	readonly discounted: number;
}

/** Tails up to the end of the window: a geometric series for each frequency. */
function tailsOf(step: StepSpectrum, power: Complexes): (node: number) => Tail {
	const { firstIndex, spacing, size } = step;
	// The window is a circle: it ends where it begins.
	const end = seriesAt(step, power, firstIndex);
	const mean = power.re[0]!;
	return (node) => {
		const left = firstIndex + size - node;
		const { mass, discounted } = seriesAt(step, power, node);
		const ofMean = (mean * Math.expm1(-spacing * left)) / Math.expm1(-spacing);
		return {
			mass: mean * left + (mass - end.mass),
			discounted: ofMean + (discounted - Math.exp(-spacing * left) * end.discounted),
		};
	};
}

/** The sums of the series that begin at a node and never end, frequency 0 left out. */
function seriesAt({ level, falling, size }: StepSpectrum, { re, im }: Complexes, node: number): Tail {
	const { cos, sin } = fftOf(size);
	const half = size >> 1;
	let mass = 0;
	let discounted = 0;
	for (let k = 1, turn = node & (size - 1); k < re.length; k++, turn = (turn + node) & (size - 1)) {
		// The transform's table has half a circle, clockwise.
		const sign = turn < half ? 1 : -1;
		const c = sign * cos[turn & (half - 1)]!;
		const s = sign * sin[turn & (half - 1)]!;
		const x = re[k]! * c + im[k]! * s;
		const y = im[k]! * c - re[k]! * s;
		mass += x * level.re[k]! - y * level.im[k]!;
		discounted += x * falling.re[k]! - y * falling.im[k]!;
	}
	return { mass, discounted };
}
