/** Extra time for transferring and processing vectors, without which large models would always time out. */
import { type ModulusBits, packedSize } from "#crypto/masking/ringPacking.ts";

/** The assumed speed of a leader's link and of vector processing: 80 Mbit/s. */
const BYTES_PER_MS = 10_000;

/** Returns the time for all members' vectors to reach the leader, or to return from it. */
export function vectorTimeMs(
	{ length, modulusBits }: { readonly length: number; readonly modulusBits: ModulusBits },
	members: number,
): number {
	return transferTimeMs(members * packedSize(length, modulusBits));
}

export function transferTimeMs(bytes: number): number {
	return Math.floor(bytes / BYTES_PER_MS);
}
