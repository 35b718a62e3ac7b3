/**
 * Verifies a node's own audit log by rehashing every stored entry and comparing with each checkpoint that it
 * signed.
 */
import { setImmediate } from "node:timers/promises";
import { equalBytes } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { leafHash } from "../../../crypto/primitives/merkle.ts";
import { openCheckpoint } from "../../../src/audit/bundle/trust.ts";
import { parseCheckpoint } from "../../../src/audit/notes/checkpoint.ts";
import { parseNote, type VerifierKey } from "../../../src/audit/notes/signedNote.ts";
import { Frontier, type TreeHead } from "../../../src/audit/tree/frontier.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { VerificationView } from "../../api/compliance/auditProofs.ts";

/**
 * Verifies the stored log, yielding to the event loop after each journal block or signature.
 * @param signed the latest head that the node signed, which may not be in an entry yet
 * @throws the signal's reason
 */
export async function verifyStoredLog(
	log: AuditLog,
	key: VerifierKey,
	signed: TreeHead | undefined,
	signal: AbortSignal,
): Promise<VerificationView> {
	const head = log.head();
	const { size } = head;
	const tree = new Frontier();
	const batches = log.leaves(0, size);
	let unread: readonly Uint8Array[] = [];
	let checkpoints = 0;
	const requireHead = async (expected: TreeHead) => {
		const from = tree.size;
		while (tree.size < expected.size) {
			await setImmediate(undefined, { signal });
			if (unread.length === 0) unread = (await batches.next()).value ?? [];
			if (unread.length === 0)
				throw new AlthingError(
					"audit.truncated",
					`The log has ${tree.size} entries, but ${expected.size} were signed.`,
				);
			const wanted = expected.size - tree.size;
			for (const leaf of unread.slice(0, wanted)) tree.append(leafHash(leaf));
			unread = unread.slice(wanted);
		}
		if (!equalBytes(tree.head().root, expected.root))
			throw new AlthingError(
				"audit.altered",
				`Entries ${from} to ${expected.size - 1} differ from those that were written.`,
			);
	};
	try {
		for await (const checkpoint of signedHeads(log, size, key, signed)) {
			await requireHead(checkpoint);
			checkpoints += 1;
		}
		await requireHead(head);
		return { holds: true, size, checkpoints };
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		return { holds: false, size, checkpoints, flaw: { code: error.code, message: error.message } };
	} finally {
		await batches.return();
	}
}

/** Yields the signed heads in order of size. */
async function* signedHeads(
	log: AuditLog,
	to: number,
	key: VerifierKey,
	latest: TreeHead | undefined,
): AsyncGenerator<TreeHead> {
	let size = 0;
	for await (const { facts } of log.entries({ types: ["log.checkpoint"], to })) {
		const checkpoint = parseCheckpoint(parseNote(facts.note).text);
		// Other checkpoints belong to the node that this one was restored from, whose key is not available.
		if (checkpoint.origin === key.name) openCheckpoint(facts.note, { logs: [key], witnesses: new Map() });
		size = checkpoint.size;
		yield checkpoint;
	}
	if (latest !== undefined && latest.size > size) yield latest;
}
