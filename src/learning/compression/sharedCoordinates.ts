/**
 * Random-k sparsification with a shared mask. The coordinates are drawn from public randomness, so their
 * positions need not be sent and reveal nothing. If each participant chose its own, the vectors would not add
 * up under masks, and the choice would leak its data.
 */
import { AlthingError } from "#crypto/error.ts";
import { forEachChunk } from "#crypto/masking/maskStream.ts";
import { hashFields } from "#crypto/primitives/hash.ts";

/**
 * Low bits dropped from each random word, so that the products below are exact for fewer than 2^27
 * coordinates.
 */
const WORD_SHIFT = 6;
const WORD_RANGE = 2 ** (32 - WORD_SHIFT);
export const MAX_COORDINATES = 2 ** 27;

/**
 * Returns `count` coordinates below `length` in ascending order. Every subset is equally likely, up to a bias of 2^-26
 * in each decision (selection sampling: Knuth, The Art of Computer Programming, 3.4.2, algorithm S).
 * @throws AlthingError `compression.bad_selection`
 */
export function sharedCoordinates(selection: {
	readonly seed32: Uint8Array;
	readonly length: number;
	readonly count: number;
}): Uint32Array {
	const { seed32, length, count } = selection;
	const sound = Number.isInteger(length) && Number.isInteger(count);
	if (!sound || count < 1 || count > length || length >= MAX_COORDINATES) {
		throw new AlthingError(
			"compression.bad_selection",
			`Cannot choose ${count} of ${length} coordinates. The length must be 1 to ${MAX_COORDINATES - 1}, and the count 1 to the length.`,
			{ length, count },
		);
	}
	const chosen = new Uint32Array(count);
	let at = 0;
	forEachChunk(length, hashFields("althing/shared-coordinates/1", seed32), (offset, words) => {
		for (let j = 0; j < words.length; j++) {
			const i = offset + j;
			if ((words[j]! >>> WORD_SHIFT) * (length - i) < (count - at) * WORD_RANGE) chosen[at++] = i;
		}
	});
	return chosen;
}

/** Returns the values at the given coordinates. */
export function gatherCoordinates(values: Float64Array, coordinates: Uint32Array): Float64Array {
	const gathered = new Float64Array(coordinates.length);
	for (let i = 0; i < gathered.length; i++) gathered[i] = values[coordinates[i]!]!;
	return gathered;
}
