/** The gamma function and the regularized incomplete gamma and beta functions (DLMF 5.11, 8.7, 8.9 and 8.17). */
import { exp, log, log1p } from "./elementary.ts";

const HALF_LOG_2PI = 0.5 * log(2 * Math.PI);
/** The coefficients of Stirling's series, which is exact to rounding from {@link STIRLING_FROM} on. */
const STIRLING = [1 / 12, -1 / 360, 1 / 1260, -1 / 1680, 1 / 1188, -691 / 360360, 1 / 156];
const STIRLING_FROM = 10;
/** A series or a fraction takes at most about 8 × sqrt(a) terms. Beyond this limit, the result is NaN. */
const MAX_TERMS = 1_000_000;
const TINY = 1e-300;

/** Returns log Γ(x) for x > 0, and NaN otherwise. */
export function logGamma(x: number): number {
	if (!(x > 0)) return Number.NaN;
	if (x === 1 || x === 2) return 0;
	let shifted = x;
	let product = 1;
	for (; shifted < STIRLING_FROM; shifted++) product *= shifted;
	return stirling(shifted) + stirlingError(shifted) - log(product);
}

function stirling(x: number): number {
	return (x - 0.5) * log(x) - x + HALF_LOG_2PI;
}

/** Returns log Γ(x) minus Stirling's approximation (x − ½) log x − x + ½ log 2π. */
export function stirlingError(x: number): number {
	if (x < STIRLING_FROM) return logGamma(x) - stirling(x);
	return STIRLING.reduceRight((sum, coefficient) => coefficient + sum / (x * x), 0) / x;
}

/** Returns ψ(x) − log x for x > 0. Unlike the digamma function ψ, it keeps its digits in differences at large x. */
export function digammaMinusLog(x: number): number {
	let shifted = x;
	let inverses = 0;
	for (; shifted < STIRLING_FROM; shifted++) inverses += 1 / shifted;
	const square = shifted * shifted;
	const series = STIRLING.reduceRight((sum, coefficient, k) => (2 * k + 1) * coefficient + sum / square, 0);
	return log(shifted / x) - inverses - 0.5 / shifted - series / square;
}

/** Returns ψ′(x) − 1 / x for x > 0, the derivative of {@link digammaMinusLog}. */
export function trigammaMinusInverse(x: number): number {
	let shifted = x;
	let steps = 0;
	for (; shifted < STIRLING_FROM; shifted++) steps += 1 / (shifted * shifted * (shifted + 1));
	const square = shifted * shifted;
	const series = STIRLING.reduceRight(
		(sum, coefficient, k) => (2 * k + 1) * (2 * k + 2) * coefficient + sum / square,
		0,
	);
	return steps + (0.5 + series / shifted) / square;
}

/** Returns a log(a / mean) + mean - a, without the cancellation where the two are close (Loader, 2000). */
function deviance(a: number, mean: number): number {
	const excess = (mean - a) / a;
	return a * (excess - (Math.abs(excess) < 0.5 ? log1p(excess) : log(mean / a)));
}

/** Evaluates 1 / (first + a1 / (b1 + a2 / (b2 + ...))) by Lentz's method. `termOf(n)` is [an, bn]. */
function continuedFraction(first: number, termOf: (n: number) => readonly [number, number]): number {
	let value = first || TINY;
	let upper = value;
	let lower = 0;
	for (let n = 1; n <= MAX_TERMS && !Number.isNaN(value); n++) {
		const [numerator, denominator] = termOf(n);
		lower = 1 / (denominator + numerator * lower || TINY);
		upper = denominator + numerator / upper || TINY;
		value *= upper * lower;
		if (Math.abs(upper * lower - 1) <= Number.EPSILON) return 1 / value;
	}
	return Number.NaN;
}

/** Returns Q(a, x), the upper tail of the gamma distribution with the shape a > 0. */
export function upperGamma(a: number, x: number): number {
	if (!(a > 0 && Number.isFinite(a)) || Number.isNaN(x)) return Number.NaN;
	if (x <= 0) return 1;
	if (x / a === Number.POSITIVE_INFINITY) return 0;
	const front = Math.sqrt(a) * exp(-deviance(a, x) - stirlingError(a) - HALF_LOG_2PI);
	if (x >= a + 1) return front * continuedFraction(x + 1 - a, (n) => [n * (a - n), x + 1 - a + 2 * n]);
	for (let n = 1, term = 1 / a, sum = term; n <= MAX_TERMS; n++) {
		term *= x / (a + n);
		sum += term;
		if (term < sum * Number.EPSILON) return 1 - front * sum;
	}
	return Number.NaN;
}

/** Returns I_x(a, b) at x = 1 / (1 + odds). The odds keep the precision of both x and 1 - x. */
export function incompleteBeta(a: number, b: number, odds: number): number {
	if (!(a > 0 && b > 0 && Number.isFinite(a + b) && odds >= 0)) return Number.NaN;
	const x = 1 / (1 + odds);
	const y = 1 / (1 + 1 / odds);
	return x < (a + 1) / (a + b + 2) ? betaBelowMean(a, b, x, y) : 1 - betaBelowMean(b, a, y, x);
}

function betaBelowMean(a: number, b: number, x: number, y: number): number {
	if (x === 0) return 0;
	const total = a + b;
	const errors = stirlingError(total) - stirlingError(a) - stirlingError(b);
	const exponent = errors - deviance(a, total * x) - deviance(b, total * y) - HALF_LOG_2PI;
	const fraction = continuedFraction(1, (n) => {
		const m = Math.floor(n / 2);
		const numerator = n % 2 === 0 ? m * (b - m) : -(a + m) * (total + m);
		return [(numerator * x) / ((a + n - 1) * (a + n)), 1];
	});
	return Math.sqrt(b / (a * total)) * exp(exponent) * fraction;
}
