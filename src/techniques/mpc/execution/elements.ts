/** Splits, joins and reorders vectors of field elements, each `words` 64-bit words long. */
import { sizeOf, writtenInto } from "#crypto/encoding/byteParts.ts";

/** Returns the elements at these indices. */
export function gathered(vector: BigUint64Array, words: 1 | 2, places: readonly number[]): BigUint64Array {
	const result = new BigUint64Array(places.length * words);
	// Copying 64-bit words would allocate a BigInt for each.
	const from = new Uint32Array(vector.buffer, vector.byteOffset, 2 * vector.length);
	const to = new Uint32Array(result.buffer);
	const digits = 2 * words;
	let at = 0;
	for (const place of places)
		for (let digit = 0; digit < digits; digit++) to[at++] = from[place * digits + digit] as number;
	return result;
}

/** Concatenates vectors. */
export function joined(parts: readonly BigUint64Array[]): BigUint64Array {
	return writtenInto(new BigUint64Array(sizeOf(parts)), parts);
}

/** Splits a vector into parts with the lengths of `like`. */
export function cutLike(
	vector: BigUint64Array,
	like: readonly Pick<BigUint64Array, "length">[],
): BigUint64Array[] {
	let at = 0;
	return like.map(({ length }) => {
		at += length;
		return vector.subarray(at - length, at);
	});
}
