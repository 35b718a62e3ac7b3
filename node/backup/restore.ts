/**
 * Creates a new node from a backup.
 *
 * The old node may have voted and spent privacy budget after the backup was taken, so the new node cannot
 * use its key. It gets a new identity, to which the old key grants its seat in the federation. Its budget accounts show the
 * spending up to the backup and stay frozen until an operator has confirmed what remains.
 */
import { lstat, readdir, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import { type PeerId, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import type { Executed } from "../../src/privacy/budget/audit.ts";
import { chargesReleased } from "../../src/privacy/budget/settlement.ts";
import type { JobSummary } from "../api/jobs/jobs.ts";
import { CONFIG_FILE } from "../api/paths.ts";
import type { Loss } from "../api/restoreRules.ts";
import { Budgets } from "../budget/budgets.ts";
import { readExecuted } from "../budget/executed.ts";
import { BUDGET_KIND } from "../budget/ledgerRecords.ts";
import { keepProofs } from "../budget/restoredProofs.ts";
import { freezeRestored } from "../budget/restoreFreeze.ts";
import { grantSeat, keepSeat, type Seat } from "../federation/seat.ts";
import { exists } from "../files.ts";
import { keepFormerJobs } from "../jobs/formerJobs.ts";
import { RecordKeeping } from "../jobs/state/recordKeeping.ts";
import { createKeystore, KEYSTORE_FILE, type Keystore } from "../keystore/keystore.ts";
import { claimDataDirectory, LOST_AND_FOUND, RESTORING_FILE } from "../lifecycle/dataDirectory.ts";
import { asOwnerOf } from "../lifecycle/directoryOwner.ts";
import { explainDiskFailure } from "../lifecycle/diskFailure.ts";
import { acquireInstanceLock, LOCK_FILE } from "../lifecycle/instanceLock.ts";
import { syncDirectory } from "../store/directorySync.ts";
import { createFolder, removeDurably, replaceFile, settleTree } from "../store/durableFiles.ts";
import { openStore, STORE_FOLDER, type Store, type StoreOptions } from "../store/index.ts";
import { BackupFiles } from "./backupFiles.ts";
import { keptEntries } from "./copying.ts";
import { type FormerNode, readFormerNode } from "./formerNode.ts";
import { type Manifest, readManifest, requireWhole, SEALED } from "./manifest.ts";
import { chargeOwnJobs } from "./ownJobs.ts";
import { applyRules, lostFilesAmong } from "./rules.ts";
import { unsealBackup } from "./verification.ts";

/** They are kept in the audit log, where the entry of a restore ends them. */
const STANDING_APPROVALS: Loss = {
	subject: "Standing approvals",
	advice: "All have ended, because any may have been revoked or used up since. Grant them again.",
};

interface Target {
	/** The path to write through. See {@link asOwnerOf}. */
	readonly directory: string;
	/** The path that results and messages name. */
	readonly dataDirectory: string;
}

export interface Restored {
	readonly dataDirectory: string;
	readonly takenAt: string;
	/** The new identity and the retired one. */
	readonly peer: string;
	readonly formerPeer: string;
	/** The federation in which the node will ask for its former seat, if it had other members. */
	readonly federation?: string;
	/** The frozen top-level accounts. The freeze also applies to their descendants. */
	readonly frozen: readonly string[];
	/** Everything in which the node differs from the backed-up one, ordered by subject. */
	readonly losses: readonly Loss[];
}

/**
 * Creates a node from a backup in an empty or new directory. Its keystore uses the backup's passphrase. No node starts
 * there until the restore is complete and durable, and an interrupted restore can be repeated.
 * @throws AlthingError `backup.none`, `backup.damaged`, `backup.not_empty`, `lifecycle.*`, `keystore.*`, `store.*`
 */
export async function restore(options: {
	backup: string;
	dataDirectory: string;
	passphrase: string;
}): Promise<Restored> {
	const { passphrase } = options;
	const backup = resolve(options.backup);
	const manifest = await readManifest(backup);
	const dataDirectory = resolve(options.dataDirectory);
	await requireEmpty(dataDirectory);
	const files = new BackupFiles(backup, Object.keys(await requireWhole(backup, manifest)));
	const former = await unsealBackup(backup, manifest, passphrase);

	async function fill(directory: string): Promise<Restored> {
		const { peer } = await createKeystore({ directory, passphrase, storeKey: former.storeKey });
		const target = { directory, dataDirectory };
		const { frozen, losses, seat } = await restoreStore(files, manifest, target, former, peer);
		for (const name of keptEntries()) if (name !== CONFIG_FILE) await files.copy(name, join(directory, name));
		losses.push(...(await restoreConfiguration(files, target)));
		return {
			dataDirectory,
			takenAt: manifest.takenAt,
			peer,
			formerPeer: former.peer,
			...(seat?.members.length && { federation: seat.head.charter.federation }),
			frozen,
			losses: listed(losses),
		};
	}

	// Root only reads the backup, so a link that the owner plants meanwhile leads nowhere that the owner cannot go.
	return asOwnerOf(dataDirectory, async (own) => inPlace(await claimDataDirectory(own), fill)).catch(
		(error: unknown) => Promise.reject(explainDiskFailure(blameBackup(error, backup), dataDirectory)),
	);
}

/** The store's own message names a temporary copy, and tells the operator to restore a backup. */
function blameBackup(error: unknown, backup: string): unknown {
	if (!hasCode(error, "store.corrupt")) return error;
	return new AlthingError(
		"store.corrupt",
		`The journal in the backup ${backup} is damaged, so nothing was restored. Restore the newest backup that passes \`althing backup DIRECTORY --verify-only\`.`,
		{ directory: backup },
		{ cause: error },
	);
}

/** Fills the directory itself, because it may be a mount point, and its parent may not be writable. */
async function inPlace<Result>(
	directory: string,
	fill: (directory: string) => Promise<Result>,
): Promise<Result> {
	const marker = join(directory, RESTORING_FILE);
	await using _lock = await acquireInstanceLock(directory);
	// Another process may have used the directory since the first look.
	await requireEmpty(directory);
	await createFolder(marker);
	await clear(directory);

	const result = await fill(directory).catch(async (error: unknown) => {
		await clear(directory);
		await removeDurably(marker);
		throw error;
	});

	for (const name of await writtenIn(directory)) await settleTree(join(directory, name));
	await syncDirectory(directory);
	await removeDurably(marker);
	return result;
}

/** Accepts what an interrupted restore has left, but nothing that somebody has added since. */
async function requireEmpty(directory: string): Promise<void> {
	const names = (await exists(directory)) ? await contentsOf(directory) : [];
	const isInterrupted = (await exists(join(directory, RESTORING_FILE))) && !(await hasRootsStore(directory));
	const leftOver = isInterrupted ? await writtenIn(directory) : [];
	const found = names.find((name) => !leftOver.includes(name));
	if (found === undefined) return;

	throw new AlthingError(
		"backup.not_empty",
		`${directory} is not empty and will not be overwritten: it holds ${found}. Move its contents aside, or specify another directory with --data-dir.`,
		{ directory },
	);
}

/** No restore writes a store as root in another user's directory. Root would stay root there. */
async function hasRootsStore(directory: string): Promise<boolean> {
	const store = await lstat(join(directory, STORE_FOLDER)).catch(() => undefined);
	return store?.uid === 0 && (await stat(directory)).uid !== 0;
}

/** Returns the entries other than the marker, the lock, the file system's own and the configuration. */
async function contentsOf(directory: string): Promise<string[]> {
	const names = await readdir(directory);
	const apart: string[] = [RESTORING_FILE, LOST_AND_FOUND, CONFIG_FILE];
	return names.filter((name) => !apart.includes(name) && !name.startsWith(LOCK_FILE));
}

/** Returns the entries that a restore writes, including the drafts of `replaceFile`. */
async function writtenIn(directory: string): Promise<string[]> {
	const own = [STORE_FOLDER, KEYSTORE_FILE, ...keptEntries()];
	return (await contentsOf(directory)).filter((name) => own.includes(name.replace(/\.[0-9a-f]+\.next$/, "")));
}

async function clear(directory: string): Promise<void> {
	for (const name of await writtenIn(directory)) await removeDurably(join(directory, name));
}

async function restoreStore(
	files: BackupFiles,
	{ takenAt, entries }: Manifest,
	target: Target,
	former: Keystore,
	successor: PeerId,
): Promise<{ frozen: string[]; losses: Loss[]; seat: Seat | undefined }> {
	const copyStoreInto = async (parent: string): Promise<StoreOptions> => {
		const directory = join(parent, STORE_FOLDER);
		await files.copy(SEALED, directory, `${SEALED}/${KEYSTORE_FILE}`);
		return { directory, key: former.storeKey, mustExist: true };
	};
	const withStore = async <Result>(location: StoreOptions, use: (store: Store) => Promise<Result>) => {
		const store = await openStore(location);
		return use(store).finally(() => store.close());
	};

	const scratch = join(target.directory, RESTORING_FILE, "former");
	await removeDurably(scratch);
	const formerKey = signingKeyFromSeed(former.identitySeed);
	const { seat, executed, node } = await withStore(await copyStoreInto(scratch), async (store) => ({
		seat: await grantSeat(store, formerKey, successor),
		executed: await executedIn(store, former.peer),
		node: await readFormerNode({ scratch, restored: target.dataDirectory }, store, former),
	}));
	await removeDurably(scratch);

	const location = await copyStoreInto(target.directory);
	const losses = [...(await applyRules(location)), ...lostFilesAmong(entries), ...lostJobsOf(node)];
	const frozen = await withStore(location, async (store) => {
		await keepFormerJobs(store, node.jobs, node.names);
		if (seat !== undefined) await keepSeat(store.journal, seat);
		if (executed !== undefined) await keepProofs(store.journal, executed);
		await store.audit.append({ type: "backup.restored", facts: { takenAt, formerPeer: former.peer } });
		for (const { id: job, dataset } of node.unfinished)
			await store.audit.append({
				type: "job.ended",
				job,
				dataset,
				facts: { state: "failed", code: "job.restored" },
			});
		if ((await store.audit.latest(1, { types: ["approval.granted"] })).length > 0)
			losses.push(STANDING_APPROVALS);
		const budgets = await settledBudgets(store, executed);
		await chargeOwnJobs(budgets, node.unpaid);
		losses.push(...earlierFreezesOf(budgets));
		return freezeRestored(budgets, takenAt);
	});
	return { frozen, losses, seat };
}

/** A configuration that is already there may be newer than the backup's, or be a link that a Helm chart manages. */
async function restoreConfiguration(
	files: BackupFiles,
	{ directory, dataDirectory }: Target,
): Promise<Loss[]> {
	const shown = join(dataDirectory, CONFIG_FILE);
	if ((await readdir(directory)).includes(CONFIG_FILE))
		return [
			{
				subject: "Configuration",
				advice: `${shown} was already there, and is used in place of the backup's.`,
			},
		];

	const content = await files.read(CONFIG_FILE);
	if (content === undefined)
		return [
			{ subject: "Configuration", advice: `The backup has no ${CONFIG_FILE}. Start the node with --config.` },
		];

	await replaceFile(join(directory, CONFIG_FILE), content);
	return [];
}

function listed(losses: readonly Loss[]): Loss[] {
	return losses
		.map(({ subject, advice }) => ({ subject, advice }))
		.sort((a, b) => a.subject.localeCompare(b.subject, "en"));
}

function lostJobsOf({ jobs, unfinished, unpaid }: FormerNode): Loss[] {
	const isCharged = ({ id }: JobSummary) => unpaid.some(({ jobId }) => jobId === id);
	const unreadable = jobs.flatMap(({ summary, isDamaged }) => (isDamaged ? summary : []));
	const loss = (subject: string, lost: readonly JobSummary[], advice: string) => {
		const titles = lost.map(({ id, name }) => `${name} (${id.slice(0, 12)})`);
		return lost.length === 0 ? [] : [{ subject, advice: `${advice}: ${titles.join(", ")}.` }];
	};
	return [
		...loss(
			"Charged jobs",
			unfinished.filter(isCharged),
			"These jobs of your own had not finished. They are now failed, and charged their whole cost",
		),
		...loss(
			"Unfinished jobs",
			unfinished.filter((job) => !isCharged(job)),
			"These are now failed here. They may have spent their whole cost, which is charged only if a member reports them",
		),
		...loss("Unreadable jobs", unreadable, "The backup does not hold all the records of these"),
	];
}

/**
 * Reads the evidence of past releases from the old node's protocol records before they are dropped.
 * @returns undefined if a record cannot be decoded; the restore continues, and `budget audit` reports the gap
 */
async function executedIn(store: Store, formerPeer: PeerId): Promise<Executed | undefined> {
	try {
		return await readExecuted(store, formerPeer);
	} catch (error) {
		if (error instanceof AlthingError) return undefined;
		throw error;
	}
}

async function settledBudgets(store: Store, executed: Executed | undefined): Promise<Budgets> {
	const { condensed, records } = await store.journal.state(BUDGET_KIND);
	const budgets = new Budgets({
		journal: store.journal,
		audit: store.audit,
		condensed: condensed.get(BUDGET_KIND),
		records: records.get(BUDGET_KIND) ?? [],
		defaults: { epsilon: 0, delta: 0 },
	});
	if (executed !== undefined) await settleLastRounds(store, budgets, executed);
	return budgets;
}

/** The restore's freeze replaces another on the same account, so lifting it would lift both. */
function earlierFreezesOf({ ledger }: Budgets): Loss[] {
	return ledger.accounts().flatMap(({ id, parent, frozen }) =>
		parent === undefined && frozen !== undefined
			? {
					subject: "Earlier freeze",
					advice: `Unfreezing ${id} also lifts the freeze that it already had (${frozen || "no reason given"}).`,
				}
			: [],
	);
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
