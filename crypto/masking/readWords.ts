/** Vectors that are read block by block, so that a packed vector or a mask is never expanded in full. */

/** Fills `into` with a vector's values from `first` on. It is called for consecutive blocks, which start at multiples of 8. */
export type ReadWords = (first: number, into: Uint32Array) => void;

export function wordsOf(values: Uint32Array): ReadWords {
	return (first, into) => into.set(values.subarray(first, first + into.length));
}
