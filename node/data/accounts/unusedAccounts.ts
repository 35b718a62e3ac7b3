/**
 * Finds budget accounts that have paid for nothing but validations, and can pay for nothing more. Their records may move to
 * another account without getting a second budget, provided that their spending moves with them, and that the node then
 * forgets the datasets that had them. Otherwise adding one of these again would bring the old account back.
 */
import { AlthingError } from "#crypto/error.ts";
import { normalText } from "#src/data/features/text.ts";
import { ATTRIBUTED_SPLIT, isMoved, markJob, splitMark } from "#src/privacy/budget/attribution.ts";
import type { ChildrenRule } from "#src/privacy/budget/records.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import { accountsAbove } from "../../budget/accountPath.ts";
import type { Budgets } from "../../budget/budgets.ts";
import { type Destination, moveSpending, requireMovable } from "../../budget/movedSpending.ts";
import { accountOf, personColumnOf, type RegisteredDataset } from "../registered.ts";
import type { RecordIndex } from "./recordIndex.ts";

/** A job that has measured a model on a dataset, and can read it no more. */
export interface EndedValidation {
	readonly id: string;
	/** Whether this organization has accepted it, and its results have no noise. */
	readonly isExact: boolean;
}

/** Returns the jobs that may have read a dataset, or undefined unless all of them are ended validations. */
export type FindValidations = (dataset: string) => Promise<EndedValidation[] | undefined>;

interface Parts {
	/** Without them, no account counts as unused. */
	readonly budgets: Budgets | undefined;
	readonly audit: Pick<AuditLog, "entries" | "latest">;
	readonly index: RecordIndex;
	/** The latest registration under each name, removed or not, with its deliveries. */
	registered(): readonly RegisteredDataset[];
	isRegistered(name: string): boolean;
	readonly findValidations: FindValidations;
	/** Deletes the registration of a removed dataset. */
	deleteRemoved(name: string): Promise<void>;
}

/** What has been released under an account. */
interface Use {
	readonly isValidated: boolean;
	/** The marks of its validations without noise. */
	readonly exactJobs: readonly string[];
}

/** By the account's name. */
export type Unused = ReadonlyMap<string, Use>;

/** Use it only in the index's turn, so that no registration comes between {@link select} and {@link close}. */
export class UnusedAccounts {
	readonly #parts: Parts;

	constructor(parts: Parts) {
		this.#parts = parts;
	}

	/** Returns those of the accounts whose datasets have all been removed, after at most some validations. */
	async select(accounts: Iterable<string>): Promise<Map<string, Use>> {
		const unused = new Map<string, Use>();
		for (const account of new Set(accounts)) {
			const use = await this.#findUse(account);
			if (use !== undefined) unused.set(account, use);
		}
		return unused;
	}

	/**
	 * Checks that the destination can take the accounts that {@link select} returned, and changes nothing.
	 * @param added the new records
	 * @param opens set if the destination's delivery account is not open yet
	 * @throws AlthingError `budget.unit`, and as {@link requireMovable}
	 */
	async requireClosable(
		accounts: Unused,
		added: RegisteredDataset,
		destination: Destination,
		opens?: ChildrenRule,
	): Promise<void> {
		const sources = [...accounts].flatMap(([account, { isValidated }]) => (isValidated ? account : []));
		if (sources.length === 0) return;
		const budgets = this.#parts.budgets!;

		// A validation's submitter names the person column, and must not get charges per visit counted as charges per patient.
		const person = normalText(personColumnOf(added) ?? "");
		for (const account of sources.filter((one) => budgets.ledger.totals.isCharged(one)))
			for (const column of this.#listDatasets(account).map(personColumnOf))
				if (column !== undefined && normalText(column) !== person)
					throw new AlthingError(
						"budget.unit",
						`These records were used in a validation charged to budget ${account}, which protects the persons in column "${column}". The new files are not read with that person column, so the charges cannot be transferred. Nothing was added. Add the records to a dataset whose person column is "${column}", or register them as a separate dataset.`,
						{ account, column },
					);
		await requireMovable(budgets, sources, destination, opens);
	}

	/**
	 * Forgets the datasets of accounts that have passed {@link requireClosable}, and moves their spending. Call it before
	 * their records are stored under the destination.
	 * @returns a sentence about each dataset
	 */
	async close(accounts: Unused, destination: Destination): Promise<string[]> {
		const { budgets, index, deleteRemoved } = this.#parts;
		const notices: string[] = [];
		for (const [account, { isValidated, exactJobs }] of accounts) {
			// After a crash, a registration is sketched again, but a sketch without one would stay for good.
			if (isValidated) await moveSpending(budgets!, account, exactJobs, destination);
			else await index.forget(account);

			const outcome = isValidated
				? `which was used only for validations. They now count toward budget ${destination.account}.`
				: "which released nothing. The node has deleted that dataset's registration.";
			for (const { name } of this.#listDatasets(account)) {
				await deleteRemoved(name);
				notices.push(`The new files have records of the removed dataset ${name}, ${outcome}`);
			}
			// This comes last, so that no crash leaves a registration of the old account for records of the new one.
			if (isValidated) await index.move(account, destination.account, destination.deliveries);
		}
		return notices;
	}

	#listDatasets(account: string): RegisteredDataset[] {
		return this.#parts.registered().filter((dataset) => accountOf(dataset) === account);
	}

