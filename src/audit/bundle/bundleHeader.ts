/**
 * The header of an audit bundle, which is a range of log entries together with their Merkle proofs:
 *
 *     althing-audit-bundle/v1
 *     entries FROM TO
 *     frontier HASH...             subtree hashes that cover the entries before FROM
 *     consistency SIZE HASH...     proof from SIZE to the checkpoint, for TO and each size the auditor knows
 *
 *     CHECKPOINT
 *
 * The entries follow the header, one leaf per line.
 */
import { malformed, parseDecimal, parseHash, parseUtf8, toBase64 } from "../notes/syntax.ts";
import { consistencyProof, frontierAt, type StoredTree } from "../tree/proofs.ts";

const FIRST_LINE = "althing-audit-bundle/v1";

export interface EntryRange {
	readonly from: number;
	/** Index after the last entry. */
	readonly to: number;
}

export interface SignedCheckpoint {
	readonly size: number;
	readonly note: string;
}

export interface BundleHeader extends EntryRange {
	readonly frontier: readonly Uint8Array[];
	readonly consistency: ReadonlyMap<number, readonly Uint8Array[]>;
	readonly note: string;
	readonly sizeBytes: number;
}

/** @param knownSizes sizes of the checkpoints that the auditor holds; sizes beyond the log get no proof */
export async function writeBundleHeader(
	tree: StoredTree,
	{ size, note }: SignedCheckpoint,
	{ from, to }: EntryRange,
	knownSizes: readonly number[] = [],
): Promise<string> {
	const line = (start: string, hashes: Uint8Array[]) => [start, ...hashes.map(toBase64)].join(" ");
	const lines = [FIRST_LINE, `entries ${from} ${to}`, line("frontier", await frontierAt(tree, from))];
	for (const earlier of new Set([to, ...knownSizes]))
		if (earlier < size)
			lines.push(line(`consistency ${earlier}`, await consistencyProof(tree, earlier, size)));
	return `${lines.join("\n")}\n\n${note}\n`;
}

/**
 * @param start the beginning of a bundle, which may include entries
 * @throws AlthingError `audit.malformed`
 */
export function parseBundleHeader(start: Buffer): BundleHeader {
	const [proofs = "", text, signatures, entries] = start.toString("latin1").split("\n\n", 4);
	const [first, range = "", frontier = "", ...rest] = proofs.split("\n");
	if (first !== FIRST_LINE) throw malformed("This is neither a bundle nor the proof of an entry");
	if (entries === undefined) throw malformed("The bundle has no whole checkpoint");
	const [from, to, ...more] = itemsOf("entries", range).map((item) => parseDecimal(item, "An index"));
	if (from === undefined || to === undefined || more.length > 0 || from >= to)
		throw malformed("The bundle names no range of entries");
	const consistency = rest.map((line) => {
		const [size = "", ...hashes] = itemsOf("consistency", line);
		return [parseDecimal(size, "A size"), hashes.map(parseHash)] as const;
	});
	const note = Buffer.from(`${text}\n\n${signatures}\n`, "latin1");
	return {
		from,
		to,
		frontier: itemsOf("frontier", frontier).map(parseHash),
		consistency: new Map(consistency),
		note: parseUtf8(note, "The checkpoint"),
		sizeBytes: `${proofs}\n\n\n`.length + note.length,
	};
}

function itemsOf(keyword: string, line: string): string[] {
	const [first, ...items] = line.split(" ");
	if (first !== keyword) throw malformed(`The bundle has another line where "${keyword}" belongs`);
	return items;
}
