/** Embeds a text without a model, by feature hashing (Weinberger et al. 2009). predict.py has the same rules. */
import { crc32 } from "node:zlib";

/** Chinese and Japanese have no spaces, so each of their characters is a word. */
const WORD = /[\u3040-\u30ff\u3400-\u9fff]|(?:(?![\u3040-\u30ff\u3400-\u9fff])[\p{L}\p{M}\p{N}])+/gu;

/** Each distinct word adds 1 or -1 at one of `width` places. The result is not normalized. */
export function hashedWords(text: string, width: number): Float64Array {
	const sums = new Float64Array(width);
	for (const word of new Set(text.normalize("NFKC").toLowerCase().match(WORD))) {
		const hash = crc32(word);
		sums[(hash >>> 1) % width]! += hash & 1 ? -1 : 1;
	}
	return sums;
}
