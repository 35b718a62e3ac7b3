/**
 * Verifies a bundle or an inclusion proof offline, in one pass and constant memory. The Python verifier,
 * sdk/python/src/althing_node/audit.py, reports the same error for every file.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { leafHash, verifyMerkleProof } from "#crypto/primitives/merkle.ts";
import type { Checkpoint } from "../notes/checkpoint.ts";
import { malformed, parseUtf8, toBase64 } from "../notes/syntax.ts";
import { verifyConsistency } from "../tree/consistency.ts";
import { Frontier } from "../tree/frontier.ts";
import { type BundleHeader, type EntryRange, parseBundleHeader } from "./bundleHeader.ts";
import { PROOF_FIRST_LINE, parseEntryProof } from "./entryProof.ts";
import { type OpenedCheckpoint, openCheckpoint, openKnown, requireQuorum, type Trust } from "./trust.ts";

/** The maximum size of a bundle header, proof or line. It fits the largest entry in base64. */
const MAX_PART_BYTES = 2 ** 21;
const NEWLINE = 0x0a;

export interface Verified extends EntryRange {
	readonly origin: string;
	/** The checkpoint's tree size. */
	readonly size: number;
	/** Base64. */
	readonly root: string;
	/** How many of the policy's witnesses cosigned. */
	readonly witnesses: number;
	/** The checkpoint to keep for the next audit. */
	readonly checkpoint: string;
	/** The entry that a proof covers. */
	readonly entry?: string;
}

/**
 * Verifies an exported bundle or inclusion proof.
 * @param file its bytes, in chunks of any size
 * @throws AlthingError `audit.*` for the first flaw; see docs/reference/error-codes.md
 */
export async function verifyExport(
	file: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
	trust: Trust,
): Promise<Verified> {
	let pieces: Uint8Array[] = [];
	let sizeBytes = 0;
	let bundle: BundleCheck | undefined;
	for await (const piece of file) {
		pieces.push(piece);
		sizeBytes += piece.length;
		if (sizeBytes <= MAX_PART_BYTES) continue;
		if (bundle === undefined) bundle = new BundleCheck(Buffer.concat(pieces), trust);
		else bundle.read(Buffer.concat(pieces));
		[pieces, sizeBytes] = [[], 0];
	}
	const rest = Buffer.concat(pieces);
	if (bundle !== undefined) return bundle.read(rest).end();
	const isProof = rest.toString("latin1", 0, PROOF_FIRST_LINE.length) === PROOF_FIRST_LINE;
	return isProof ? verifyEntryProof(rest, trust) : new BundleCheck(rest, trust).end();
}

function verifyEntryProof(file: Buffer, trust: Trust): Verified {
	const { leaf, index, hashes, note } = parseEntryProof(file);
	const checkpoint = openCheckpoint(note, trust.policy);
	const known = openKnown(checkpoint, trust);
	if (!verifyMerkleProof(checkpoint.root, leaf, index, checkpoint.size, Buffer.concat(hashes)))
		throw altered();
	requireIndex(Buffer.from(leaf), index);
	for (const earlier of known) requireConsistency(earlier, checkpoint, undefined);
	requireQuorum(checkpoint, trust);
	return {
		...verified(checkpoint, note, { from: index, to: index + 1 }),
		entry: parseUtf8(leaf, "The entry"),
	};
}

class BundleCheck {
	readonly #trust: Trust;
	readonly #header: BundleHeader;
	readonly #checkpoint: OpenedCheckpoint;
	readonly #known: readonly Checkpoint[];
	readonly #tree: Frontier;
	/** Maps each known checkpoint's size to the root computed at that size, once the entries reach it. */
	readonly #roots: Map<number, Uint8Array | undefined>;
	#unfinishedLine: Buffer = Buffer.alloc(0);

