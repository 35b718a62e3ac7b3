/**
 * Finds budget accounts that have never paid for anything and never can. Their records may move to another account
 * without getting a second budget, provided that the node then forgets the datasets that had them. Otherwise adding one
 * of these again would bring the old account back.
 */
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import { accountsAbove } from "../../budget/accountPath.ts";
import type { Budgets } from "../../budget/budgets.ts";
import { accountOf, type RegisteredDataset } from "../registered.ts";
import type { RecordIndex } from "./recordIndex.ts";

interface Parts {
	/** Without them, no account counts as unused. */
	readonly budgets: Pick<Budgets, "ledger" | "rollback"> | undefined;
	readonly audit: Pick<AuditLog, "entries" | "latest">;
	readonly index: RecordIndex;
	/** The latest registration under each name, removed or not, with its deliveries. */
	registered(): readonly RegisteredDataset[];
	/** Whether a name is registered, or has a job. */
	isLive(name: string): boolean;
	/** Deletes the registration of a removed dataset. */
	deleteRemoved(name: string): Promise<void>;
}

/** Use it only in the index's turn, so that no registration comes between {@link select} and {@link forget}. */
export class UnusedAccounts {
	readonly #parts: Parts;

	constructor(parts: Parts) {
		this.#parts = parts;
	}

	/** Returns those of the accounts whose datasets have all been removed without having released anything. */
	async select(accounts: Iterable<string>): Promise<Set<string>> {
		const unused = new Set<string>();
		for (const account of new Set(accounts)) if (await this.#isUnused(account)) unused.add(account);
		return unused;
	}

	/**
	 * Forgets the datasets of accounts that {@link select} returned. Call it before their records get another account.
	 * @returns their names
	 */
	async forget(accounts: Iterable<string>): Promise<string[]> {
		const { index, deleteRemoved } = this.#parts;
		const names: string[] = [];
		for (const account of accounts) {
			// After a crash, a registration is sketched again, but a sketch without one would stay for good.
			await index.forget(account);
			for (const { name } of this.#listDatasets(account)) {
				await deleteRemoved(name);
				names.push(name);
			}
		}
		return names;
	}

	#listDatasets(account: string): RegisteredDataset[] {
		return this.#parts.registered().filter((dataset) => accountOf(dataset) === account);
	}

	async #isUnused(account: string): Promise<boolean> {
		const { budgets, index } = this.#parts;
		if (budgets === undefined || budgets.rollback !== undefined) return false;
		const { ledger } = budgets;
		// A restored node freezes its budgets until it knows what it has spent.
		const isFrozen = accountsAbove(ledger, account).some(({ frozen }) => frozen !== undefined);
		if (ledger.account(account)?.id !== account || isFrozen || ledger.totals.isCharged(account)) return false;

		const datasets = this.#listDatasets(account);
		const names = new Set(datasets.map(({ name }) => name));
		// A withdrawal must keep following its records, and so must a name that has moved to another account.
		const sketched = await index.listSketched(account);
		if (names.size === 0 || sketched.some(({ dataset, erased }) => erased || !names.has(dataset)))
			return false;
		for (const dataset of datasets) if (!(await this.#wasRemovedUnused(dataset))) return false;
		return true;
	}

	async #wasRemovedUnused({ name, addedAt, deliveries }: RegisteredDataset): Promise<boolean> {
		const { audit, isLive } = this.#parts;
		if (isLive(name) || deliveries !== undefined) return false;

		// A file that is reserved for a training is stored like a removed dataset, but is about to be charged.
		const [last] = await audit.latest(1, { types: ["data.added", "data.removed"], dataset: name });
		if (last?.type !== "data.removed" || addedAt >= last.time) return false;

		// The ledger knows nothing of a job without noise, nor of a release that has not been charged yet.
		for await (const entry of audit.entries({ types: ["data.added", "data.used"], dataset: name })) {
			const predatesLog = entry.type === "data.added" && entry.facts.since !== undefined;
			if (predatesLog || (entry.type === "data.used" && entry.facts.use !== "evaluation")) return false;
		}
		return true;
	}
}
