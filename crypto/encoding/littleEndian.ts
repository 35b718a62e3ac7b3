/**
 * Conversion between integers below 2^256 and the 32-byte little-endian encoding used for curve points and
 * scalars.
 */
const words = new BigUint64Array(4);
const bytes = new Uint8Array(words.buffer);

/** @param encoded 32 bytes */
export function integerOf(encoded: Uint8Array): bigint {
	bytes.set(encoded);
	const [a, b, c, d] = words as unknown as [bigint, bigint, bigint, bigint];
	return (((((d << 64n) | c) << 64n) | b) << 64n) | a;
}

/** @param value an integer in [0, 2^256) */
export function encodedInteger(value: bigint): Uint8Array {
	for (let word = 0; word < 4; word++) words[word] = BigInt.asUintN(64, value >> BigInt(64 * word));
	return bytes.slice();
}
