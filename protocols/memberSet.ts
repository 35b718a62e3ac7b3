/** Encodes subsets of a cohort as bitmaps, with one bit per member in the cohort's order. */
import type { PeerId } from "../crypto/primitives/identity.ts";

/**
 * Encodes a subset as a bitmap. Bit i, counted from the low end of byte i / 8, is set if `cohort[i]` is in
 * the subset.
 * @param cohort distinct members
 */
export function encodeMembers(cohort: readonly PeerId[], subset: Iterable<PeerId>): Uint8Array {
	const bits = new Uint8Array(Math.ceil(cohort.length / 8));
	let places: ReadonlyMap<PeerId, number> | undefined;
	let next = 0;
	for (const member of subset) {
		// Most subsets come in the cohort's order, and are found in one pass.
		let i = places === undefined ? cohort.indexOf(member, next) : -1;
		if (i < 0) {
			places ??= new Map(cohort.map((one, place) => [one, place]));
			i = places.get(member) ?? -1;
		}
		if (i >= 0) bits[i >> 3] = (bits[i >> 3] as number) | (1 << (i & 7));
		next = i + 1;
	}
	return bits;
}

/**
 * Decodes a bitmap into members, in the cohort's order. Returns undefined if it has the wrong length or sets
 * bits beyond the cohort.
 */
export function decodeMembers(cohort: readonly PeerId[], bits: Uint8Array): PeerId[] | undefined {
	if (bits.length !== Math.ceil(cohort.length / 8)) return undefined;
	const beyond = cohort.length % 8;
	if (beyond !== 0 && (bits.at(-1) as number) >> beyond !== 0) return undefined;
	return cohort.filter((_, i) => ((bits[i >> 3] as number) >> (i & 7)) & 1);
}
