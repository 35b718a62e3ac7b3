/**
 * Secret-shared division and inverse square roots by Goldschmidt iteration, as in Catrina and Saxena 2010.
 * Each step squares the remaining error.
 */
import type { Numbers } from "./numbers.ts";
import { scaled } from "./scale.ts";

/** Extra bits that absorb intermediate rounding errors. */
const GUARD_BITS = 5;
/** The bound on intermediate values whose exact value is at most 1. */
const SLACK = 1.25;

/**
 * Returns a / b to within a few units in the last place, or 0 where b is 0. Rounds: one comparison, plus 7
 * for up to 12 bits or 8 for up to 28.
 * @param b nonnegative
 * @param fraction fractional bits of the quotient; at most 23 together with the magnitude's bits
 * @param magnitude a bound on |a / b| that holds for all inputs
 */
export function quotient(a: Numbers, b: Numbers, fraction: number, magnitude: number): Numbers {
	const [dividend, inverted] = quotientFactors(a, b, fraction, magnitude);
	return dividend.times(inverted, fraction, magnitude * SLACK);
}

/**
 * The means of values in [-1, 1], 0 where there are none. Unlike {@link quotient}, it is as accurate among many parties
 * as among few.
 * @param count one number
 */
export function meansOf(sums: Numbers, count: Numbers, fraction: number): Numbers {
	const [dividend, inverted] = quotientFactors(sums, count, fraction, SLACK);
	return dividend.times(inverted, dividend.fraction + inverted.fraction, SLACK).shortened(fraction);
}

/** a and 1 / b, both scaled by the power of four that brings b near 1. */
function quotientFactors(
	a: Numbers,
	b: Numbers,
	fraction: number,
	magnitude: number,
): readonly [Numbers, Numbers] {
	const bits = fraction + Math.max(0, Math.ceil(Math.log2(magnitude))) + GUARD_BITS;
	const { mantissa, largestExponent, powerOfTwo } = scaled(b.asFraction(0), bits);
	// b times this power is at most 4^largestExponent, so a times the power, divided by that bound, is at most
	// the magnitude.
	const power = powerOfTwo((exponent) => 2 * (largestExponent - exponent));
	const dividend = a
		.asFraction(a.fraction - b.fraction + 2 * largestExponent)
		.times(power, fraction + GUARD_BITS, magnitude);
	return [dividend, reciprocal(mantissa)];
}

/**
 * Divides c by one or two square roots, as in the correlation c / sqrt(a b). The result is within a few units
 * in the last place, and 0 where a square is 0. Rounds: one comparison, plus 8 for up to 15 bits or 10 for up
 * to 29, plus 1 for a second root. Each square is compared only once.
 * @param c at most the product of its roots in magnitude, for all inputs
 * @param squares nonnegative, with twice the fractional bits of c for one root, and the same for two
 * @param places for each root, the index of the square that belongs to each element of c
 * @param fraction fractional bits of the result, at most 24
 */
export function overRoots(
	c: Numbers,
	squares: Numbers,
	places: readonly (readonly number[])[],
	fraction: number,
): Numbers {
	const bits = fraction + GUARD_BITS;
	const { mantissa, largestExponent, powerOfTwo } = scaled(squares.asFraction(0), bits);
	const power = powerOfTwo((exponent) => largestExponent - exponent);
	const root = inverseRoot(mantissa);
	const [powers, roots] = [power, root].map((all) => places.map((of) => all.at(of))) as [
		Numbers[],
		Numbers[],
	];
	// c times these powers is at most the same power of the largest exponents.
	const share = c.asFraction(places.length * largestExponent).times(
		powers.reduce((product, one) => product.times(one)),
		bits,
		1,
	);
	return roots.reduce(
		(result, one, i) => result.times(one, i === roots.length - 1 ? fraction : bits, 2 * SLACK),
		share,
	);
}

/**
 * Computes 1 / x for x in [1/4, 1) as y (1 + e) (1 + e^2) (1 + e^4) ..., where y = (31 - 25 x) / 8, x y = 1 -
 * e and |e| <= 1/4.
 */
function reciprocal(x: Numbers): Numbers {
	const bits = x.fraction;
	let result = x
		.scaled(-25n)
		.plus(31)
		.asFraction(bits + 3);
	let error = x.times(result, bits, SLACK).negated().plus(1);
	for (let correct = 2; correct < bits; correct *= 2) {
		result = result.times(error.plus(1), bits, 4 * SLACK);
		if (2 * correct < bits) error = error.times(error, bits, 1 / 16);
	}
	return result;
}

/**
 * Computes 1 / sqrt(x) for x in [1/4, 1). The initial guess y = (17 - 10 x) / 8 is off by at most one eighth.
 * Then g = x y and h = y / 2 converge to sqrt(x) and 1 / (2 sqrt(x)) as both are repeatedly multiplied by 3/2
 * - g h.
 */
function inverseRoot(x: Numbers): Numbers {
	const bits = x.fraction;
	const first = x.scaled(-10n).plus(17);
	let half = first.asFraction(bits + 4);
	let root = x.times(first.asFraction(bits + 3), bits, SLACK);
	// The error 1 - x y^2 starts below 2^-2, and each step reduces it to at most 0.82 times its square.
	for (let correct = 2; correct < bits; correct = 2 * correct + 0.28) {
		const factor = root.times(half, bits, 1).negated().plus(1.5);
		half = half.times(factor, bits, SLACK);
		if (2 * correct + 0.28 < bits) root = root.times(factor, bits, SLACK);
	}
	return half.asFraction(bits - 1);
}
