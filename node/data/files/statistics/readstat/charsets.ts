/** Decodes the text of SPSS, Stata and SAS files as glibc's iconv does. scripts/readstat/charsets.py makes the tables. */
import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

/**
 * Returns the text up to the first invalid byte. A character that is cut off at the end is dropped, because these
 * programs cut a text to its column's width in bytes.
 */
export type Decoder = (bytes: Uint8Array) => { readonly text: string; readonly isValid: boolean };

/** For each byte: its text, null or nothing if it is invalid, or the entries for the byte that must follow. */
type Entries = readonly (string | null | Entries)[];

/** These have a state, or too many characters for a table. */
const BUILT_IN = ["gb18030", "iso-2022-jp", "utf-16be", "utf-16le"];

const simplify = (name: string) => name.toLowerCase().replace(/[^a-z\d]/g, "");

/** Returns undefined for an unknown character set. */
export function findDecoder(charset: string): Decoder | undefined {
	const matches = (name: string) => simplify(name) === simplify(charset);
	if (matches("utf-8")) return decodeUtf8;
	const builtIn = BUILT_IN.find(matches);
	if (builtIn !== undefined) return (bytes) => decodeBuiltIn(bytes, builtIn);

	const packed = readFileSync(new URL("./charsets.json.gz", import.meta.url));
	const tables: { names: string[]; first: Entries }[] = JSON.parse(gunzipSync(packed).toString());
	const table = tables.find(({ names }) => names.some(matches));
	return table && ((bytes) => decodeWithTable(bytes, table.first));
}

const UTF8 = new TextDecoder("utf-8", { ignoreBOM: true });

export function decodeUtf8(bytes: Uint8Array): ReturnType<Decoder> {
	return isUtf8(bytes) ? { text: UTF8.decode(bytes), isValid: true } : decodeBuiltIn(bytes, "utf-8");
}

function decodeBuiltIn(bytes: Uint8Array, charset: string): ReturnType<Decoder> {
	const decoder = new TextDecoder(charset, { fatal: true, ignoreBOM: true });
	try {
		// A stream keeps an incomplete character to itself.
		return { text: decoder.decode(bytes, { stream: true }), isValid: true };
	} catch {
		return { text: "", isValid: false };
	}
}

function decodeWithTable(bytes: Uint8Array, first: Entries): ReturnType<Decoder> {
	let text = "";
	let entries = first;
	for (const byte of bytes) {
		const entry = entries[byte];
		if (entry === null || entry === undefined) return { text, isValid: false };
		if (typeof entry === "string") text += entry;
		entries = typeof entry === "string" ? first : entry;
	}
	return { text, isValid: true };
}
