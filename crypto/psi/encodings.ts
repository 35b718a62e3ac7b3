/** Validation of the point encodings that another party sends. */
import { AlthingError } from "../error.ts";

/**
 * Whether a point's encoding is canonical, that is, below 2^255 - 19. The curve code would also accept
 * others.
 */
export function isCanonical(words: DataView, at: number): boolean {
	const top = words.getUint32(at + 28, true);
	if (top !== 0x7fffffff) return top < 0x7fffffff;
	for (let word = 4; word < 28; word += 4) if (words.getUint32(at + word, true) !== 0xffffffff) return true;
	return words.getUint32(at, true) < 0xffffffed;
}

export function badPoint(): AlthingError {
	return new AlthingError("psi.bad_point", "The other organization sent an invalid blinded key.");
}
