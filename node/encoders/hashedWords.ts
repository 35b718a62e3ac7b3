/** Embeds a text without a model, by feature hashing (Weinberger et al. 2009). predict.py has the same rules. */
import { crc32 } from "node:zlib";
import { NEWEST_RULES, type RulesVersion } from "../../src/data/features/embeddedColumns.ts";

/** Chinese and Japanese have no spaces, so each of their characters is a word. */
const WORD = /[\u3040-\u30ff\u3400-\u9fff]|(?:(?![\u3040-\u30ff\u3400-\u9fff])[\p{L}\p{M}\p{N}])+/gu;

/** A run of Thai, Lao, Burmese, Khmer or the Tai scripts, which have no spaces, and letters that mean nothing alone. */
export const UNSPACED =
	/([\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u1950-\u19df\u1a20-\u1aaf\ua9e0-\ua9ff\uaa60-\uaadf]+)/u;
const LETTER_WITH_MARKS = /.\p{M}*/gu;

/** Each distinct word adds 1 or -1 at one of `width` places. The result is not normalized. */
export function hashedWords(text: string, width: number, version: RulesVersion = NEWEST_RULES): Float64Array {
	const words: string[] = text.normalize("NFKC").toLowerCase().match(WORD) ?? [];
	const sums = new Float64Array(width);
	for (const word of new Set(version === 1 ? words : words.flatMap(piecesOf))) {
		const hash = crc32(word);
		sums[(hash >>> 1) % width]! += hash & 1 ? -1 : 1;
	}
	return sums;
}

/**
 * Replaces each run without spaces by its pairs of neighboring letters. `Intl.Segmenter` would find real words, but its
 * dictionaries differ between runtimes, and so between members.
 */
function piecesOf(word: string): string[] {
	return word.split(UNSPACED).flatMap((part, place) => {
		const letters = place % 2 === 1 ? part.match(LETTER_WITH_MARKS)! : [];
		if (letters.length < 2) return part === "" ? [] : [part];
		return letters.slice(1).map((letter, before) => letters[before] + letter);
	});
}
