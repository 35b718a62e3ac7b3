/** The accounts that a charge to a dataset counts against. */
import type { Account } from "../../src/privacy/budget/account.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";

/** Returns the dataset's account and its ancestors. */
export function accountsAbove(ledger: BudgetLedger, dataset: string): readonly Account[] {
	const path: Account[] = [];
	for (let at = ledger.account(dataset); at !== undefined;) {
		path.push(at);
		at = at.parent === undefined ? undefined : ledger.account(at.parent);
	}
	return path;
}
