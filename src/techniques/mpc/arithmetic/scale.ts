/**
 * Normalizes a shared number by a secret power of four. The iterations for division and roots converge only
 * near 1.
 */
import { type Bits, isAtLeast } from "./comparison.ts";
import { Numbers, signedBits } from "./numbers.ts";

export interface Scaled {
	/** The integer over 4^exponent, in [1/4, 1); of 0 what it is of 1. */
	readonly mantissa: Numbers;
	/** Exponents are 1 to this. */
	readonly largestExponent: number;
	/** A public power of two of each number's exponent, e.g. 2^e; 0 for the number 0. No cost. @param power at least 0 */
	powerOfTwo(power: (exponent: number) => number): Numbers;
}

/**
 * Rounds: those of a comparison, and 1. Openings a number: of a comparison, and a third of one for each two bits.
 * @param x whole numbers, none below 0, below 2^62
 * @param fraction of the mantissa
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
	/** A sum over what the power changes by at each threshold that a number has passed. */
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
