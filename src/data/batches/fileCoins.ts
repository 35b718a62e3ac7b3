/**
 * The sampling coins of a folder's files. They derive from one seed, so a file that is read again after a crash yields
 * the same sample, and races cannot favour small ones. The seed must be new for each pass, and never stored.
 */
import { createCipheriv } from "node:crypto";
import { hashFields } from "#crypto/primitives/hash.ts";
import { RandomWords } from "../../privacy/samplers/randomWords.ts";

export const SEED_BYTES = 32;

export interface FileCoins {
	readonly seed: Uint8Array;
	/** The index, in the whole folder, of the source's first file. */
	readonly firstFile: number;
	/** The number of rows in each of the source's files. */
	readonly rows: readonly number[];
}

/**
 * Returns the AES-256-CTR key stream under the file's own key.
 * @param file its index in the source
 */
export function wordsOfFile({ seed, firstFile }: FileCoins, file: number): RandomWords {
	const key = hashFields("althing/file-coins/1", seed, String(firstFile + file));
	const cipher = createCipheriv("aes-256-ctr", key, new Uint8Array(16));
	key.fill(0);
	return new RandomWords((target) => {
		const bytes = new Uint8Array(target.buffer, target.byteOffset, target.byteLength);
		const stream = cipher.update(bytes.fill(0));
		bytes.set(stream);
		stream.fill(0);
	});
}
