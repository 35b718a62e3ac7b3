/**
 * Composes privacy loss distributions in one direction on one grid, and computes upper and lower bounds on
 * epsilon or delta from the result.
 */

import { decreasingRoot } from "../numerics/root.ts";
import { convolved, type Tilted } from "./convolution.ts";
import { type ComposedPart, Cumulants, minimizeOverScale } from "./cumulants.ts";
import { lowTails, SpectralTail } from "./fewFrequencies.ts";

/** Limits on the cost and accuracy of the computation. */
export interface Effort {
	/** The maximum size of the FFT. */
	readonly maxPoints: number;
	/** The fraction of delta that truncating each tail of the composed loss may cost. */
	readonly tailShare: number;
}
/** The allowance for FFT and exponentiation error per step, relative to the total mass (measured: 3e-16). */
const ROUNDING_PER_COPY = 1e-15;

/** If the rounding allowance exceeds this fraction of delta, the transform is tilted. */
const NOISE_SHARE = 1e-4;
const TILTS = [0.125, 0.25, 0.375, 0.5, 0.625, 0.75, 0.875];
const MAX_ATTEMPTS = 4;
/** The logarithm of a delta too small to be of practical interest. */
const NEVER = -300;
/** Covers rounding in the sums over a window and in snapping atoms to nodes. */
export const OUTWARD = 1 + 1e-9;

/** Returns the allowance for rounding in any sum of masses after `copies` composed steps. */
export function roundingOf(copies: number): number {
	return ROUNDING_PER_COPY * (copies + 20);
}

/** The upper and lower distributions of one step, and the number of times it runs. */
export interface BoundedPart {
	readonly upper: ComposedPart["distribution"];
	readonly lower: ComposedPart["distribution"];
	readonly offset: number;
	readonly count: number;
}

/** A query for epsilon at a given delta, or for delta at a given epsilon. */
export type Query = { readonly delta: number } | { readonly epsilon: number };

export interface Answer {
	readonly lower: number;
	readonly upper: number;
	/** The size of the FFT, which guides the choice of the next grid. */
	readonly size: number;
}

/**
 * Returns bounds for the query. They are valid on any grid, and a finer grid narrows the gap. Returns
 * `tooLarge` with the required size if the FFT would exceed the effort.
 */
