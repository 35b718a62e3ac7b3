/**
 * Secret-shared division and inverse square roots by Goldschmidt iteration, as in Catrina and Saxena 2010.
 * Each step squares the remaining error.
 */
import type { Numbers } from "./numbers.ts";
import { scaled } from "./scale.ts";

/** Bits that the roundings on the way may spoil. */
const GUARD_BITS = 5;
/** What is at most 1 is at most this on the way there. */
const SLACK = 1.25;

/**
 * a / b, off by some units of the last bit; 0 where b is 0.
 * Rounds: of a comparison, and 7 for up to 12 bits of a / b, 8 for up to 28.
 * @param b none below 0
 * @param fraction of the quotient: 23 bits at most, those of the magnitude included
 * @param magnitude that a / b has at most, whatever the data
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
	// b times this power is at most 4^largestExponent, so that a times it, over that, is at most the magnitude.
	const power = powerOfTwo((exponent) => 2 * (largestExponent - exponent));
	const dividend = a
		.asFraction(a.fraction - b.fraction + 2 * largestExponent)
		.times(power, fraction + GUARD_BITS, magnitude);
	return [dividend, reciprocal(mantissa)];
}

/**
 * c over the roots of one number or two, as correlations are c / sqrt(a b): off by some units of the last bit; 0 where
 * one of the squares is 0.
 * Rounds: of a comparison, and 8 for up to 15 bits and 10 for up to 29; 1 more for the second root. Each square is
 * compared once, however many quotients it is in.
 * @param c of no larger magnitude than the product of its roots, whatever the data
 * @param squares none below 0; their fraction is twice c's where there is one root, and c's where there are two
 * @param places by root, which square is meant for each element of c
 * @param fraction of the result: 24 bits at most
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
 * 1 / x for x in [1/4, 1). From y = (31 - 25 x) / 8, where x y = 1 - e and |e| <= 1/4, it is
 * y (1 + e) (1 + e^2) (1 + e^4) ...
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
 * 1 / sqrt(x) for x in [1/4, 1). From y = (17 - 10 x) / 8, which is off by an eighth at most, g = x y and h = y / 2
 * tend to sqrt(x) and 1 / (2 sqrt(x)) as both are multiplied with 3/2 - g h.
 */
function inverseRoot(x: Numbers): Numbers {
	const bits = x.fraction;
	const first = x.scaled(-10n).plus(17);
	let half = first.asFraction(bits + 4);
	let root = x.times(first.asFraction(bits + 3), bits, SLACK);
	// 1 - x y^2 is below 2^-2, and its square times 0.82 at most is left after a step.
	for (let correct = 2; correct < bits; correct = 2 * correct + 0.28) {
		const factor = root.times(half, bits, 1).negated().plus(1.5);
		half = half.times(factor, bits, SLACK);
		if (2 * correct + 0.28 < bits) root = root.times(factor, bits, SLACK);
	}
	return half.asFraction(bits - 1);
}
