/**
 * The bitwise encoding of inputs that have a range. An input is the least value of its range plus a weighted sum of bits.
 * The weights are 1, 2, 4, ..., and the last one makes them add up to the range's width, so every choice of bits is a value
 * in the range: checking that the bits are 0 or 1 (inputChecks.ts) is an exact range check. Prio validates its sums with
 * bits in the same way (Corrigan-Gibbs and Boneh 2017).
 */
import type { Field } from "#crypto/mpc/fields/field.ts";
import type { Range } from "../circuit.ts";

/** The weights of the bits of one value, lowest first. */
export function bitWeights({ least, largest }: Range): bigint[] {
	const width = largest - least;
	const count = width.toString(2).length;
	const powers = Array.from({ length: count - 1 }, (_, bit) => 1n << BigInt(bit));
	return [...powers, width - ((1n << BigInt(count - 1)) - 1n)];
}

/**
 * The bits of each value, one value after another. A value outside the range has no encoding. It becomes a 2 in place of
 * a bit, so that all parties reach the same verdict on its owner and learn nothing about the value.
 * @param range at most 2^53 wide
 */
export function encodeBits(values: Float64Array, range: Range): Float64Array {
	const weights = bitWeights(range);
	const [count, lastWeight] = [weights.length, Number(weights.at(-1))];
	const [least, largest] = [Number(range.least), Number(range.largest)];
	const bits = new Float64Array(values.length * count);
	for (const [index, value] of values.entries()) {
		const first = index * count;
		if (!(Number.isInteger(value) && value >= least && value <= largest)) {
			bits[first] = 2;
			continue;
		}
		const last = Number(value - least >= 2 ** (count - 1));
		bits[first + count - 1] = last;
		let rest = value - least - last * lastWeight;
		for (let bit = 0; bit < count - 1; bit++) {
			const half = Math.floor(rest / 2);
			bits[first + bit] = rest - 2 * half;
			rest = half;
		}
	}
	return bits;
}

/** The weighted sum of each value's bits, without the range's least value. It is linear, so it also applies to shares. */
export function weightedBits(field: Field, bits: BigUint64Array, range: Range): BigUint64Array {
	const weights = bitWeights(range);
	const rows = field.lengthOf(bits) / weights.length;
	return field.matmul(bits, field.fromIntegers(weights), rows, weights.length, 1);
}
