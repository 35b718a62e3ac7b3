/** What vectors take of a round's time: a limit that is right for small models would end every round of a large one. */
import { type ModulusBits, packedSize } from "../../../crypto/masking/ringPacking.ts";

/** Assumed speed of a leader's link, 80 Mbit/s, and of everybody's work on vectors. */
const BYTES_PER_MS = 10_000;

/**
 * Time for all members' vectors to come to their leader, or go back to them: milliseconds for small models.
 * @param ring length and modulus of the vectors
 */
export function vectorTimeMs(
	{ length, modulusBits }: { readonly length: number; readonly modulusBits: ModulusBits },
	members: number,
): number {
	return Math.floor((members * packedSize(length, modulusBits)) / BYTES_PER_MS);
}
