/** Matches two lists of tags that are too large for memory, by a partitioned sort-merge join. */
import { join } from "node:path";
import { TAG_BYTES } from "#crypto/psi/commonTags.ts";
import { IndexSet } from "./indexSet.ts";
import { compared, Partitions, wordsOf } from "./partitions.ts";

const TAG_WORDS = TAG_BYTES / 4;
type Chunks = AsyncIterable<Uint8Array>;

/**
 * Returns the indices of the local keys that match, at most one for each of the other party's tags.
 * @param own the local tags in list order, {@link TAG_BYTES} each
 * @param others the other party's tags, in any order
 * @property directory for temporary files
 * @property keys an upper bound on each list's length
 */
export async function matchedIndices(
	own: Chunks,
	others: Chunks,
	{ directory, keys }: { readonly directory: string; readonly keys: number },
): Promise<IndexSet> {
	const size = { sortedWords: TAG_WORDS, expected: keys };
	const ownParts = new Partitions(join(directory, "own"), { words: TAG_WORDS + 1, ...size });
	const otherParts = new Partitions(join(directory, "others"), { words: TAG_WORDS, ...size });
	const entry = new Uint32Array(TAG_WORDS + 1);
	let place = 0;
	for await (const tags of own) {
		const words = wordsOf(tags);
		for (let at = 0; at < words.length; at += TAG_WORDS) {
			for (let word = 0; word < TAG_WORDS; word++) entry[word] = words[at + word] as number;
			entry[TAG_WORDS] = place++;
			ownParts.add(entry);
		}
	}
	await addAll(otherParts, others);
	const matched = new IndexSet(place);
	const beside = otherParts.parts();
	for (const a of ownParts.parts()) {
		const b = beside.next().value as typeof a;
		for (let i = 0, j = 0; i < a.order.length && j < b.order.length;) {
			const [left, right] = [(a.order[i] as number) * (TAG_WORDS + 1), (b.order[j] as number) * TAG_WORDS];
			const difference = compared(a.entries, left, b.entries, right, TAG_WORDS);
			if (difference === 0) matched.add(a.entries[left + TAG_WORDS] as number);
			if (difference <= 0) i++;
			if (difference >= 0) j++;
		}
	}
	ownParts.remove();
	otherParts.remove();
	return matched;
}

/** Sorts tags, which hides the key that each belongs to. */
export async function* sortedTags(
	tags: Chunks,
	{ directory, keys }: { readonly directory: string; readonly keys: number },
): Chunks {
	const parts = new Partitions(join(directory, "sorted"), {
		words: TAG_WORDS,
		sortedWords: TAG_WORDS,
		expected: keys,
	});
	await addAll(parts, tags);
	for (const { entries, order } of parts.parts()) {
		const sorted = new Uint32Array(entries.length);
		for (let i = 0; i < order.length; i++)
			for (let word = 0; word < TAG_WORDS; word++)
				sorted[i * TAG_WORDS + word] = entries[(order[i] as number) * TAG_WORDS + word] as number;
		yield new Uint8Array(sorted.buffer);
	}
	parts.remove();
}

async function addAll(parts: Partitions, tags: Chunks): Promise<void> {
	for await (const chunk of tags) {
		const words = wordsOf(chunk);
		for (let at = 0; at < words.length; at += TAG_WORDS) parts.add(words, at);
	}
}
