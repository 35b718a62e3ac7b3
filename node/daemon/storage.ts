/** Opens the store, and the parts that write and sign its audit log. */

import { join } from "node:path";
import { FREE_SPACE_REMEDY } from "../api/diskFull.ts";
import { AuditProofs } from "../audit/proofs/auditProofs.ts";
import { createSummaryThread } from "../budget/summaries.ts";
import { hasRunBefore } from "../lifecycle/dataDirectory.ts";
import type { Part } from "../lifecycle/lifecycle.ts";
import { openStore, STORE_FOLDER, type Store } from "../store/index.ts";
import { NodeEntries } from "./auditEntries.ts";
import type { NodeContext } from "./context.ts";

export async function openNodeStore(node: NodeContext): Promise<Part & { store: Store }> {
	const { directory, log, fail } = node;
	const summaries = createSummaryThread({
		onFailed: (error) => log.warn({ err: error }, "could not write the journal summary"),
		runningJobs: () => node.later.jobs?.running ?? 0,
	});

	const store = await openStore({
		directory: join(directory, STORE_FOLDER),
		key: node.secrets.storeKey,
		space: node.space,
		mustExist: await hasRunBefore(directory),
		summarise: summaries.summarise,
		onDamaged: (collection, record) => {
			log.warn({ collection, record }, "a damaged record was found: check the disk");
			node.later.entries?.logDamage(collection);
		},
	});
	store.journal.failed.then(fail, fail);
	log.info({ ...store.recovery }, "store open");
	return { store, stop: () => store.close().finally(summaries.stop) };
}

/** Starts after every part that writes, and so stops first. No write then waits for space during a shutdown. */
export function watchDiskSpace({ space, log, report }: NodeContext): Part {
	function logChange(isFull: boolean): void {
		if (isFull) log.error({ remedy: FREE_SPACE_REMEDY }, "the disk is full: jobs are paused");
		else log.info("the disk has free space again");
	}

	if (space.isFull) logChange(true);
	space.onChange(logChange);
	return { stop: space.watch(report) };
}

export async function startNodeEntries(node: NodeContext, store: Store): Promise<NodeEntries> {
	const { directory, config } = node;
	const entries = new NodeEntries({ store, directory, config, peer: node.self.peer, onError: node.report });
	node.later.entries = entries;
	await entries.start();
	return entries;
}

export function openCheckpoints(node: NodeContext, store: Store): Promise<AuditProofs> {
	return AuditProofs.open({
		identitySeed: node.secrets.identitySeed,
		organization: node.config.organization.name,
		store,
		log: node.log.child({ component: "audit" }),
		publish: node.publish,
		onRollback: async () => {
			node.later.jobs?.applyRules();
			await node.later.budgets?.freezeIfRolledBack().catch(node.report);
		},
		onFatal: node.fail,
	});
}
