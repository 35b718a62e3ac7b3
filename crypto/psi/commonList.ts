/**
 * Announces a PSI result to the parties as a fresh key followed by one keyed tag per element of the
 * intersection. A party finds the tags of the elements it holds, and can learn others only by guessing them.
 */
import { randomBytes } from "../primitives/random.ts";
import { TAG_BYTES } from "./commonTags.ts";
import { encrypted, VALUE_BYTES } from "./keyedValues.ts";

const KEY_BYTES = 32;

/** @param names the names in the intersection, {@link VALUE_BYTES} each, in an order that reveals nothing */
export function commonList(names: Uint8Array): Uint8Array {
	const key = randomBytes(KEY_BYTES);
	const tags = tagsUnder(key, names);
	const list = new Uint8Array(KEY_BYTES + tags.length);
	list.set(key);
	list.set(tags, KEY_BYTES);
	return list;
}

/** Whether the bytes have a valid length for a {@link commonList}. */
export function isCommonList({ length }: Uint8Array): boolean {
	return length >= KEY_BYTES && (length - KEY_BYTES) % TAG_BYTES === 0;
}

/** Returns the number of keys on a list. */
export function countIn({ length }: Uint8Array): number {
	return (length - KEY_BYTES) / TAG_BYTES;
}

/** Returns the tags of this party's names and the list's tags, for `commonTags`. */
export function tagsFor(
	list: Uint8Array,
	names: Uint8Array,
): { readonly own: Uint8Array; readonly others: Uint8Array } {
	return { own: tagsUnder(list.subarray(0, KEY_BYTES), names), others: list.slice(KEY_BYTES) };
}

function tagsUnder(key: Uint8Array, names: Uint8Array): Uint8Array {
	const blocks = encrypted(key, names);
	const tags = new Uint8Array((names.length / VALUE_BYTES) * TAG_BYTES);
	for (let from = 0, to = 0; from < blocks.length; from += VALUE_BYTES, to += TAG_BYTES)
		tags.set(blocks.subarray(from, from + TAG_BYTES), to);
	return tags;
}
