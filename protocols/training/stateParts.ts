/** How a state that is longer than one part is cut up and described. */

/** The smallest payload limit that a node can have, so every node accepts a part. */
export const STATE_PART_BYTES = 2 ** 20;
/** The hashes of this many parts fit in one message. */
export const MAX_STATE_PARTS = 2 ** 14;
/** The number of parts that a node asks for at once. They fill 100 Mbit/s up to a round trip of 600 ms. */
export const PARTS_AT_ONCE = 8;

export function partCount(sizeBytes: number): number {
	return Math.ceil(sizeBytes / STATE_PART_BYTES);
}

/** Returns a view of one part, which is empty past the state's end. */
export function partOf(state: Uint8Array, index: number): Uint8Array {
	return state.subarray(index * STATE_PART_BYTES, (index + 1) * STATE_PART_BYTES);
}
