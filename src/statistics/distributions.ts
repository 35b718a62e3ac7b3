/**
 * Student's t, chi-squared and F distributions. A tail is P(X > x), and keeps its relative precision when it is tiny.
 * A quantile is the x with P(X <= x) = p. Degrees of freedom are positive and may be fractions; otherwise the result is NaN.
 */
import { incompleteBeta, upperGamma } from "./gamma.ts";
import { normalTail } from "./normal.ts";

/** @param degrees Infinity gives the normal distribution */
export function studentTail(t: number, degrees: number): number {
	if (degrees === Number.POSITIVE_INFINITY) return normalTail(t);
	const half = incompleteBeta(degrees / 2, 0.5, (t * t) / degrees) / 2;
	return t < 0 ? 1 - half : half;
}

/** @param degrees Infinity gives the normal distribution */
export function studentQuantile(p: number, degrees: number): number {
	if (p === 0.5 && degrees > 0) return 0;
	const distance = inverseOfTail((t) => studentTail(t, degrees), Math.min(p, 1 - p));
	return p < 0.5 ? -distance : distance;
}

export function chiSquaredTail(x: number, degrees: number): number {
	return upperGamma(degrees / 2, x / 2);
}

export function chiSquaredQuantile(p: number, degrees: number): number {
	return inverseOfTail((x) => chiSquaredTail(x, degrees), 1 - p);
}

export function fTail(f: number, numeratorDegrees: number, denominatorDegrees: number): number {
	const odds = (Math.max(f, 0) * numeratorDegrees) / denominatorDegrees;
	return incompleteBeta(denominatorDegrees / 2, numeratorDegrees / 2, odds);
}

export function fQuantile(p: number, numeratorDegrees: number, denominatorDegrees: number): number {
	return inverseOfTail((f) => fTail(f, numeratorDegrees, denominatorDegrees), 1 - p);
}

/** Returns the x >= 0 at which a falling tail reaches the probability, by bisection to the last bit. */
function inverseOfTail(tail: (x: number) => number, probability: number): number {
	if (!(probability >= 0) || Number.isNaN(tail(1))) return Number.NaN;
	if (probability === 0) return Number.POSITIVE_INFINITY;
	let low = 0;
	let high = 1;
	while (tail(high) > probability) [low, high] = [high, 2 * high];
	for (let middle = (low + high) / 2; low < middle && middle < high; middle = (low + high) / 2)
		if (tail(middle) > probability) low = middle;
		else high = middle;
	return high;
}
