/**
 * Creates a new node from a backup.
 *
 * The old node may have voted and spent privacy budget after the backup was taken, so the new node cannot
 * take its place. It gets a new identity and must join the federation again. Its budget accounts show the
 * spending up to the backup and stay frozen until an operator has confirmed what remains.
 */
import { copyFile, mkdir, readdir, readFile, rename, rm } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Executed } from "../../src/privacy/budget/audit.ts";
import { chargesReleased } from "../../src/privacy/budget/settlement.ts";
import { Budgets } from "../budget/budgets.ts";
import { readExecuted } from "../budget/executed.ts";
import { BUDGET_KIND } from "../budget/ledgerRecords.ts";
import { keepProofs } from "../budget/restoredProofs.ts";
import { RecordKeeping } from "../jobs/state/recordKeeping.ts";
import { createKeystore, openKeystore } from "../keystore/keystore.ts";
import { BACKUP_FILE } from "../lifecycle/dataDirectory.ts";
import { ENTRY_KIND, MARK_KIND } from "../store/auditLog/tiles.ts";
import { openStore, rewriteStore, type Store } from "../store/index.ts";
import { copyEmbeddingsAndEncoders, SEALED } from "./backup.ts";

/**
 * Collections that belong to the organization rather than its membership: datasets, models and privacy
 * spending.
 */
const KEPT_COLLECTIONS: ReadonlySet<string> = new Set([
	"budgets",
	"datasets",
	"confirmed-files",
	"deliveries",
	"job-deliveries",
	"jobs",
	"mechanism-executions",
	"model-jobs",
	"models",
	"queried-keys",
	"record-sketch-key",
	"record-sketches",
	"site-states",
	"starting-models",
	"withdrawn-records",
]);
const KEPT_KINDS: ReadonlySet<string> = new Set([BUDGET_KIND, ENTRY_KIND, MARK_KIND]);

const manifestSchema = z.object({
	format: z.literal("althing-backup"),
	version: z.literal(1),
	takenAt: z.iso.datetime(),
});

export interface Restored {
	readonly dataDirectory: string;
	readonly takenAt: string;
	/** The new identity and the retired one. */
	readonly peer: string;
	readonly formerPeer: string;
	/** The frozen top-level accounts. The freeze also applies to their descendants. */
	readonly frozen: readonly string[];
}

/**
 * Atomically creates a data directory from a backup. Its keystore uses the backup's passphrase.
 * @throws AlthingError `backup.none`, `backup.not_empty`, `keystore.*`, `store.*`
 */
export async function restore(options: {
	backup: string;
	dataDirectory: string;
	passphrase: string;
}): Promise<Restored> {
	const backup = resolve(options.backup);
	const dataDirectory = resolve(options.dataDirectory);
	const { takenAt } = await readManifest(backup);
	if ((await namesIn(dataDirectory)).length > 0) {
		throw new AlthingError(
			"backup.not_empty",
			`${dataDirectory} is not empty and will not be overwritten. Specify a new directory with --data-dir, or move this one aside.`,
			{ directory: dataDirectory },
		);
	}
	const { passphrase } = options;
	const former = await openKeystore({ directory: join(backup, SEALED), passphrase });
	const making = join(dirname(dataDirectory), `.${basename(dataDirectory)}.restoring`);
	await rm(making, { recursive: true, force: true });
	const store = join(making, "store");
	await mkdir(join(store, "blobs"), { recursive: true, mode: 0o700 });
	try {
		for (const entry of await readdir(join(backup, SEALED), { recursive: true, withFileTypes: true })) {
			if (!entry.isFile() || entry.name === "keystore") continue;
			const from = join(entry.parentPath, entry.name);
			const to = join(store, from.slice(join(backup, SEALED).length));
			await mkdir(dirname(to), { recursive: true, mode: 0o700 });
			await copyFile(from, to);
		}
		await copyEmbeddingsAndEncoders(backup, making);
		const key = former.storeKey;
		const executed = await executedIn(store, key, former.peer);
		await rewriteStore(
			{ directory: store, key },
			{
				record: (record) => (KEPT_KINDS.has(record.kind) ? record : undefined),
				value: ({ collection, value }) => (KEPT_COLLECTIONS.has(collection) ? value : undefined),
			},
		);
		const frozen = await freezeAll(store, key, takenAt, former.peer, executed);
		if ((await namesIn(backup)).includes("node.yaml"))
			await copyFile(join(backup, "node.yaml"), join(making, "node.yaml"));
		const { peer } = await createKeystore({ directory: making, passphrase, storeKey: key });
		await rename(making, dataDirectory);
		return { dataDirectory, takenAt, peer, formerPeer: former.peer, frozen };
	} catch (error) {
		await rm(making, { recursive: true, force: true });
		throw error;
	}
}

