/** Intersects two lists of tags, using a flat hash table that scales to millions of entries. */

/** Among 20 million keys on each side, a false match has probability below 2^-46: a ristretto255 tag has 95 free bits. */
export const TAG_BYTES = 12;
/** The table's maximum load factor. */
const MAX_FILLED = 0.5;
const EMPTY = 0xffffffff;

/** The first {@link TAG_BYTES} of each point. */
export function tagsOf(points: Uint8Array, pointBytes: number): Uint8Array {
	const tags = new Uint8Array((points.length / pointBytes) * TAG_BYTES);
	for (let from = 0, to = 0; from < points.length; from += pointBytes, to += TAG_BYTES)
		tags.set(points.subarray(from, from + TAG_BYTES), to);
	return tags;
}

/**
 * Finds the tags that appear in both lists.
 * @param own {@link TAG_BYTES} each. They must be pseudorandom, because chosen tags could flood the hash
 *   table.
 * @param others untrusted tags from the other party
 * @returns one index into `own` per match, sorted by tag, so that both parties get the same order
 */
export function commonTags(own: Uint8Array, others: Uint8Array): Int32Array {
	const count = own.length / TAG_BYTES;
	const size = 2 ** Math.ceil(Math.log2(Math.max(2, count / MAX_FILLED)));
	const places = new Uint32Array(size).fill(EMPTY);
	const view = new DataView(own.buffer, own.byteOffset, own.length);
	for (let i = 0; i < count; i++) {
		let at = view.getUint32(i * TAG_BYTES, true) & (size - 1);
		while (places[at] !== EMPTY) at = (at + 1) & (size - 1);
		places[at] = i;
	}
	const common: number[] = [];
	const taken = new Uint8Array(count);
	const othersView = new DataView(others.buffer, others.byteOffset, others.length);
	for (let i = 0; i < others.length / TAG_BYTES; i++) {
		let at = othersView.getUint32(i * TAG_BYTES, true) & (size - 1);
		for (; places[at] !== EMPTY; at = (at + 1) & (size - 1)) {
			const place = places[at] as number;
			if (taken[place] === 1 || compare(own, place, others, i) !== 0) continue;
			taken[place] = 1;
			common.push(place);
			break;
		}
	}
	return Int32Array.from(common.sort((a, b) => compare(own, a, own, b)));
}

function compare(a: Uint8Array, i: number, b: Uint8Array, j: number): number {
	for (let byte = 0; byte < TAG_BYTES; byte++) {
		const difference = (a[i * TAG_BYTES + byte] as number) - (b[j * TAG_BYTES + byte] as number);
		if (difference !== 0) return difference;
	}
	return 0;
}
