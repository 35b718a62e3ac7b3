/** Detects the character encoding of a text. */
import { isUtf8 } from "node:buffer";
import { detect } from "./chardetng.ts";
import { type Encoding, encodingName } from "./encodingNames.ts";

/** Decodes a short text in its detected encoding, without the byte order mark. */
export function decodedText(bytes: Buffer): string {
	return new TextDecoder(detectEncoding(bytes)).decode(bytes);
}

/** @param bytes the text or its start, which may end within a character */
export function detectEncoding(bytes: Buffer): Encoding {
	// The library gives the same answer for UTF-8, but reads only a few megabytes a second.
	if (isUtf8(bytes)) return "utf-8";
	return readByteOrderMark(bytes) ?? (encodingName(detect(bytes)) as Encoding);
}

/** Returns the encoding that a text declares in its first bytes (Encoding Standard, "BOM sniff"). */
export function readByteOrderMark(start: Buffer): Encoding | undefined {
	const mark = start.toString("hex", 0, 3);
	if (mark.startsWith("fffe")) return "utf-16le";
	if (mark.startsWith("feff")) return "utf-16be";
	return mark === "efbbbf" ? "utf-8" : undefined;
}
