/** The freeze that a restore puts on all budgets, because the ledger lacks what was spent after the backup. */
import type { ChangeRecord } from "../../src/privacy/budget/changes.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import type { LedgerEntry } from "../../src/privacy/budget/records.ts";

const AUTHOR = "restore";

export const UNFREEZE_NOTICE =
	"This node was restored from a backup, and its ledger does not include spending after that backup, so the remaining budget may be overstated. If you have not already done so, lower the limits of each dataset and of all accounts above it by the amount spent since the backup (`althing budget set`). If you do not know the amount, freeze the account again.";

interface Changes {
	changesOf(account: string): LedgerEntry[];
}

export interface RestoreFreeze {
	/** The ISO times of the restores that the freeze has lasted through. They differ if it was restored again meanwhile. */
	readonly firstAt: string;
	readonly lastAt: string;
	readonly reason: string;
	readonly isLifted: boolean;
}

/**
 * @param takenAt the ISO time of the backup
 * @returns the names of the top accounts, which are now frozen
 */
export function freezeRestored(
	budgets: { freezeAll(reason: string, by: string): Promise<string[]> },
	takenAt: string,
): Promise<string[]> {
	return budgets.freezeAll(
		`restored from a backup of ${takenAt}: what was spent later is not known here`,
		AUTHOR,
	);
}

/**
 * While a restore's freeze stands on any account, puts it on the top accounts that were opened since. It takes effect
 * before the first await.
 */
export async function extendRestoreFreeze(
	budgets: Changes & {
		readonly ledger: BudgetLedger;
		change(change: ChangeRecord, by: string): Promise<void>;
	},
): Promise<void> {
	const accounts = budgets.ledger.accounts();
	const standing = accounts
		.filter(({ frozen }) => frozen !== undefined)
		.map(({ id }) => restoreFreezeOf(budgets, id))
		.find((freeze) => freeze?.isLifted === false);
	if (standing === undefined) return;

	const opened = accounts.filter(
		({ id, parent }) => parent === undefined && restoreFreezeOf(budgets, id) === undefined,
	);
	const { reason } = standing;
	await Promise.all(opened.map(({ id }) => budgets.change({ type: "freeze", account: id, reason }, AUTHOR)));
}

/** Returns an account's latest freeze by a restore, even if a later freeze has replaced its reason. */
export function restoreFreezeOf(budgets: Changes, account: string): RestoreFreeze | undefined {
	return listRestoreFreezes(budgets, account).at(-1);
}

/** Returns all of an account's freezes by a restore, oldest first. */
export function listRestoreFreezes(budgets: Changes, account: string): RestoreFreeze[] {
	const lifted: RestoreFreeze[] = [];
	let standing: RestoreFreeze | undefined;
	for (const { at, by, record } of budgets.changesOf(account)) {
		if (record.type === "freeze" && by === AUTHOR)
			standing = { firstAt: standing?.firstAt ?? at, lastAt: at, reason: record.reason, isLifted: false };
		if (record.type !== "unfreeze" || standing === undefined) continue;
		lifted.push({ ...standing, isLifted: true });
		standing = undefined;
	}
	return standing === undefined ? lifted : [...lifted, standing];
}

/** Whether unfreezing an account would lift a restore's freeze. */
export function isFrozenByRestore(budgets: Changes, account: string): boolean {
	return restoreFreezeOf(budgets, account)?.isLifted === false;
}
