/**
 * MurmurHash3's finalizer: a permutation of 32-bit words that spreads values evenly for sampling. It hides nothing.
 * Stored sketches depend on its results.
 */
export function scramble(word: number): number {
	const once = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
	const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35);
	return twice ^ (twice >>> 16);
}
