/**
 * The spectrum of one step's upper distribution, on a window wide enough for every count in a range.
 * Computing an epsilon then requires only the lowest frequencies, raised to the count.
 */
import { roundingOf } from "./composedLoss.ts";
import { Cumulants, minimizeOverScale } from "./cumulants.ts";
import type { GridDistribution } from "./discretize.ts";
import { inverses, reversed } from "./fewFrequencies.ts";
import { type Complexes, fftOf, folded } from "./fft.ts";

const MAX_POINTS = 1 << 18;
/** With more frequencies, a full composition is as fast. */
const MAX_FREQUENCIES = 4096;
/**
 * Newton's method usually needs about five steps. After this many it is stuck in rounding noise, so bisection
 * takes over.
 */
const MAX_NEWTON_STEPS = 10;

/** A window of `size` losses, starting at firstIndex * spacing. */
interface Window {
	readonly firstIndex: number;
	readonly spacing: number;
	readonly size: number;
}

/** Frequencies 0, 1, ... in polar form. */
interface Polar {
	readonly logModulus: Float64Array;
	readonly phase: Float64Array;
	/** The maximum `logModulus` of this and all higher frequencies, including those that are not stored. */
	readonly logModulusFrom: Float64Array;
}

export interface StepSpectrum extends Window, Polar {
	/**
	 * The factor of each frequency's geometric series, for the plain masses and for the masses times e^-loss.
	 */
	readonly level: Complexes;
	readonly falling: Complexes;
	/** Mass of one step at infinite loss. */
	readonly infinity: number;
	/** The logarithm of the maximum mass that a composition has above the window. */
	readonly logTail: number;
}

/**
 * Computes the spectrum of a step.
 * @param step has losses index * spacing
 * @param maxCount the window holds compositions of up to this many steps, except for e^logTail at each end
 * @returns undefined if the window needs too many points
 */
export function stepSpectrum(
	step: GridDistribution,
	spacing: number,
	maxCount: number,
	logTail: number,
): StepSpectrum | undefined {
	const cumulants = new Cumulants([{ distribution: step, offset: 0, count: maxCount }], spacing);
	// Chernoff bounds. With fewer steps, the cumulant is between 0 and its value at the maximum count.
	const reach = (sign: number) =>
		minimizeOverScale((t) => (Math.max(0, cumulants.at(sign * t)) - logTail) / t, 1).value / spacing;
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

/** Converts the lowest `kept` frequencies of a bit-reversed transform to polar form. */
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
 * Returns the smallest epsilon >= `least` at which `count` steps are proven to stay within `delta`, up to
 * rounding in the last digits.
 * @param least >= 0
 * @returns undefined if the composition has too many frequencies, or if the error allowances use up delta
 */
export function composedEpsilon(
	step: StepSpectrum,
	count: number,
	delta: number,
	least: number,
): number | undefined {
	const { firstIndex, spacing, size } = step;
	// Mass below the window wraps around to its top, which only increases delta.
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
		// Newton's method on log delta, which is nearly linear.
		const next = Math.ceil(node + (Math.log(excess / allowed) * excess) / (discounted * spacing));
		node = next >= low && next <= high && tries < MAX_NEWTON_STEPS ? next : Math.ceil((low + high) / 2);
	}
	// Either delta holds at `high`, or there is no mass above it.
	return Math.max(least, high * spacing);
}

/**
 * Returns the number of significant frequencies in a composition, or undefined if more are needed than were
 * stored.
 */
function frequenciesOf({ logModulusFrom, size, logTail }: StepSpectrum, count: number): number | undefined {
	// A frequency moves delta by at most its modulus, so all that are left out move it by at most e^logTail.
	const negligible = (logTail - Math.log(size)) / count;
	let needed = 0;
	while (needed < logModulusFrom.length && !(logModulusFrom[needed]! <= negligible)) needed++;
	const isComplete = needed < logModulusFrom.length || needed > size / 2;
	return needed > 0 && isComplete ? needed : undefined;
}

/** Returns the composition's spectrum divided by `size`, with positive and negative frequencies combined. */
function raised({ logModulus, phase, size }: StepSpectrum, count: number, frequencies: number): Complexes {
	const power = { re: new Float64Array(frequencies), im: new Float64Array(frequencies) };
	for (let k = 0; k < frequencies; k++) {
		// The lowest and highest frequencies are their own negatives.
		const signs = k === 0 || 2 * k === size ? 1 : 2;
		const modulus = (signs * Math.exp(count * logModulus[k]!)) / size;
		power.re[k] = modulus * Math.cos(count * phase[k]!);
		power.im[k] = modulus * Math.sin(count * phase[k]!);
	}
	return power;
}

/** The mass at and above a node, both plain and discounted by e^-(loss above that node). */
interface Tail {
	readonly mass: number;
	readonly discounted: number;
}

/**
 * Returns a function that sums tails up to the end of the window, with one geometric series per frequency.
 */
function tailsOf(step: StepSpectrum, power: Complexes): (node: number) => Tail {
	const { firstIndex, spacing, size } = step;
	// The window is circular, so its end coincides with its start.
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

/** Sums the infinite series that start at a node, omitting frequency 0. */
function seriesAt({ level, falling, size }: StepSpectrum, { re, im }: Complexes, node: number): Tail {
	const { cos, sin } = fftOf(size);
	const half = size >> 1;
	let mass = 0;
	let discounted = 0;
	for (let k = 1, turn = node & (size - 1); k < re.length; k++, turn = (turn + node) & (size - 1)) {
		// The twiddle table covers half a circle, clockwise.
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