export function boundsOnGrid(
	parts: readonly BoundedPart[],
	spacing: number,
	query: Query,
	{ maxPoints, tailShare }: Effort,
): Answer | { readonly tooLarge: number } {
	const copies = parts.reduce((sum, { count }) => sum + count, 0);
	const offset = parts.reduce((sum, part) => sum + part.count * part.offset, 0);
	const infinity = -Math.expm1(
		parts.reduce((sum, { upper, count }) => sum + count * Math.log1p(-upper.infinity), 0),
	);
	// The maximum finite loss also bounds epsilon, which helps where rounding hides the end of a bounded loss.
	const largestLoss = parts.reduce(
		(sum, { upper, offset: own, count }) =>
			sum + count * (own + spacing * upper.index.reduce((most, index) => Math.max(most, index))),
		0,
	);
	const uppers = parts.map((part) => ({ ...part, distribution: part.upper }));
	const lowers = parts.map((part) => ({ ...part, distribution: part.lower }));
	const cumulants = new Cumulants(uppers, spacing);
	const lowerCumulants = new Cumulants(lowers, spacing);
	const rounding = roundingOf(copies);

	// The Chernoff bound locates the answer and the magnitude of delta.
	let epsilonGuess: number;
	let logDelta: number;
	let saddle: number;
	if ("delta" in query) {
		logDelta = Math.log(query.delta);
		const best = minimizeOverScale((t) => (cumulants.at(t) - logDelta) / t, 1);
		epsilonGuess = Math.max(0, best.value);
		saddle = best.t;
	} else {
		epsilonGuess = query.epsilon;
		const best = minimizeOverScale((t) => cumulants.at(t) - t * epsilonGuess, 1);
		saddle = best.t;
		if (best.value < NEVER) {
			// Epsilon is near or beyond the maximum finite loss, so the Chernoff bound suffices.
			return { lower: 0, upper: Math.min(1, infinity + Math.exp(best.value)), size: 0 };
		}
		// Subtract the approximate saddle-point prefactor, by which the Chernoff bound overestimates.
		logDelta = Math.min(-0.01, best.value) - 5 - 0.5 * Math.log1p(saddle);
	}
	// With a few rare, large losses the answer is far below the Chernoff bound, so retry around the first
	// result.
	for (let attempt = 1; ; attempt++) {
		const answer = ask(epsilonGuess, logDelta, saddle);
		if ("tooLarge" in answer || attempt === MAX_ATTEMPTS || !(answer.noise > NOISE_SHARE)) return answer;
		if ("delta" in query) {
			if (!(answer.upper < epsilonGuess)) return answer;
			epsilonGuess = answer.upper;
		} else {
			if (!(Math.log(answer.upper) < logDelta)) return answer;
			logDelta = Math.log(answer.upper) - 1;
		}
		const epsilon = epsilonGuess;
		saddle = minimizeOverScale((t) => cumulants.at(t) - t * epsilon, saddle).t;
	}

	/** Runs one transform, tilted by at most `saddle`, for an answer expected near `epsilon` and e^logDelta. */
	function ask(
		epsilon: number,
		logDelta: number,
		saddle: number,
	): (Answer & { readonly noise: number }) | { readonly tooLarge: number } {
		const logTail = logDelta + Math.log(tailShare);
		const untiltedTop = minimizeOverScale((t) => (cumulants.at(t) - logTail) / t, saddle).value;
		// Find the smallest tilt that lifts the answer above the transform's rounding error.
		const wanted = Math.log(NOISE_SHARE / 10) + logDelta - Math.log(rounding);
		let tilt = 0;
		if (wanted < 0) {
			const share = TILTS.find((part) => cumulants.at(part * saddle) - part * saddle * epsilon <= wanted);
			tilt = (share ?? 1) * saddle;
		}
		const logScale = tilt === 0 ? 0 : cumulants.at(tilt);
		const lowerScale = lowerCumulants.at(tilt);
		// At most e^logCut of the tilted mass is outside each end of the window. At epsilon, that is tailShare of
		// delta.
		const logCut = Math.min(-20, logTail + tilt * epsilon - logScale);
		const step = Math.max(saddle, 1);
		const here = cumulants.at(tilt);
		const lowest = minimizeOverScale((s) => (cumulants.at(tilt - s) - here - logCut) / s, step);
		const highest = minimizeOverScale((s) => (cumulants.at(tilt + s) - here - logCut) / s, step);
		const top = Math.max(untiltedTop, highest.value, epsilon + 4 * spacing);
		const bottom = Math.min(-lowest.value, epsilon - 0.5 * (top - epsilon));
		const firstIndex = Math.floor((bottom - offset) / spacing) - 2;
		const lastIndex = Math.ceil((top - offset) / spacing) + 2;
		let size = 64;
		while (size < lastIndex - firstIndex + 1) size *= 2;
		if (size > maxPoints) return { tooLarge: size };

		const tilted = (bounded: readonly ComposedPart[], own: Cumulants): Tilted[] =>
			bounded.map((part, i) => ({ part, tilt, logNorm: tilt === 0 ? 0 : own.ofPart(i, tilt) }));
		const families = [tilted(uppers, cumulants), tilted(lowers, lowerCumulants)] as const;
		const [upperMass, lowerMass] =
			lowTails(families, firstIndex, tilt, spacing, size) ?? convolved(families, spacing, size);
		const windowStart = offset + firstIndex * spacing;
		const windowEnd = windowStart + (size - 1) * spacing;
		const upper: Scan = {
			mass: upperMass,
			offset: windowStart,
			firstIndex,
			spacing,
			size,
			tilt,
			logScale,
			// Mass above the window wraps around to its bottom, and is also counted as infinite loss.
			infinity: infinity + Math.exp(logTail),
			rounding,
		};
		// Mass that wraps into the window must not count toward a lower bound.
		const wrapped =
			Math.exp(lowerCumulants.at(tilt - lowest.t) - lowerScale + lowest.t * windowStart) +
			Math.exp(lowerCumulants.at(tilt + highest.t) - lowerScale - highest.t * windowEnd);
		const lower: Scan | undefined =
			lowerScale > Number.NEGATIVE_INFINITY && wrapped < 1
				? {
						...upper,
						mass: lowerMass,
						logScale: tilt === 0 ? 0 : lowerScale,
						infinity: 0,
						rounding: -(rounding + wrapped),
					}
				: undefined;
		const sound = Number.isFinite(deltaAt(upper, windowStart));
		let upperAnswer = "delta" in query ? Number.POSITIVE_INFINITY : 1;
		let lowerAnswer = 0;
		if (sound && "delta" in query) {
			const scanned = epsilonAt(upper, query.delta, epsilon) ?? Math.max(0, windowStart);
			upperAnswer =
				(infinity < query.delta ? Math.min(scanned, Math.max(0, largestLoss)) : scanned) * OUTWARD;
			if (lower !== undefined) lowerAnswer = (epsilonAt(lower, query.delta, upperAnswer) ?? 0) / OUTWARD;
		} else if (sound && "epsilon" in query) {
			upperAnswer = Math.min(1, deltaAt(upper, query.epsilon) * OUTWARD);
			if (lower !== undefined) lowerAnswer = Math.max(0, deltaAt(lower, query.epsilon) / OUTWARD);
		}
		if (Number.isNaN(upperAnswer)) upperAnswer = "delta" in query ? Number.POSITIVE_INFINITY : 1;
		if (Number.isNaN(lowerAnswer)) lowerAnswer = 0;
		// Express the rounding allowance as a fraction of delta.
		const at = "delta" in query ? upperAnswer : query.epsilon;
		const stake = "delta" in query ? query.delta : upperAnswer;
		const noise = (rounding * Math.exp(logScale - tilt * at)) / stake;
		return { upper: upperAnswer, lower: lowerAnswer, size, noise };
	}
}

