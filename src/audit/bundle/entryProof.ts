/** The inclusion proof of one entry, in the c2sp.org/tlog-proof format with the leaf as extra data. */
import { malformed, parseBase64, parseDecimal, parseHash, parseUtf8, toBase64 } from "../notes/syntax.ts";

export const PROOF_FIRST_LINE = "c2sp.org/tlog-proof@v1\n";

export interface EntryProof {
	readonly leaf: Uint8Array;
	readonly index: number;
	/** The inclusion proof. */
	readonly hashes: readonly Uint8Array[];
	readonly note: string;
}

export function formatEntryProof({ leaf, index, hashes, note }: EntryProof): string {
	const lines = [`extra ${toBase64(leaf)}`, `index ${index}`, ...hashes.map(toBase64)];
	return `${PROOF_FIRST_LINE}${lines.join("\n")}\n\n${note}`;
}

/** @param file begins with {@link PROOF_FIRST_LINE} @throws AlthingError `audit.malformed` */
export function parseEntryProof(file: Uint8Array): EntryProof {
	const text = parseUtf8(file, "The proof");
	const end = text.indexOf("\n\n");
	const [, extra, index, ...hashes] = text.slice(0, end).split("\n");
	if (end < 0 || !extra?.startsWith("extra ") || !index?.startsWith("index "))
		throw malformed("A proof has the entry as extra data, an index, hashes and a checkpoint");
	return {
		leaf: parseBase64(extra.slice("extra ".length), "The entry"),
		index: parseDecimal(index.slice("index ".length), "The index"),
		hashes: hashes.map(parseHash),
		note: text.slice(end + 2),
	};
}
