/**
 * Cuckoo hashing with three hash functions, one key per bin and no stash (Pagh and Rodler 2004; Fotakis et
 * al. 2005). A lookup inspects only three bins.
 */
import { AlthingError } from "../../error.ts";

/** The number of candidate bins per key. */
export const CHOICES = 3;
/**
 * The number of 32-bit words in a key's hash. The first half identifies the key, and the second selects its
 * bins.
 */
export const HASH_WORDS = 8;
const FIRST_CHOICE = 4;
/**
 * Each choice uses one word plus this many bits of the last word, because 32 bits would be too biased over 26
 * million bins.
 */
const EXTRA_BITS = 10;

/**
 * Placement fails exactly when some set of keys has fewer candidate bins than keys (Hall 1935). With 1.3 bins
 * per key and this minimum size, the probability is below 2^-40. The test computes the union bound over all
 * minimal such sets, in which every bin is chosen by at least two keys. The commonly used 1.27 is
 * extrapolated from small tables.
 */
const BINS_A_KEY = 1.3;
const FEWEST_BINS = 16_384;

/** Returns the number of bins for this many keys. */
export function binCount(keys: number): number {
	return Math.max(FEWEST_BINS, Math.ceil(BINS_A_KEY * keys));
}

/**
 * Returns the bin for one of a key's choices.
 * @param hashes the key hashes, as words
 */
export function binOf(hashes: Uint32Array, key: number, choice: number, bins: number): number {
	const at = key * HASH_WORDS + FIRST_CHOICE;
	const extra = ((hashes[at + CHOICES] as number) >>> (choice * EXTRA_BITS)) & (2 ** EXTRA_BITS - 1);
	return Math.floor((((hashes[at + choice] as number) + extra / 2 ** EXTRA_BITS) / 2 ** 32) * bins);
}

/**
 * Builds the cuckoo table.
 * @param hashes the hashes of distinct keys
 * @returns for each bin, key * {@link CHOICES} + choice, or -1 if it is empty
 * @throws AlthingError `psi.unplaced`, with probability below 2^-40
 */
export function placedKeys(hashes: Uint32Array): Int32Array {
	const keys = hashes.length / HASH_WORDS;
	const bins = binCount(keys);
	const table = new Int32Array(bins).fill(-1);
	const searchedFor = new Int32Array(bins).fill(-1);
	for (let key = 0; key < keys; key++) {
		let choice = 0;
		while (choice < CHOICES && (table[binOf(hashes, key, choice, bins)] as number) >= 0) choice++;
		if (choice < CHOICES) table[binOf(hashes, key, choice, bins)] = key * CHOICES + choice;
		else makeRoom(hashes, table, searchedFor, key);
	}
	return table;
}

/**
 * Moves as few other keys as possible to free a bin for this one. The search is breadth-first and complete, so it fails
 * only where no placement exists, which is the event that {@link BINS_A_KEY} bounds.
 * @param searchedFor by bin: the last key whose search reached it
 */
function makeRoom(hashes: Uint32Array, table: Int32Array, searchedFor: Int32Array, key: number): void {
	/** The candidate entries in search order, each with the move that displaces it. */
	const moves: number[] = [];
	const causes: number[] = [];
	for (let choice = 0; choice < CHOICES; choice++) {
		moves.push(key * CHOICES + choice);
		causes.push(-1);
	}
	for (let at = 0; at < moves.length; at++) {
		const bin = binOfEntry(hashes, moves[at] as number, table.length);
		if (searchedFor[bin] === key) continue;
		searchedFor[bin] = key;
		const there = table[bin] as number;
		if (there < 0) {
			for (let move = at; move >= 0; move = causes[move] as number) {
				const entry = moves[move] as number;
				table[binOfEntry(hashes, entry, table.length)] = entry;
			}
			return;
		}
		const first = there - (there % CHOICES);
		for (let other = first; other < first + CHOICES; other++)
			if (other !== there) {
				moves.push(other);
				causes.push(at);
			}
	}
	throw new AlthingError("psi.unplaced", "The keys do not fit into their bins; propose the job again.");
}

/**
 * Groups every candidate bin of the sender's keys by chunk.
 * @param bins the size of the receiver's table
 * @param chunkBins the number of bins per chunk
 * @returns entries of the form key * {@link CHOICES} + choice, and the end offset of each chunk
 */
export function entriesByChunk(
	hashes: Uint32Array,
	bins: number,
	chunkBins: number,
): { readonly entries: Uint32Array; readonly ends: Uint32Array } {
	const count = (hashes.length / HASH_WORDS) * CHOICES;
	const chunkOf = (entry: number) => Math.floor(binOfEntry(hashes, entry, bins) / chunkBins);
	const ends = new Uint32Array(Math.ceil(bins / chunkBins));
	for (let entry = 0; entry < count; entry++) (ends[chunkOf(entry)] as number)++;
	let end = 0;
	for (const [chunk, entries] of ends.entries()) {
		ends[chunk] = end;
		end += entries;
	}
	const entries = new Uint32Array(count);
	for (let entry = 0; entry < count; entry++) entries[(ends[chunkOf(entry)] as number)++] = entry;
	return { entries, ends };
}

function binOfEntry(hashes: Uint32Array, entry: number, bins: number): number {
	return binOf(hashes, Math.floor(entry / CHOICES), entry % CHOICES, bins);
}
