/** Splits, joins and reorders vectors of field elements, each `words` 64-bit words long. */

/** Elements at these places, in their order. */
export function gathered(vector: BigUint64Array, words: 1 | 2, places: readonly number[]): BigUint64Array {
	const result = new BigUint64Array(places.length * words);
	// 64-bit words would each be made an object on the way.
	const from = new Uint32Array(vector.buffer, vector.byteOffset, 2 * vector.length);
	const to = new Uint32Array(result.buffer);
	const digits = 2 * words;
	let at = 0;
	for (const place of places)
		for (let digit = 0; digit < digits; digit++) to[at++] = from[place * digits + digit] as number;
	return result;
}

/** One vector after another. */
export function joined(parts: readonly BigUint64Array[]): BigUint64Array {
	const result = new BigUint64Array(parts.reduce((sum, { length }) => sum + length, 0));
	let at = 0;
	for (const part of parts) {
		result.set(part, at);
		at += part.length;
	}
	return result;
}

/** A vector in parts as long as these. */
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
