/** Reads the consensus statements that a stopped node signed from its journal, and finds conflicting ones. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { decodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { openKeystore } from "../../node/keystore/keystore.ts";
import { openStore } from "../../node/store/index.ts";
import type { JournalRecord } from "../../node/store/journal.ts";
import type { Kept } from "../../protocols/decision/index.ts";
import type { Organization } from "../../testnet/organizations.ts";

const MAX_BYTES = 64 * 1024 * 1024;

/** The part that the records of all protocols with decisions have in common. */
interface DecisionRecord {
	readonly kept?: Kept;
	readonly record?: { readonly kept: readonly Kept[]; readonly cohort?: boolean };
	readonly version?: number;
	readonly generation?: number;
	readonly round?: number;
}

export interface SignedStatements {
	readonly count: number;
	/** Iterations with two votes, or with both a skip and a final statement. */
	readonly contradictions: readonly string[];
}

/** Yields every record of a stopped node's journal, in order. */
export async function* journalOf(organization: Organization): AsyncGenerator<JournalRecord> {
	const { dataDirectory: directory, passphraseFile } = organization;
	const passphrase = (await readFile(passphraseFile, "utf8")).trim();
	const { storeKey: key } = await openKeystore({ directory, passphrase });
	const store = await openStore({ directory: join(directory, "store"), key, mustExist: true });
	try {
		yield* store.journal.replay();
	} finally {
		await store.close();
	}
}

export async function signedStatementsOf(organization: Organization): Promise<SignedStatements> {
	const said = new Map<string, Set<string>>();
	let count = 0;
	for await (const { kind, body } of journalOf(organization)) {
		for (const { slot, statement } of ownStatements(body)) {
			count++;
			const value = "value" in statement ? toHex(statement.value) : "";
			const act = statement.kind === "vote" ? "vote" : "end";
			const name = `${kind} ${slot} iteration ${statement.iteration}: ${act}`;
			said.set(name, (said.get(name) ?? new Set()).add(`${statement.kind} ${value}`));
		}
	}
	const contradictions = [...said].filter(([, values]) => values.size > 1).map(([name]) => name);
	return { count, contradictions };
}

function ownStatements(body: Uint8Array) {
	let decoded: unknown;
	try {
		decoded = decodeCanonical(body, MAX_BYTES);
	} catch {
		// The journal's other records are not decisions, and some use a different encoding.
		return [];
	}
	if (typeof decoded !== "object" || decoded === null) return [];
	const { kept, record, version, generation, round } = decoded as DecisionRecord;
	const slot = JSON.stringify({ version, generation, round, cohort: record?.cohort });
	const all = kept === undefined ? (record?.kept ?? []) : [kept];
	return Array.isArray(all) ? all.flatMap((one: Kept) => ("statement" in one ? [{ slot, ...one }] : [])) : [];
}
