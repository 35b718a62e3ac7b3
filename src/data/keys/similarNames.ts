/**
 * Fuzzy name matching by exact keys. A name's bigrams are encoded in a Bloom filter (Schnell, Bachteler and
 * Reiher 2009), and samples of the filter's bits become keys (locality-sensitive hashing; Durham 2012). The
 * more bits two filters share, the more likely they agree in some sample.
 */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { hashFields } from "#crypto/primitives/hash.ts";

const FILTER_BITS = 1024;
/** The number of bits that each letter pair sets. */
const PAIR_BITS = 15;
/** The number of samples, and therefore of keys, per name. */
export const SAMPLES = 40;
const SAMPLE_BITS = 50;
/** The number of sampled bits packed into one number. */
const HALF_BITS = 25;

/** The bit positions of each sample, in order. They are the same on every node. */
const SAMPLED = Array.from({ length: SAMPLES }, (_, sample) => positions(`sample ${sample}`, SAMPLE_BITS));
const MAX_PAIRS = 10_000;
/** Cached because many names share few letter pairs. */
const bitsOfPairs = new BoundedMap<string, Uint16Array>(MAX_PAIRS);

/**
 * Returns the keys of a name. Similar names are likely to share one; bench/linkage/similarRates.ts measures
 * the rates.
 * @param name normalized
 * @returns {@link SAMPLES} keys, or none for an empty name
 */
export function sampledKeys(name: string): readonly string[] {
	if (name === "") return [];
	const filter = new Uint8Array(FILTER_BITS);
	const letters = [" ", ...name, " "];
	for (let i = 1; i < letters.length; i++)
		for (const bit of bitsOf(`${letters[i - 1]}${letters[i]}`)) filter[bit] = 1;
	return SAMPLED.map((sample, place) => {
		let key = `${place}`;
		for (let from = 0; from < SAMPLE_BITS; from += HALF_BITS) {
			let bits = 0;
			for (let i = from; i < from + HALF_BITS; i++) bits = 2 * bits + (filter[sample[i] as number] as number);
			key += `:${bits}`;
		}
		// Short names set few bits, and an all-zero sample is no evidence of similarity.
		return key.endsWith(":0:0") ? `${key}:${name}` : key;
	});
}

function bitsOf(pair: string): Uint16Array {
	return bitsOfPairs.getOrInsertComputed(pair, () => positions(`pair ${pair}`, PAIR_BITS));
}

/** Derives pseudorandom filter positions from a label. */
function positions(of: string, count: number): Uint16Array {
	const words = Array.from({ length: Math.ceil(count / 16) }, (_, i) =>
		hashFields("althing/similar-names/1", of, i),
	);
	return new Uint16Array(Buffer.concat(words))
		.map((_, i, all) => ((all[2 * i] ?? 0) * 256 + (all[2 * i + 1] ?? 0)) % FILTER_BITS)
		.subarray(0, count);
}