	constructor(start: Buffer, trust: Trust) {
		this.#trust = trust;
		this.#header = parseBundleHeader(start.subarray(0, MAX_PART_BYTES));
		const { from, frontier, note, sizeBytes } = this.#header;
		this.#tree = new Frontier({ size: from, hashes: frontier });
		this.#checkpoint = openCheckpoint(note, trust.policy);
		this.#known = openKnown(this.#checkpoint, trust);
		this.#roots = new Map(this.#known.map(({ size }) => [size, undefined]));
		this.#keepRoot();
		this.read(start.subarray(sizeBytes));
	}

	read(piece: Buffer): this {
		const lines = Buffer.concat([this.#unfinishedLine, piece]);
		let start = 0;
		while (start < lines.length) {
			const end = lines.indexOf(NEWLINE, start);
			const leaf = lines.subarray(start, end < 0 ? lines.length : end);
			const index = this.#tree.size;
			if (index === this.#header.to) throw malformed("The bundle goes on after its last entry");
			if (leaf.length > MAX_PART_BYTES) throw malformed(`Entry ${index} is too long`);
			if (end < 0) break;
			requireIndex(leaf, index);
			this.#tree.append(leafHash(leaf));
			this.#keepRoot();
			start = end + 1;
		}
		this.#unfinishedLine = lines.subarray(start);
		return this;
	}

	end(): Verified {
		const { from, to, consistency, note } = this.#header;
		const checkpoint = this.#checkpoint;
		if (this.#tree.size < to)
			throw new AlthingError(
				"audit.truncated",
				`Entries ${this.#tree.size} to ${to - 1} are missing from the end.`,
			);
		if (!this.#trust.partial && (from > 0 || to < checkpoint.size)) {
			throw new AlthingError(
				"audit.incomplete",
				`The bundle holds only entries ${from} to ${to - 1} of ${checkpoint.size}. If that is what was asked for, verify with --partial.`,
			);
		}
		if (!verifyConsistency(this.#tree.head(), checkpoint, consistency.get(to) ?? [])) throw altered();
		for (const earlier of this.#known) {
			const root = this.#roots.get(earlier.size);
			if (root === undefined) requireConsistency(earlier, checkpoint, consistency.get(earlier.size));
			else if (!equalBytes(root, earlier.root)) throw forked(earlier);
		}
		requireQuorum(checkpoint, this.#trust);
		return verified(checkpoint, note, { from, to });
	}

	#keepRoot(): void {
		if (this.#roots.has(this.#tree.size)) this.#roots.set(this.#tree.size, this.#tree.head().root);
	}
}

/** Reports cite entries by their stated index, which the tree alone does not bind to their position. */
function requireIndex(leaf: Buffer, index: number): void {
	const start = `{"index":${index},`;
	if (leaf.toString("latin1", 0, start.length) !== start)
		throw new AlthingError(
			"audit.out_of_order",
			`Entry ${index} is not in its place: entries were moved, added or left out.`,
		);
}

function requireConsistency(
	earlier: Checkpoint,
	checkpoint: Checkpoint,
	proof: readonly Uint8Array[] | undefined,
): void {
	if (proof === undefined && earlier.size < checkpoint.size) {
		throw new AlthingError(
			"audit.unlinked",
			`Nothing here leads from the known checkpoint of ${earlier.size} entries to this one. Ask for a bundle exported with --known.`,
		);
	}
	if (!verifyConsistency(earlier, checkpoint, proof ?? [])) throw forked(earlier);
}

function altered(): AlthingError {
	return new AlthingError(
		"audit.altered",
		"The entries do not hash to the signed root: an entry or a proof was changed.",
	);
}

function forked({ size }: Checkpoint): AlthingError {
	return new AlthingError(
		"audit.forked",
		`The first ${size} entries are not those of the known checkpoint: the log was forked or rewritten.`,
	);
}

function verified(
	{ origin, size, root, cosignedSeconds }: OpenedCheckpoint,
	note: string,
	range: EntryRange,
): Verified {
	return { origin, ...range, size, root: toBase64(root), witnesses: cosignedSeconds.size, checkpoint: note };
}