	/** Returns undefined if the account's records must stay in it. */
	async #findUse(account: string): Promise<Use | undefined> {
		const { budgets, index, findValidations } = this.#parts;
		if (budgets === undefined || budgets.rollback !== undefined) return undefined;
		const { ledger } = budgets;
		// A restored node freezes its budgets until it knows what it has spent.
		const isFrozen = accountsAbove(ledger, account).some(({ frozen }) => frozen !== undefined);
		const isInDoubt = ledger.unattributed.some((one) => one.account === account);
		if (ledger.account(account)?.id !== account || isFrozen || isInDoubt) return undefined;

		const datasets = this.#listDatasets(account);
		const names = new Set(datasets.map(({ name }) => name));
		// A withdrawal must keep following its records, and so must a name that has moved to another account.
		const sketched = await index.listSketched(account);
		if (
			names.size === 0 ||
			sketched.some(({ dataset, erased, moved }) => erased || !(moved || names.has(dataset)))
		)
			return undefined;

		const found = new Map<string, EndedValidation[] | undefined>();
		// After a restore, a person may have said that missed jobs read these records under another name.
		for (const mark of ledger.datasetsOf(account)) {
			if (ledger.registration(mark)?.dealing !== ATTRIBUTED_SPLIT) continue;
			const { dataset } = splitMark(mark);
			found.set(dataset, await findValidations(dataset));
		}
		for (const dataset of datasets) found.set(dataset.name, await this.#findOnlyValidations(dataset));

		const jobs = new Set<string>();
		const exactJobs: string[] = [];
		for (const [name, validations] of found) {
			if (validations === undefined) return undefined;
			for (const { id, isExact } of validations) {
				jobs.add(id);
				if (isExact) exactJobs.push(markJob(name, id));
			}
		}
		const charges = ledger.history(account).filter(({ state }) => state !== "refunded");
		if (!charges.every((charge) => jobs.has(charge.jobId) || isMoved(charge))) return undefined;
		return { isValidated: jobs.size + charges.length > 0 || sketched.some(({ moved }) => moved), exactJobs };
	}

	/** Returns undefined unless the dataset has been removed, and nothing but these validations has released anything of it. */
	async #findOnlyValidations({ name, addedAt, deliveries }: RegisteredDataset): ReturnType<FindValidations> {
		const { audit, isRegistered, findValidations } = this.#parts;
		if (isRegistered(name) || deliveries !== undefined) return undefined;

		// A file that is reserved for a training is stored like a removed dataset, but is about to be charged.
		const [last] = await audit.latest(1, { types: ["data.added", "data.removed"], dataset: name });
		if (last?.type !== "data.removed" || addedAt >= last.time) return undefined;

		const validations = await findValidations(name);
		// The ledger knows nothing of a job without noise, nor of a release that has not been charged yet.
		for await (const entry of audit.entries({ types: ["data.added", "data.used"], dataset: name })) {
			const predatesLog = entry.type === "data.added" && entry.facts.since !== undefined;
			const isRelease = entry.type === "data.used" && entry.facts.use !== "evaluation";
			if (predatesLog || (isRelease && !validations?.some(({ id }) => id === entry.job))) return undefined;
		}
		return validations;
	}
}
