/** Explains why an account can show less spent than one whose charges it includes. */
import type { BudgetAccount } from "./budget.ts";

/** Returns a sentence for each account that shows less spent than one directly below it. */
export function lowerTotalNotes(accounts: readonly BudgetAccount[]): string[] {
	const children = Map.groupBy(accounts, ({ parent }) => parent);
	return accounts.flatMap((parent) => {
		const most = (children.get(parent.account) ?? []).reduce(
			(a, b) => (spentBy(b) > spentBy(a) ? b : a),
			parent,
		);
		if (most === parent) return [];
		return `${parent.account} shows less spending than its child account ${most.account}, because ${reasonText(parent, most)}.`;
	});
}

function spentBy({ epsilonSpent = Number.POSITIVE_INFINITY }: BudgetAccount): number {
	return epsilonSpent;
}

function reasonText(parent: BudgetAccount, child: BudgetAccount): string {
	if (child.delegated) return "a delegated account spends from its own reservation";
	if (parent.period.number > 0 && parent.period.startedAt > child.period.startedAt)
		return "the parent was renewed more recently, and counts only the charges since its renewal";
	if (parent.delta > child.delta)
		return `the parent reports epsilon at a larger delta (${parent.delta}, not ${child.delta}). Each account's accounting is also tuned to its own limit`;
	return "each account bounds the same charges with its own accounting, which is tuned to its own limit";
}
