/**
 * The guard against divergence in training. The masks of a step are sized for a model of bounded length, and valid records
 * can make a model grow past any bound. So each step's model is compared with the bound under MPC, and replaced by zeros
 * if it is too long, before the next step uses it. Only the final result reveals that this happened.
 */
import { type Bits, isAtLeast, isZero, not } from "../arithmetic/comparison.ts";
import { Numbers } from "../arithmetic/numbers.ts";

const CHECKED_BITS = 4;

/**
 * For each row, whether it is shorter than a bound. Rounds: 2, and those of a comparison.
 * @param x in rows of n
 */
export function areShorter(x: Numbers, n: number, bound: number): Bits {
	const coarse = x.withFraction(CHECKED_BITS);
	const lengths = coarse
		.times(coarse, 2 * CHECKED_BITS)
		.sum(n)
		.withFraction(0);
	return not(isAtLeast(lengths, [BigInt(Math.floor(bound ** 2))]));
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
