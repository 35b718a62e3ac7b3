/**
 * A trainer's record passes through sampling and batching as one float32 feature. Up to 2^24, that is its index.
 * From there on, float32 skips integers, so each further index takes the next float32. The order is preserved.
 */
const LAST_EXACT = 2 ** 24;
const LAST_EXACT_BITS = 0x4b80_0000;
const float = new Float32Array(1);
const bits = new Uint32Array(float.buffer);

/** @param index below 889,192,448, where finite floats end */
export function featureOfIndex(index: number): number {
	if (index <= LAST_EXACT) return index;
	bits[0] = LAST_EXACT_BITS + (index - LAST_EXACT);
	return float[0]!;
}

/** The inverse of {@link featureOfIndex}, for each record of a batch. */
export function indicesOf({ features }: { readonly features: Float32Array }): Uint32Array {
	const words = new Uint32Array(features.buffer, features.byteOffset, features.length);
	return words.map((word, row) =>
		word <= LAST_EXACT_BITS ? features[row]! : LAST_EXACT + (word - LAST_EXACT_BITS),
	);
}
