/** Assigns a new dataset its budget account, and records the reason in the audit log. */
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { SplitRecords } from "../../budget/budgets.ts";
import type { ReadDataset } from "../firstReading.ts";
import { accountOf, personColumnOf, type RegisteredDataset, splitIdOf } from "../registered.ts";
import { hasSameRecords } from "../splitChoice.ts";
import { type BudgetOverride, chooseBudget, type Lookup, type Match } from "./budgetChoice.ts";
import type { Found, RecordIndex } from "./recordIndex.ts";
import type { Unused, UnusedAccounts } from "./unusedAccounts.ts";

/**
 * Finds or opens a dataset's budget account.
 * @returns the account's name
 */
export type OpenAccount = (dataset: string, records: SplitRecords) => Promise<string>;

export interface AssignmentContext {
	readonly index: RecordIndex;
	readonly lookup: Lookup;
	readonly unused: UnusedAccounts;
	readonly openAccount: OpenAccount;
	/** Returns the delivery accounts within an account. */
	readonly deliveriesOf: (account: string) => readonly number[];
	readonly audit: Pick<AuditLog, "append">;
	/** Name of the caller's token. */
	readonly actor: string | undefined;
}

/**
 * Must run in the index's turn, together with storing the dataset.
 * @throws AlthingError `data.several_budgets`, `data.bad_budget_choice`, before anything is written; and as
 *   {@link UnusedAccounts.requireClosable}
 */
export async function assignBudget(
	read: ReadDataset,
	override: BudgetOverride,
	{ index, lookup, unused, openAccount, deliveriesOf, audit, actor }: AssignmentContext,
): Promise<RegisteredDataset> {
	const { name } = read.dataset;
	const { budgetOf, reason } = override;
	const before = lookup(name);
	// The twin was found before this turn, and may have been forgotten since.
	const twin = lookup(read.twin?.name ?? "")?.addedAt === read.twin?.addedAt ? read.twin : undefined;
	const isUnchanged = before !== undefined && hasSameRecords(before, read.dataset);
	// The operator has moved these records to another account under a new name.
	const hasMoved = before?.uncompared !== undefined && twin?.budgetChosen === true;
	// Records that are already registered expose nothing new, even if they overlap other datasets.
	const original = isUnchanged && !hasMoved ? before : twin;
	const person = personColumnOf(read.dataset);
	// The same records under a new person column may have persons that another account covers.
	const hasNewPersons = person !== undefined && person !== (original && personColumnOf(original));
	const { matches: found, uncompared }: Found =
		original === undefined || budgetOf !== undefined || hasNewPersons
			? await index.find(read.dataset, read.sketch)
			: { matches: [{ dataset: original.name, account: accountOf(original) }], uncompared: [] };
	const dropped: Unused = budgetOf === undefined ? await selectDropped(found, before, unused) : new Map();
	const matches = found.filter(({ account }) => !dropped.has(account));
	const sameAs = chooseBudget(name, { matches, twin }, override, lookup);
	if (dropped.size > 0) {
		const remaining = matches[0]?.account ?? accountOf(before!);
		const destination = { account: remaining, deliveries: deliveriesOf(remaining) };
		await unused.requireClosable(dropped, read.dataset, destination);
		await unused.close(dropped, destination);
	}
	const dealing = splitIdOf(read.dataset);
	const account = await openAccount(name, {
		dealing,
		sameAs,
		...(budgetOf === name ? { separate: true } : {}),
		...(person === undefined ? {} : { unit: "person" }),
	});
	const others = matches.map(({ dataset }) => dataset).filter((other) => other !== name);
	const overlaps = original === undefined ? (before?.overlaps ?? others[0]) : original.overlaps;
	const isAlike = matches.find(({ dataset }) => dataset === overlaps)?.isAlike ?? original?.isAlike;
	const isChosen = budgetOf !== undefined || (before?.budgetChosen ?? false);
	// A name keeps its budget, which is new to records that come from another account.
	const isNewToRecords = before === undefined ? account === name : matches.length === 0;
	const doubts = isNewToRecords ? uncompared.filter((other) => other.account !== account) : [];
	const unchecked = new Set([
		...((original ?? before)?.uncompared ?? []),
		...doubts.map(({ dataset }) => dataset),
	]);
	// Its records may be those of any delivery so far.
	const deliveryAccounts = deliveriesOf(account);
	const dataset: RegisteredDataset = {
		...read.dataset,
		...(account === name ? {} : { account }),
		...(deliveryAccounts.length > 1 && { deliveryAccounts }),
		...(account === name || isChosen || overlaps === undefined
			? {}
			: { overlaps, ...(isAlike && { isAlike }) }),
		...(isChosen || unchecked.size === 0 ? {} : { uncompared: [...unchecked] }),
		...(isChosen ? { budgetChosen: true } : {}),
	};
	const facts = { account, overlaps: others, reason };
	if (others.length > 0 || budgetOf !== undefined)
		await audit.append({ type: "data.budget_assigned", actor, dataset: name, facts });
	await index.add(dataset, read.sketch);
	return dataset;
}

/** Returns the unused accounts that would make the records belong to several budgets. One account always remains. */
async function selectDropped(
	matches: readonly Match[],
	before: RegisteredDataset | undefined,
	unused: UnusedAccounts,
): Promise<Unused> {
	const own = before && accountOf(before);
	const others = matches.map(({ account }) => account).filter((account) => account !== own);
	if (others.length + Number(own !== undefined) < 2) return new Map();

	const dropped = await unused.select(others);
	if (own === undefined && dropped.size === others.length) dropped.delete(others[0]!);
	return dropped;
}