/**
 * Reads the evidence of past releases from the old node's protocol records before they are dropped.
 * @returns undefined if a record cannot be decoded; the restore continues, and `budget audit` reports the gap
 */
async function executedIn(
	directory: string,
	key: Uint8Array,
	formerPeer: PeerId,
): Promise<Executed | undefined> {
	const store = await openStore({ directory, key });
	try {
		return await readExecuted(store, formerPeer);
	} catch (error) {
		if (error instanceof AlthingError) return undefined;
		throw error;
	} finally {
		await store.close();
	}
}

async function freezeAll(
	directory: string,
	key: Uint8Array,
	takenAt: string,
	formerPeer: string,
	executed: Executed | undefined,
): Promise<string[]> {
	const store = await openStore({ directory, key });
	try {
		if (executed !== undefined) await keepProofs(store.journal, executed);
		await store.audit.append({ type: "backup.restored", facts: { takenAt, formerPeer } });
		const { condensed, records } = await store.journal.state(BUDGET_KIND);
		const budgets = new Budgets({
			journal: store.journal,
			audit: store.audit,
			condensed: condensed.get(BUDGET_KIND),
			records: records.get(BUDGET_KIND) ?? [],
			defaults: { epsilon: 0, delta: 0 },
		});
		if (executed !== undefined) await settleLastRounds(store, budgets, executed);
		const reason = `restored from a backup of ${takenAt}: what was spent later is not known here`;
		return await budgets.freezeAll(reason, "restore");
	} finally {
		await store.close();
	}
}

/**
 * A backup can be taken between a round's certificate and its bookkeeping. Startup normally completes the
 * bookkeeping from the protocol records, but a restored node does not have them.
 */
async function settleLastRounds(store: Store, budgets: Budgets, { rounds }: Executed): Promise<void> {
	const keeping = new RecordKeeping(store, budgets);
	const lastRounds = new Map(rounds.map((round) => [round.jobId, round]));
	for (const { jobId, round, attempt, outcome, included } of lastRounds.values()) {
		if (outcome !== "released" || !included) continue;
		const charged = () => budgets.ledger.chargesOf(jobId, round);
		for (const { chargeId } of chargesReleased(charged(), attempt)) await budgets.finalise(chargeId);
		await keeping.recover({ charges: charged().filter(({ state }) => state === "released"), rounds: [] });
	}
}

async function readManifest(backup: string): Promise<z.infer<typeof manifestSchema>> {
	try {
		return manifestSchema.parse(JSON.parse(await readFile(join(backup, BACKUP_FILE), "utf8")));
	} catch (cause) {
		throw new AlthingError(
			"backup.none",
			`${backup} is not a backup that this release can read: it has no valid ${BACKUP_FILE} from \`althing backup\`.`,
			{ directory: backup },
			{ cause },
		);
	}
}

async function namesIn(directory: string): Promise<string[]> {
	try {
		return await readdir(directory);
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code === "ENOENT") return [];
		throw cause;
	}
}
