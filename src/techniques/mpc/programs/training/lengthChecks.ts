/**
 * The guard against divergence in training. The masks of a step are sized for a model of bounded length, and valid records
 * can make a model grow past any bound. So each step's model is compared with the bound under MPC, and replaced by zeros
 * if it is too long, before the next step uses it. Only the final result reveals that this happened.
 */
import { type Bits, isAtLeast, isZero, not } from "../../arithmetic/comparison.ts";
import { Numbers, signedBits } from "../../arithmetic/numbers.ts";
import { MAX_PARTIES_WITH_INTEGERS, SIGNED_BITS } from "../../circuit.ts";

const CHECKED_BITS = 4;
/** A length far above every bound, and far above the rounding errors of any number of parties. */
const HUGE_LENGTH = 2 ** 12;

/**
 * For each row, whether it is shorter than a bound. Elements are rounded to about 1/16, and the squared length to about 1.
 * Rounds: 2, and those of a comparison. Numbers with a very wide range take twice as many.
 * @param x in rows of n
 */
export function areShorter(x: Numbers, n: number, bound: number): Bits {
	const guard = guardBits(x.circuit.parties);
	const bits = signedBits(x.range) - x.fraction + CHECKED_BITS + guard;
	// A square has two bits fewer than twice those of its signed root, and a sum of squares has a sign again.
	const spareBits = Math.floor((SIGNED_BITS + 1 - Math.log2(n)) / 2) - bits;
	if (spareBits >= 0) return compareLengths(x, n, bound, CHECKED_BITS + guard, guard);
	// The squares cannot hold this many bits until the huge rows are removed. The squared length of those rows
	// is rounded to 2^12.
	const areModerate = compareLengths(x, n, HUGE_LENGTH, CHECKED_BITS + guard + spareBits, -12);
	const moderate = shortRows(x, areModerate, 2 * HUGE_LENGTH);
	return areModerate.times(compareLengths(moderate, n, bound, CHECKED_BITS + guard, guard));
}

/** Like {@link areShorter}, with the given fractional bits for the elements and the squared length. */
function compareLengths(x: Numbers, n: number, bound: number, elementBits: number, squareBits: number): Bits {
	const coarse = x.withFraction(elementBits);
	const lengths = coarse
		.times(coarse, 2 * elementBits)
		.sum(n)
		.withFraction(squareBits);
	return not(isAtLeast(lengths, [BigInt(Math.floor(bound ** 2 * 2 ** squareBits))]));
}

/**
 * Returns the number of low bits that rounding corrupts. The error's standard deviation is one unit among
 * five parties and doubles with every two more, up to 31 units among 16. Above that, rounding uses shared
 * bits and is off by at most one unit.
 */
export function guardBits(parties: number): number {
	return parties > MAX_PARTIES_WITH_INTEGERS ? 0 : Math.max(0, Math.floor((parties - 5) / 2));
}

/**
 * The rows that {@link areShorter} passed, and zeros in place of the others. Rounds: 1.
 * @param areShort one bit per row of x
 */
export function shortRows(x: Numbers, areShort: Bits, bound: number): Numbers {
	return x.times(areShort.repeated(x.length / areShort.length)).within(-bound, bound);
}

/** Whether every row passed in every step. */
export function holdsAlways(checks: readonly Bits[]): Bits {
	return isZero(not(Numbers.join(checks)).sum());
}