interface Scan {
	/**
	 * The tilted masses, with index J at position J mod size, or their spectrum. Multiply by
	 * exp(logScale - tilt * loss) for the true mass.
	 */
	readonly mass: Float64Array | SpectralTail;
	/** The loss at `firstIndex`. */
	readonly offset: number;
	readonly firstIndex: number;
	readonly spacing: number;
	readonly size: number;
	readonly tilt: number;
	readonly logScale: number;
	readonly infinity: number;
	/**
	 * The allowance for rounding and wraparound that is added to every sum of tilted masses. Negative for a
	 * lower bound.
	 */
	readonly rounding: number;
}

/** The node at which {@link descend} stopped, with the `excess` and `sum` of the node above it. */
interface Descended {
	/** The loss, or undefined below the window. */
	readonly loss: number | undefined;
	readonly isExceeded: boolean;
	readonly excessAbove: number;
	readonly sumAbove: number;
}

/**
 * Scans downward to the first node whose loss is below `floor`, or at which the delta of the finite losses
 * exceeds `allowed`.
 *
 * At node l, `excess` is the sum over higher nodes j of mass_j e^(-tilt (l_j - l)) (1 - e^(l - l_j)). `sum`
 * has e^(l - l_j) as its last factor instead, and includes node l. Negative FFT noise is kept, because
 * clamping it to zero would accumulate a bias.
 */
