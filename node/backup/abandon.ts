/**
 * Ends a stopped node's membership without the other members, so that it can found or join another federation. Only the
 * charter and the threshold key go. The ledger, the audit log, datasets, models, results and tokens stay.
 */
import { link, mkdir, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { type CharterChain, charterHashText } from "../../protocols/federation/index.ts";
import { KEYS_FOLDER } from "../daemon/federation.ts";
import { ABANDONED_LINKS, ABANDONING_FOLDER } from "../federation/abandoned.ts";
import { CONFIRMED, HOLDS_JOBS } from "../federation/confirmation.ts";
import { WRITE_AHEAD_KIND } from "../federation/membershipDriver.ts";
import { SEAT } from "../federation/seat.ts";
import { LINKS, storedChain } from "../federation/storedChain.ts";
import { TICKETS } from "../federation/storedTickets.ts";
import { exists } from "../files.ts";
import { keepFormerJobs } from "../jobs/formerJobs.ts";
import { JobStates } from "../jobs/state/jobStates.ts";
import { type Keystore, openKeystore } from "../keystore/keystore.ts";
import { ABANDONING_FILE, claimDataDirectory, refuseUnfinishedRestore } from "../lifecycle/dataDirectory.ts";
import { explainDiskFailure } from "../lifecycle/diskFailure.ts";
import { acquireInstanceLock } from "../lifecycle/instanceLock.ts";
import { removeDurably, replaceFile } from "../store/durableFiles.ts";
import { openStore, rewriteStore, STORE_FOLDER, type Store, type StoreOptions } from "../store/index.ts";
import { KEY_WRITE_AHEAD_KIND, Keyring } from "../threshold/keyring.ts";
import { isCharterSignature } from "../threshold/requests/signatures.ts";
import { copyIfThere } from "./copying.ts";
import { type FormerNode, readFormerNode, UNFINISHED } from "./formerNode.ts";

export interface Abandoned {
	readonly federation: string;
	/** The other members of its last charter version, by name. */
	readonly members: readonly string[];
	/** The ids of those that had not ended, and are now failed. */
	readonly unfinished: readonly string[];
}

/**
 * If it is interrupted, no node starts until it has been repeated.
 * @param options.confirm is told what would end before anything changes, and throws to keep the membership
 * @throws AlthingError `federation.none`, `lifecycle.*`, `keystore.*`, `store.*`
 */
export async function abandonFederation(options: {
	dataDirectory: string;
	passphrase: string;
	confirm: (outcome: Abandoned) => Promise<void>;
}): Promise<Abandoned> {
	await refuseUnfinishedRestore(options.dataDirectory);
	const directory = await claimDataDirectory(options.dataDirectory);
	await using _lock = await acquireInstanceLock(directory);
	try {
		const secrets = await openKeystore({ directory, passphrase: options.passphrase });
		const location = { directory: join(directory, STORE_FOLDER), key: secrets.storeKey, mustExist: true };
		try {
			return await abandon(directory, location, secrets, options.confirm);
		} finally {
			await removeDurably(join(directory, ABANDONING_FOLDER));
		}
	} catch (error) {
		throw explainDiskFailure(error, directory);
	}
}

async function abandon(
	directory: string,
	location: StoreOptions,
	secrets: Keystore,
	confirm: (outcome: Abandoned) => Promise<void>,
): Promise<Abandoned> {
	const marker = join(directory, ABANDONING_FILE);
	const begun = (await exists(marker))
		? (JSON.parse(await readFile(marker, "utf8")) as Abandoned)
		: undefined;
	const chain = await withStore(location, async ({ journal }) =>
		storedChain((await journal.state(LINKS)).records),
	);
	if (chain === undefined) {
		if (begun === undefined)
			throw new AlthingError(
				"federation.none",
				"This node belongs to no federation, so there is none to abandon.",
			);
		await removeDurably(marker);
		return begun;
	}

	const former = await readFederatedJobs(directory, location, secrets);
	const outcome = begun ?? {
		federation: chain.head.federation,
		members: chain.head.members.flatMap(({ peer, organization }) =>
			peer === secrets.peer ? [] : organization,
		),
		unfinished: former.unfinished.map(({ id }) => id),
	};
	if (begun === undefined) await confirm(outcome);

	await replaceFile(marker, JSON.stringify(outcome));
	await withStore(location, async (store) => {
		await endJobs(store, former);
		await Keyring.eraseLeftovers({
			directory: join(directory, KEYS_FOLDER),
			storeKey: secrets.storeKey,
			audit: store.audit,
		});
		await logAbandonment(store, chain);
	});
	await forgetMembership(location);
	await removeDurably(marker);
	return outcome;
}

async function endJobs(store: Store, { jobs, unfinished, names }: FormerNode): Promise<void> {
	await keepFormerJobs(store, jobs, names);

	const states = await JobStates.open(store, Date.now);
	for (const { id: job, dataset } of unfinished) {
		await store.audit.append({
			type: "job.ended",
			job,
			dataset,
			facts: { state: "failed", code: "job.abandoned" },
		});
		await states.set({ jobId: job }, "failed", UNFINISHED.abandoned);
	}
}

async function logAbandonment({ audit }: Store, { federationId, head }: CharterChain): Promise<void> {
	const [earlier] = await audit.latest(1, { types: ["charter.abandoned"] });
	if (earlier?.facts.federationId === federationId) return;

	const facts = { federationId, version: head.version, charterHash: charterHashText(head) };
	await audit.append({ type: "charter.abandoned", facts });
}

/** Reads them from a copy, because reading changes a store. */
async function readFederatedJobs(
	directory: string,
	location: StoreOptions,
	secrets: Keystore,
): Promise<FormerNode> {
	const scratch = join(directory, ABANDONING_FOLDER);
	const [store, copy] = [location.directory, join(scratch, STORE_FOLDER)];
	await removeDurably(scratch);
	await mkdir(join(copy, "blobs"), { recursive: true, mode: 0o700 });
	for (const name of await readdir(store))
		if (name !== "blobs") await copyIfThere(join(store, name), join(copy, name));
	// Blobs never change, and may fill most of the disk.
	for (const name of await readdir(join(store, "blobs"))) {
		const [from, to] = [join(store, "blobs", name), join(copy, "blobs", name)];
		await link(from, to).catch(() => copyIfThere(from, to));
	}

	return withStore({ ...location, directory: copy }, (opened) =>
		readFormerNode({ scratch, restored: directory }, opened, secrets, "abandoned"),
	);
}

/** The jobs' protocol records stay, because they prove the ledger's charges. No runner opens another federation's. */
function forgetMembership(location: StoreOptions): Promise<void> {
	const dropped = new Set<string>([
		TICKETS,
		WRITE_AHEAD_KIND,
		KEY_WRITE_AHEAD_KIND,
		CONFIRMED,
		HOLDS_JOBS,
		SEAT,
	]);
	return rewriteStore(location, {
		record: ({ kind, body }) =>
			dropped.has(kind) ? undefined : { kind: kind === LINKS ? ABANDONED_LINKS : kind, body },
		value: (stored) => (isCharterSignature(stored) ? undefined : stored.value),
	});
}

async function withStore<Result>(
	location: StoreOptions,
	use: (store: Store) => Promise<Result>,
): Promise<Result> {
	const store = await openStore(location);
	return use(store).finally(() => store.close());
}
