/**
 * When an account that groups data sets is gone. Such an account is a filter over summed Renyi curves, and curves,
 * unlike epsilon, grow in a straight line while charges repeat.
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
	/** The group, and the accounts below it that count against its limits; none of a job. */
	readonly accounts: readonly Pick<Account, "id" | "kind" | "parent" | "children">[];
	/** Less what is delegated. */
	readonly limits: Limits;
	readonly filterEpsilon: number;
	readonly filterWeights?: FilterWeights | undefined;
	/** In its present period. */
	readonly spent: WindowState;
	/** Those of its charges that are taken to repeat. */
	readonly recent: readonly Pick<ChargeRequest, "dataset" | "partition" | "event" | "extraDelta">[];
}

const HOUR_MS = 3_600_000;
/** About 120 years. */
const HORIZON_HOURS = 1 << 20;

/**
 * By data set, the milliseconds until the group allows it no more charges; absent beyond the horizon. They differ where
 * the group's children are disjoint. Early rather than late: whoever has lost most is taken to lose fastest.
 * @param windowMs in which the recent charges were made
 */
export function timeLeftInGroup(group: GroupState, windowMs: number): Map<string, number> {
	const { accounts, limits, filterEpsilon, filterWeights } = group;
	const shape = shapeOf(accounts);
	const spent = new Window(group.spent.top, shape, group.spent);
	const recent = new Window(group.spent.top, shape);
	const prices = new PriceList();
	for (const { dataset, partition, event, extraDelta } of group.recent)
		recent.add(dataset, partition, prices.price(event, extraDelta));

	// Data sets of the same people share one loss.
	const known = new Map<Loss, number>();
	function hoursLeft(pace: Loss, past: Loss | undefined): number {
		const fits = (hours: number) => {
			const loss = new LossSum(past);
			loss.add(pace, (hours * HOUR_MS) / windowMs);
			return adaptiveEpsilon(loss, { ...limits, epsilon: filterEpsilon }, filterWeights) <= limits.epsilon;
		};
		const hours = known.get(pace) ?? (fits(HORIZON_HOURS) ? Infinity : largestFitting(fits, HORIZON_HOURS)!);
		known.set(pace, hours);
		return hours;
	}

	const left = new Map<string, number>();
	for (const { id } of accounts.filter(({ kind }) => kind === "dataset")) {
		// Records that were dealt anew have one loss for both parts.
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
	};
}
