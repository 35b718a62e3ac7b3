/**
 * Reads the node's own audit log for an assessment, and verifies the entries against the log's Merkle root.
 */
import { setImmediate } from "node:timers/promises";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import { leafHash } from "#crypto/primitives/merkle.ts";
import { decodeEntry, type Entry } from "#src/audit/entry.ts";
import { Frontier, type FrontierState } from "#src/audit/tree/frontier.ts";
import type { LogIntegrity } from "#src/compliance/assessment.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { OnProgress } from "../../audit/checkWatch.ts";

/** Reading this many entries blocks the event loop for a few milliseconds. */
const ENTRIES_PER_TURN = 256;

export class LogReader {
	readonly #log: Pick<AuditLog, "head" | "leaves">;
	readonly #onEntry: (entry: Entry) => void;
	readonly #tree: Frontier;
	/** The result of the integrity check. Reading stops after a failure. */
	integrity: LogIntegrity = { verified: true };

	/** @param read the tree of the entries that were read before */
	constructor(log: Pick<AuditLog, "head" | "leaves">, onEntry: (entry: Entry) => void, read?: FrontierState) {
		this.#tree = new Frontier(read);
		this.#log = log;
		this.#onEntry = onEntry;
	}

	get read(): FrontierState {
		return this.#tree.state();
	}

	/** Reads to the current end of the log. Calls must not overlap. Rejects when the signal aborts. */
	async catchUp(signal: AbortSignal, onProgress?: OnProgress): Promise<void> {
		if (!this.integrity.verified) return;
		const tree = this.#tree;
		const { size, root } = this.#log.head();
		try {
			for await (const leaves of this.#log.leaves(tree.size, size))
				for (const leaf of leaves) {
					this.#onEntry(decodeEntry(leaf));
					tree.append(leafHash(leaf));
					if (tree.size % ENTRIES_PER_TURN !== 0) continue;
					onProgress?.(tree.size, size);
					await setImmediate(undefined, { signal });
				}
			if (!equalBytes(tree.head().root, root))
				this.integrity = { verified: false, problem: `its first ${size} entries do not give its root.` };
		} catch (error) {
			if (!hasCode(error, "store.corrupt") && !hasCode(error, "audit.bad_entry")) throw error;
			this.integrity = { verified: false, problem: `entry ${tree.size} cannot be read.` };
		}
	}
}
