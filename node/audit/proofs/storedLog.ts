/**
 * Verifies a node's own audit log by rehashing its stored entries and comparing with each checkpoint that it
 * signed.
 */
import { setImmediate } from "node:timers/promises";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { leafHash } from "#crypto/primitives/merkle.ts";
import { openCheckpoint } from "#src/audit/bundle/trust.ts";
import { parseCheckpoint } from "#src/audit/notes/checkpoint.ts";
import { parseNote, type VerifierKey } from "#src/audit/notes/signedNote.ts";
import { Frontier, rootOfSubtrees, type TreeHead } from "#src/audit/tree/frontier.ts";
import { frontierAt } from "#src/audit/tree/proofs.ts";
import { closing } from "#src/resources.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { VerificationView } from "../../api/compliance/auditProofs.ts";
import type { OnProgress } from "../checkWatch.ts";
import type { PartialVerification } from "./verificationPlan.ts";

export interface Verification {
	readonly log: AuditLog;
	readonly key: VerifierKey;
	/** The latest head that the node signed, which may not be in an entry yet. */
	readonly signed: TreeHead | undefined;
	/** Absent for the whole log. */
	readonly partial?: PartialVerification | undefined;
	readonly signal: AbortSignal;
	readonly onProgress: OnProgress;
}

/**
 * Verifies the stored log, yielding to the event loop after each journal block or signature.
 * @throws the signal's reason
 */
export async function verifyStoredLog(verification: Verification): Promise<VerificationView> {
	const { log, key, signed, partial } = verification;
	const head = log.head();
	const { size } = head;
	let checkpoints = 0;
	const verifyRange = async (from: number, end: TreeHead, latest?: TreeHead) => {
		await using range = closing(await Rehashing.from(from, size, verification));
		for await (const checkpoint of signedHeads(log, { from, to: end.size }, key, latest)) {
			await range.require(checkpoint);
			checkpoints += 1;
		}
		await range.require(end);
	};

	try {
		if (partial !== undefined) await verifyRange(partial.olderFrom, await headAt(log, partial.olderTo));
		await verifyRange(partial?.newFrom ?? 0, head, signed);
		return { holds: true, size, checkpoints };
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		return { holds: false, size, checkpoints, flaw: { code: error.code, message: error.message } };
	}
}

/** Rehashes the entries from an index on. The earlier ones count with the hashes that the log's tree has for them. */
class Rehashing {
	readonly #verification: Verification;
	readonly #first: number;
	readonly #size: number;
	readonly #tree: Frontier;
	readonly #batches: ReturnType<AuditLog["leaves"]>;
	#unread: readonly Uint8Array[] = [];

	private constructor(tree: Frontier, size: number, verification: Verification) {
		this.#verification = verification;
		this.#first = tree.size;
		this.#size = size;
		this.#tree = tree;
		this.#batches = verification.log.leaves(tree.size, size);
	}

	static async from(first: number, size: number, verification: Verification): Promise<Rehashing> {
		const hashes = await frontierAt(verification.log, first);
		return new Rehashing(new Frontier({ size: first, hashes }), size, verification);
	}

	/**
	 * Reads on to a head, and compares it.
	 * @throws AlthingError `audit.truncated`, `audit.altered`, `store.corrupt`
	 */
	async require(expected: TreeHead): Promise<void> {
		const { log, signal, onProgress } = this.#verification;
		const tree = this.#tree;
		// A checkpoint is logged after the entries that it covers, which may all precede this range.
		const isEarlier = expected.size < this.#first;
		const from = isEarlier ? 0 : tree.size;
		while (tree.size < expected.size) {
			await setImmediate(undefined, { signal });
			if (this.#unread.length === 0) this.#unread = (await this.#batches.next()).value ?? [];
			if (this.#unread.length === 0)
				throw new AlthingError(
					"audit.truncated",
					`The log has ${tree.size} entries, but ${expected.size} were signed.`,
				);
			const wanted = expected.size - tree.size;
			for (const leaf of this.#unread.slice(0, wanted)) tree.append(leafHash(leaf));
			this.#unread = this.#unread.slice(wanted);
			onProgress(tree.size, this.#size);
		}

		const { root } = isEarlier ? await headAt(log, expected.size) : tree.head();
		if (!equalBytes(root, expected.root))
			throw new AlthingError(
				"audit.altered",
				`Entries ${from} to ${expected.size - 1} differ from those that were written.`,
			);
	}

	async close(): Promise<void> {
		await this.#batches.return();
	}
}

async function headAt(log: AuditLog, size: number): Promise<TreeHead> {
	return { size, root: rootOfSubtrees(await frontierAt(log, size)) };
}

/** Yields the signed heads that a range of entries records, in order of size. */
async function* signedHeads(
	log: AuditLog,
	range: { readonly from: number; readonly to: number },
	key: VerifierKey,
	latest: TreeHead | undefined,
): AsyncGenerator<TreeHead> {
	let size = 0;
	for await (const { facts } of log.entries({ types: ["log.checkpoint"], ...range })) {
		const checkpoint = parseCheckpoint(parseNote(facts.note).text);
		// Other checkpoints belong to the node that this one was restored from, whose key is not available.
		if (checkpoint.origin === key.name) openCheckpoint(facts.note, { logs: [key], witnesses: new Map() });
		size = checkpoint.size;
		yield checkpoint;
	}
	if (latest !== undefined && latest.size > size) yield latest;
}
