/** Detects the character encoding of a text file. */
import { isAscii, isUtf8 } from "node:buffer";
import type { Encoding } from "./encodingNames.ts";

/** Decodes a short text in its detected encoding, without the byte order mark. */
export function decodedText(bytes: Buffer): string {
	return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

/**
 * Detects the encoding of a text. Windows-1252 stands for any code page.
 * @param start its first bytes, which may end within a character
 */
export function encodingOf(start: Buffer): Encoding {
	if (start[0] === 0xff && start[1] === 0xfe) return "utf-16le";
	if (start[0] === 0xfe && start[1] === 0xff) return "utf-16be";
	// Without a byte order mark: separators, digits and line breaks each have one zero byte, always on the same
	// side.
	const zeros = [0, 0];
	for (let i = start.indexOf(0); i >= 0; i = start.indexOf(0, i + 1)) zeros[i % 2]!++;
	const [even = 0, odd = 0] = zeros;
	if (Math.max(even, odd) > start.length / 8 && Math.min(even, odd) < Math.max(even, odd) / 8)
		return odd > even ? "utf-16le" : "utf-16be";
	return isUtf8(withoutCutLetter(start)) ? "utf-8" : "windows-1252";
}

/** A well-formed sequence of two to four bytes (Unicode, table 3-7), in a text that was decoded as Latin-1. */
const UTF8_LETTER =
	/[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}/;

/** Lower bytes are no part of a letter in any code page. */
const FIRST_LETTER = 0x40;
const MAX_WORD_BYTES = 64;

/** A whole word of a script other than Latin in UTF-8. Parts of such words in a code page often are UTF-8 by chance. */
const UTF8_WORD =
	/(?<![\x80-\xff])(?:(?:[\xe0-\xef][\x80-\xbf]{2}){2,}|(?:[\xcd-\xdb][\x80-\xbf]){3,})(?![\x80-\xff])/;

/**
 * The end of a word in Windows-1252 that is also UTF-8: a letter such as ß or É, and closing punctuation. The letters
 * that begin Latin ones and punctuation in UTF-8 are left out.
 */
const LOOKALIKE =
	/(?<=[A-Za-z\xc0-\xff])(?:[\xc6-\xcd\xd1-\xdf]|[\xe0\xe1\xe7-\xee]\xa0)[\x85\x91-\x94\x96\x97\x99\xa0\xab\xae\xbb]/g;

/** What the bytes of a whole text say of its encoding, wherever its chunks end. */
export class EncodingSigns {
	/** Whether it has a UTF-8 sequence of several bytes, which is rare in any other encoding. */
	hasLetters = false;
	/** Whether it has other such sequences, which Windows-1252 has by chance, as in `„groß“`. */
	hasLookalikes = false;
	/** Whether such sequences make up a whole word or a whole chunk. */
	hasWords = false;
	/** The first chunk that is not UTF-8. */
	others: Buffer | undefined;
	/** For each byte outside ASCII in such chunks, the first word that has it, and a blank. */
	readonly firstUses: Buffer[] = [];
	readonly #isUsed = new Uint8Array(256).fill(1, 0, 0x80);
	/** The byte before the next ones, as Latin-1. */
	#before = "";
	#cut: Buffer = Buffer.alloc(0);

	add(chunk: Buffer): void {
		const whole = this.#cut.length === 0 ? chunk : Buffer.concat([this.#cut, chunk]);
		const checked = withoutCutLetter(whole);
		this.#cut = Buffer.from(whole.subarray(checked.length));
		this.#check(checked);
	}

	/** Ends the text, and returns whether all of it is UTF-8. */
	end(): boolean {
		this.#check(this.#cut);
		return this.others === undefined;
	}

	#noteFirstUses(bytes: Buffer): void {
		for (let at = 0; at < bytes.length; at++) {
			if (this.#isUsed[bytes[at]!]) continue;
			this.#isUsed[bytes[at]!] = 1;
			let [start, end] = [at, at];
			while (at - start < MAX_WORD_BYTES && bytes[start - 1]! >= FIRST_LETTER) start--;
			while (end - at < MAX_WORD_BYTES && bytes[end]! >= FIRST_LETTER) end++;
			this.firstUses.push(Buffer.concat([bytes.subarray(start, end), Buffer.from(" ")]));
		}
	}

	#check(bytes: Buffer): void {
		const before = this.#before;
		if (bytes.length > 0) this.#before = bytes.toString("latin1", bytes.length - 1).replace(/[^A-Za-z]/, "");
		if (isAscii(bytes)) return;
		const isWhole = isUtf8(bytes);
		if (!isWhole) {
			this.others ??= Buffer.from(bytes);
			this.#noteFirstUses(bytes);
		}
		this.hasWords ||= isWhole || UTF8_WORD.test(bytes.toString("latin1"));
		if (this.hasLetters) return;

		const text = before + bytes.toString("latin1");
		if (!UTF8_LETTER.test(text)) return;
		if (UTF8_LETTER.test(text.replace(LOOKALIKE, " "))) this.hasLetters = true;
		else this.hasLookalikes = true;
	}
}

/** Drops a trailing UTF-8 sequence that may be incomplete. */
function withoutCutLetter(bytes: Buffer): Buffer {
	for (let back = 1; back <= Math.min(3, bytes.length); back++) {
		const byte = bytes[bytes.length - back]!;
		if (byte < 0x80) break;
		if (byte >= 0xc0) return bytes.subarray(0, bytes.length - back);
	}
	return bytes;
}
