/**
 * Forecasts when a group account runs out. Its filter works on summed RDP curves, which, unlike epsilon, grow
 * linearly as charges repeat.
 */
import type { FilterWeights } from "../accounting/filter.ts";
import type { Account, Limits } from "../budget/account.ts";
import type { ChargeRequest } from "../budget/charges.ts";
import { type Loss, LossSum } from "../budget/loss.ts";
import { PriceList } from "../budget/spending.ts";
import { adaptiveEpsilon } from "../budget/statement.ts";
import { type TreeShape, Window, type WindowState } from "../budget/window.ts";
import { largestFitting } from "./forecast.ts";

export interface GroupState {
	/** The group and the accounts under it that count against its limits, excluding job accounts. */
	readonly accounts: readonly Pick<Account, "id" | "kind" | "parent" | "children" | "deliveries">[];
	/** The group's limits minus its delegations. */
	readonly limits: Limits;
	readonly filterEpsilon: number;
	readonly filterWeights?: FilterWeights | undefined;
	/** The spending in the current period. */
	readonly spent: WindowState;
	/** The recent charges, which are assumed to repeat. */
	readonly recent: readonly Pick<
		ChargeRequest,
		"dataset" | "partition" | "event" | "extraDelta" | "deliveries"
	>[];
}

const HOUR_MS = 3_600_000;
/** About 120 years. */
const HORIZON_HOURS = 1 << 20;

/**
 * Returns the milliseconds until the group refuses each dataset's charges, omitting datasets beyond the
 * horizon. The times differ if the children are disjoint. The estimate errs early, because it assumes that
 * the person with the highest loss also loses fastest.
 * @param windowMs the time span of the recent charges
 */
export function timeLeftInGroup(group: GroupState, windowMs: number): Map<string, number> {
	const { accounts, limits, filterEpsilon, filterWeights } = group;
	const shape = shapeOf(accounts);
	const spent = new Window(group.spent.top, shape, group.spent);
	const recent = new Window(group.spent.top, shape);
	const prices = new PriceList();
	for (const { dataset, partition, event, extraDelta, deliveries } of group.recent)
		recent.add(dataset, partition, prices.price(event, extraDelta), undefined, deliveries);

	// Datasets about the same people share one loss.
	const known = new Map<Loss, number>();
	function hoursLeft(pace: Loss, past: Loss | undefined): number {
		const fits = (hours: number) => {
			const loss = new LossSum(past);
			loss.add(pace, (hours * HOUR_MS) / windowMs);
			return adaptiveEpsilon(loss, { ...limits, epsilon: filterEpsilon }, filterWeights) <= limits.epsilon;
		};
		return known.getOrInsertComputed(pace, () =>
			fits(HORIZON_HOURS) ? Infinity : largestFitting(fits, HORIZON_HOURS)!,
		);
	}

	const left = new Map<string, number>();
	for (const { id } of accounts.filter(({ kind }) => kind === "dataset")) {
		// After a new train/test split, both partitions share one loss.
		const past = spent.branches(id);
		const hours = Math.min(...recent.branches(id).map((pace, i) => hoursLeft(pace, past[i] ?? past[0])));
		if (Number.isFinite(hours)) left.set(id, hours * HOUR_MS);
	}
	return left;
}

function shapeOf(accounts: GroupState["accounts"]): TreeShape {
	const byId = new Map(accounts.map((account) => [account.id, account]));
	const below = Map.groupBy(byId.keys(), (id) => byId.get(id)?.parent);
	return {
		childrenOf: (id) => below.get(id) ?? [],
		parentOf: (id) => byId.get(id)?.parent,
		ruleOf: (id) => byId.get(id)?.children ?? "sequential",
		deliveryRulesOf: (id) => byId.get(id)?.deliveries ?? [],
	};
}
