/** The freeze that a restore puts on all budgets, because the ledger lacks what was spent after the backup. */
import type { Budgets } from "./budgets.ts";

const AUTHOR = "restore";

export const UNFREEZE_NOTICE =
	"This node was restored from a backup, and its ledger lacks what was spent after that, so more may be shown as left than is. Unless you have done so, lower the limits of each dataset and of the accounts above it by that spending (`althing budget set`). If you do not know the amount, freeze the account again.";

/**
 * @param takenAt the ISO time of the backup
 * @returns the names of the top accounts, which are now frozen
 */
export function freezeRestored(budgets: Budgets, takenAt: string): Promise<string[]> {
	return budgets.freezeAll(
		`restored from a backup of ${takenAt}: what was spent later is not known here`,
		AUTHOR,
	);
}

/** Whether unfreezing an account would lift a restore's freeze, even if a later freeze has replaced its reason. */
export function isFrozenByRestore(budgets: Budgets, account: string): boolean {
	const changes = budgets.changesOf(account);
	const unfrozenAt = changes.findLastIndex(({ record }) => record.type === "unfreeze");
	return changes.slice(unfrozenAt + 1).some(({ by, record }) => by === AUTHOR && record.type === "freeze");
}
