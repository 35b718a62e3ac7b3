/**
 * Computes the cross terms x_0 y_1 + x_1 y_0 by oblivious transfer (Gilboa 1999). For each bit i of its
 * factor, the reader selects 0 or 2^i times the owner's factor. A product of two 127-bit elements takes 8 KB,
 * so this suits small numbers of products.
 */
import type { Field } from "#crypto/mpc/fields/field.ts";
import { gathered, joined } from "../elements.ts";
import type { Factors } from "../preparation.ts";
import type { MatrixShape } from "../productCheck.ts";
import type { Selection } from "./tableExchange.ts";

export interface BitwiseProduct {
	/** The reader's choice bits. */
	readonly choices: Uint8Array;
	readonly selection: Selection;
	/**
	 * @param chosen this party's additive shares of the selection
	 * @returns its additive share of the product
	 */
	summed(chosen: BigUint64Array): BigUint64Array;
}

/**
 * Takes this party's additive shares of both factors, or the same vector twice for a square.
 * @param first index of the first choice among all labels
 */
export function bitwiseProduct(field: Field, { left, right, shape }: Factors, first: number): BitwiseProduct {
	const bits = field.modulus.toString(2).length;
	const isSquare = left === right && shape === undefined;
	const factors = isSquare ? [left] : [left, right];
	const terms = termsOf(field.lengthOf(left), shape);
	const rightAt = field.lengthOf(left);
	// Pair each of the reader's entries with the owner's entry of the other factor.
	const read = isSquare
		? terms.left
		: interleaved(
				terms.left,
				terms.right.map((place) => place + rightAt),
			);
	const owned = isSquare
		? terms.left
		: interleaved(
				terms.right.map((place) => place + rightAt),
				terms.left,
			);
	const places = new Int32Array(read.length * bits);
	for (const [i, place] of read.entries())
		for (let bit = 0; bit < bits; bit++) places[i * bits + bit] = first + place * bits + bit;
	return {
		choices: bitsOf(field, joined(factors), bits),
		selection: {
			index: [places],
			tables: () => {
				const powers = Array.from({ length: bits }, (_, bit) => (isSquare ? 2n : 1n) << BigInt(bit));
				const numbers = gathered(joined(factors), field.words, owned);
				const multiples = field.matmul(numbers, field.fromIntegers(powers), owned.length, 1, bits);
				return [new BigUint64Array(multiples.length), multiples];
			},
		},
		summed: (chosen) => field.sums(chosen, (chosen.length / field.words / terms.outputs) | 0),
	};
}

/** Returns the indices of the elements to multiply. Each output is the sum of equally many adjacent terms. */
function termsOf(
	length: number,
	shape: MatrixShape | undefined,
): { readonly left: number[]; readonly right: number[]; readonly outputs: number } {
	const each = Array.from({ length }, (_, i) => i);
	if (shape === undefined) return { left: each, right: each, outputs: length };
	const { rows, inner, columns } = shape;
	const outputs = rows * columns;
	const terms = Array.from(
		{ length: outputs * inner },
		(_, i) => [Math.floor(i / inner), i % inner] as const,
	);
	return {
		left: terms.map(([output, k]) => Math.floor(output / columns) * inner + k),
		right: terms.map(([output, k]) => k * columns + (output % columns)),
		outputs,
	};
}

function interleaved(a: readonly number[], b: readonly number[]): number[] {
	return a.flatMap((one, i) => [one, b[i] as number]);
}

/** Returns the bits of each element, least significant first. */
function bitsOf(field: Field, elements: BigUint64Array, bits: number): Uint8Array {
	const bytes = field.encode(elements);
	const size = 8 * field.words;
	const all = new Uint8Array(field.lengthOf(elements) * bits);
	for (let i = 0, at = 0; at < all.length; i++)
		for (let bit = 0; bit < bits; bit++, at++)
			all[at] = ((bytes[i * size + (bit >> 3)] as number) >> (bit & 7)) & 1;
	return all;
}