function descend(scan: Scan, mass: Float64Array, floor: number, allowed: number): Descended {
	const { offset, firstIndex, spacing, size, tilt, logScale, rounding } = scan;
	const fall = Math.exp(-tilt * spacing);
	const sumFall = fall * Math.exp(-spacing);
	const rest = -Math.expm1(-spacing);
	const level = Math.exp(logScale);
	let excessAbove = 0;
	let sumAbove = 0;
	for (let k = size - 1; k >= 0; k--) {
		const loss = offset + k * spacing;
		const excess = fall * (excessAbove + sumAbove * rest);
		const isExceeded =
			(tilt === 0 ? level : Math.exp(logScale - tilt * loss)) * (excess + rounding) > allowed;
		if (isExceeded || loss < floor) return { loss, isExceeded, excessAbove, sumAbove };
		excessAbove = excess;
		sumAbove = sumFall * sumAbove + mass[(firstIndex + k) & (size - 1)]!;
	}
	return { loss: undefined, isExceeded: false, excessAbove, sumAbove };
}

/**
 * Returns the smallest epsilon >= 0 with delta(epsilon) <= delta. The result is Infinity if the infinite
 * losses alone exceed delta, and undefined if it is below the window.
 * @param near a starting point, ideally slightly above the result
 */
function epsilonAt(scan: Scan, delta: number, near: number): number | undefined {
	const { mass, tilt, logScale, infinity, rounding, spacing } = scan;
	if (infinity >= delta) return Number.POSITIVE_INFINITY;
	if (mass instanceof SpectralTail) return rootNear(scan, delta, near);
	const allowed = delta - infinity;
	const { loss, isExceeded, excessAbove, sumAbove } = descend(scan, mass, Number.MIN_VALUE, allowed);
	if (loss === undefined) return undefined;
	if (!isExceeded) return 0;
	const above = loss + spacing;
	const target = allowed * Math.exp(tilt * above - logScale) - rounding * Math.exp(tilt * spacing);
	const fraction = (target - excessAbove) / sumAbove;
	const inside = fraction < 1 && fraction > 0 ? above + Math.log1p(-fraction) : fraction > 0 ? loss : above;
	return Math.max(0, loss, Math.min(above, inside));
}

/**
 * Finds epsilon by evaluating delta on demand. The search goes downward from `near`, because far below the
 * result the rounding allowance dominates the tilted mass and a lower bound on delta is vacuous.
 */
function rootNear(scan: Scan, delta: number, near: number): number | undefined {
	const { offset, size, spacing } = scan;
	const bottom = Math.max(0, offset);
	const top = Math.max(0, offset + (size - 1) * spacing);
	const excess = (epsilon: number): number => Math.log(Math.max(deltaAt(scan, epsilon), 1e-300) / delta);
	let high = Math.min(top, Math.max(bottom, near));
	if (excess(high) > 0) high = top;
	if (excess(high) > 0) return Number.POSITIVE_INFINITY;
	for (let step = spacing; ; step *= 2) {
		const low = Math.max(bottom, high - step);
		if (excess(low) > 0) return decreasingRoot(excess, low, high);
		if (low === bottom) return offset <= 0 ? 0 : undefined;
		high = low;
	}
}

/** Returns delta at an epsilon >= 0. */
function deltaAt(scan: Scan, epsilon: number): number {
	const { mass, offset, size, tilt, logScale, infinity, rounding, spacing } = scan;
	if (mass instanceof SpectralTail) {
		const from = Math.min(size, Math.max(0, Math.ceil((epsilon - offset) / spacing)));
		const above = offset + from * spacing;
		const inside = mass.excess(from, Math.exp(epsilon - above)) + rounding * Math.exp(tilt * spacing);
		return infinity + Math.exp(logScale - tilt * above) * inside;
	}
	const { loss, excessAbove, sumAbove } = descend(scan, mass, epsilon, Number.POSITIVE_INFINITY);
	if (loss === undefined) return infinity;
	const above = loss + spacing;
	const inside = excessAbove - sumAbove * Math.expm1(epsilon - above);
	return infinity + Math.exp(logScale - tilt * above) * (inside + rounding * Math.exp(tilt * spacing));
}
