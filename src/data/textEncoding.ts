/** Detects the character encoding of a text. */
import { isUtf8 } from "node:buffer";
import { detect } from "./chardetng.ts";
import { type Encoding, encodingName } from "./encodingNames.ts";

/**
 * Any Western European domain makes chardetng prefer Windows-1252. Without one, it takes `sì` or `Tromsø` for Baltic
 * text. With one, it never answers with another code page for Latin letters, such as Windows-1250.
 */
const WESTERN_DOMAIN = "de";
/** A word and the byte that ends it. A character's second byte may be an ASCII digit or sign. */
const WORD = /(?:[A-Za-z]+|[\x80-\xff]+[\d@-~]?)+[^\x80-\xff]?/g;

/** Decodes a short text in its detected encoding, without the byte order mark. */
export function decodedText(bytes: Buffer): string {
	return new TextDecoder(detectEncoding(bytes)).decode(bytes);
}

/** @param bytes the text or its start, which may end within a character */
export function detectEncoding(bytes: Buffer): Encoding {
	// The library gives the same answer for UTF-8, but reads only a few megabytes a second.
	if (isUtf8(bytes)) return "utf-8";
	const encoding = readByteOrderMark(bytes) ?? encodingName(detect(listWords(bytes), WESTERN_DOMAIN));
	// chardetng takes `£10–£20` for Russian text from DOS.
	return encoding === "ibm866" ? "windows-1252" : (encoding as Encoding);
}

/**
 * Lists one word for each sequence of bytes outside ASCII. chardetng adds up scores, and `µg` and `µl` are also
 * characters of Big5, so a column of units would outweigh the domain.
 */
function listWords(bytes: Buffer): Buffer {
	const words = new Map<string, string>();
	for (const [word] of bytes.toString("latin1").matchAll(WORD))
		words.getOrInsert(word.replace(/[^\x80-\xff]/g, ""), word);
	return Buffer.from([...words.values()].join(" "), "latin1");
}

/** Returns the encoding that a text declares in its first bytes (Encoding Standard, "BOM sniff"). */
export function readByteOrderMark(start: Buffer): Encoding | undefined {
	const mark = start.toString("hex", 0, 3);
	if (mark.startsWith("fffe")) return "utf-16le";
	if (mark.startsWith("feff")) return "utf-16be";
	return mark === "efbbbf" ? "utf-8" : undefined;
}
