/** Extracts the state of group budget accounts for forecasts of budget exhaustion. */
import type { Account } from "#src/privacy/budget/account.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { partitionsOf } from "#src/privacy/budget/units.ts";
import type { GroupState } from "#src/privacy/planning/groupForecast.ts";

/**
 * Yields the state of each group account that these charges count against.
 * @param charged recent charges, by dataset account
 */
export function* groupStates(
	ledger: BudgetLedger,
	charged: ReadonlyMap<string, readonly ChargeView[]>,
): Generator<[Account, GroupState]> {
	const all = ledger.accounts().filter(({ kind }) => kind !== "job");
	const below = Map.groupBy(all, ({ parent }) => parent);
	const subtree = (top: Account): Account[] => [top, ...(below.get(top.id) ?? []).flatMap(subtree)];
	// The node widens and renews a provisional account along with those below it.
	for (const group of all.filter(({ kind, provisional }) => kind !== "dataset" && !provisional)) {
		const { limits, period } = group;
		// Descendants of a delegated account count against the delegated amount.
		const sharing = (below.get(group.id) ?? []).filter(({ delegated }) => !delegated).flatMap(subtree);
		const recent = sharing
			.flatMap(({ id }) => charged.get(id) ?? [])
			.filter(({ at, state }) => state !== "refunded" && at >= period.startedAt)
			.flatMap((charge) => {
				const { dataset, event, extraDelta, deliveries } = charge;
				return partitionsOf(charge).map((partition) => ({
					dataset,
					partition,
					event,
					extraDelta,
					deliveries,
				}));
			});
		if (recent.length === 0) continue;
		const { delegated } = ledger.totals.spent(group.id);
		const state = {
			accounts: [group, ...sharing].map(({ id, kind, parent, children, deliveries }) => ({
				id,
				kind,
				parent,
				children,
				deliveries,
			})),
			limits: { epsilon: limits.epsilon - delegated.epsilon, delta: limits.delta - delegated.delta },
			filterEpsilon: period.filterEpsilon,
			filterWeights: period.filterWeights,
			spent: period.window.state,
			recent,
		};
		yield [group, state];
	}
}
