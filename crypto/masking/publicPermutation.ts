/** A pseudorandom permutation that every party derives from a public seed. */
import { forEachChunk } from "./maskStream.ts";

/** Returns a permutation of 0 .. count - 1, sorted by 64-bit words of the seed's keystream. */
export function publicPermutation(count: number, seed: Uint8Array): number[] {
	const keys: bigint[] = [];
	forEachChunk(2 * count, seed, (_, words) => {
		for (let i = 0; i < words.length; i += 2) keys.push((BigInt(words[i]!) << 32n) | BigInt(words[i + 1]!));
	});
	return keys
		.map((key, index) => ({ key, index }))
		.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : a.index - b.index))
		.map(({ index }) => index);
}
