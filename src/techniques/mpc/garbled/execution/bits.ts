/** Bit-sliced encoding of circuit inputs: one byte per bit, grouped by bit position. */

/**
 * @param numbers integers in [0, 2^53)
 * @returns one row of `numbers.length` entries per bit, least significant first
 */
export function bitRows(numbers: Float64Array, bits: number): Uint8Array {
	const rows = new Uint8Array(numbers.length * bits);
	const [low, high] = [new Uint32Array(numbers.length), new Uint32Array(numbers.length)];
	for (const [lane, number] of numbers.entries()) {
		low[lane] = number % 2 ** 32;
		high[lane] = number / 2 ** 32;
	}
	for (let bit = 0, at = 0; bit < bits; bit++) {
		const half = bit < 32 ? low : high;
		for (let lane = 0; lane < half.length; lane++) rows[at++] = ((half[lane] as number) >>> (bit & 31)) & 1;
	}
	return rows;
}

export function packedBytes(bits: number): number {
	return Math.ceil(bits / 8);
}

/** Eight bits in a byte. */
export function packed(bits: Uint8Array): Uint8Array {
	const bytes = new Uint8Array(packedBytes(bits.length));
	for (let i = 0; i < bits.length; i++) (bytes[i >> 3] as number) |= (bits[i] as number) << (i & 7);
	return bytes;
}

export function unpacked(bytes: Uint8Array, count: number): Uint8Array {
	const bits = new Uint8Array(count);
	for (let i = 0; i < count; i++) bits[i] = ((bytes[i >> 3] as number) >> (i & 7)) & 1;
	return bits;
}
