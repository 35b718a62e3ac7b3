/**
 * Normalizes a shared number by a secret power of four. The iterations for division and roots converge only
 * near 1.
 */
import { type Bits, isAtLeast } from "./comparison.ts";
import { Numbers, signedBits } from "./numbers.ts";

export interface Scaled {
	/** The integer divided by 4^exponent, in [1/4, 1). Zero is treated as 1. */
	readonly mantissa: Numbers;
	/** Exponents range from 1 to this value. */
	readonly largestExponent: number;
	/**
	 * Returns 2^power(exponent) for each number, or 0 for the number 0, without interaction.
	 * @param power a public, nonnegative function
	 */
	powerOfTwo(power: (exponent: number) => number): Numbers;
}

/**
 * Rounds: one comparison, plus 1. Openings per number: one comparison, plus a third of one for every two
 * bits.
 * @param x integers in [0, 2^62)
 * @param fraction fractional bits of the mantissa
 */
export function scaled(x: Numbers, fraction: number): Scaled {
	const { circuit, length } = x;
	const largestExponent = Math.max(1, Math.ceil((signedBits(x.range) - 1) / 2));
	const thresholds = Array.from({ length: largestExponent }, (_, i) => 4n ** BigInt(i));
	const passed = isAtLeast(x, thresholds);
	const [isPositive, ...others] = thresholds.map((_, i) =>
		passed.at(Array.from({ length }, (_, place) => place * largestExponent + i)),
	);
	const always = Numbers.constant(circuit, [1]).repeated(length);
	/** Adds up the increments of the power at each threshold that a number reaches. */
	const powerOfTwo = (power: (exponent: number) => number, first: Bits): Numbers => {
		const powers = thresholds.map((_, i) => 2n ** BigInt(power(i + 1)));
		const changes = others.map((bit, i) => [bit.vector, powers[i + 1]! - powers[i]!] as const);
		const largest = powers.reduce((a: bigint, b: bigint) => (a > b ? a : b));
		const vector = circuit.combine([[first.vector, powers[0]!], ...changes]);
		return new Numbers(circuit, vector, 0, { least: 0n, largest });
	};
	const up = powerOfTwo((exponent) => 2 * (largestExponent - exponent), always);
	return {
		mantissa: x
			.plus(always.minus(isPositive!))
			.asFraction(2 * largestExponent)
			.times(up, fraction, 1),
		largestExponent,
		powerOfTwo: (power) => powerOfTwo(power, isPositive!),
	};
}
