/**
 * Chooses the deliveries that a release reads. The choice depends on the ledger, the accepted jobs and the operator's
 * declarations alone, so it reveals nothing about a record.
 */
import type { Cost } from "#src/privacy/budget/balances.ts";
import { FIRST_DELIVERY } from "#src/privacy/budget/deliveries.ts";
import type { PlannedJob } from "#src/privacy/budget/plans.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import type { Budgets } from "../../budget/budgets.ts";
import { accountsOfAll, type DeliveryRange } from "../delivery.ts";
import type { RegisteredDataset } from "../registered.ts";
import { joined } from "./joined.ts";

/** Returns costs with the delivery accounts that pay for reading a dataset. */
export function chargedTo<Charge extends Cost>(
	{ deliveryAccounts = FIRST_DELIVERY }: Pick<RegisteredDataset, "deliveryAccounts">,
	costs: readonly Charge[],
): Charge[] {
	return costs.map((cost) => ({ ...cost, deliveries: deliveryAccounts }));
}

interface Spender {
	readonly budgets: Budgets;
	readonly analyst: string;
	readonly token?: string | undefined;
	/** Unfinished jobs whose remaining costs count as spent. */
	readonly accepted?: readonly PlannedJob[];
}

/**
 * Leaves out the oldest deliveries until the accounts of the others can pay. If even the newest cannot, it is kept and
 * the charge will be refused. Accounts above the dataset never shorten it.
 * @param costsOn the cost of the release, which may depend on the public size
 */
export async function withoutSpent(
	whole: RegisteredDataset,
	spender: Spender,
	costsOn: (dataset: RegisteredDataset) => Promise<readonly Cost[]>,
): Promise<RegisteredDataset> {
	const { name, deliveries = [], persons } = whole;
	const { budgets, analyst, token, accepted = [] } = spender;
	// A returning person's delivery is charged to all earlier accounts, so leaving those out would save nothing.
	const returning = persons ? deliveries.findLastIndex(({ isDisjoint }) => !isDisjoint) : -1;
	const starts = [...deliveries.keys()].filter((start) => start === 0 || start > returning);
	if (starts.length <= 1) return whole;
	await budgets.renewDue(name);
	const costs = await costsOn(whole);
	const fitsFrom = (start: number) => {
		const charges = chargedTo({ deliveryAccounts: accountsOfAll(deliveries.slice(start)) }, costs);
		return budgets.ledger.plans.affordsAfter(
			accepted,
			{ jobId: "", dataset: name, analyst, token, costs: charges },
			"dataset",
		);
	};
	if (costs.length === 0 || fitsFrom(0)) return whole;
	let [refused, kept] = [0, starts.length - 1];
	while (kept - refused > 1) {
		const middle = (refused + kept) >>> 1;
		if (fitsFrom(starts[middle]!)) kept = middle;
		else refused = middle;
	}
	return withoutSpent(joined(whole, deliveries.slice(starts[kept])), spender, costsOn);
}

/** Returns a sentence about the deliveries before a range, if there are any. */
export function spentNotices(dataset: string, range: DeliveryRange | undefined): string[] {
	if (range === undefined || range.first === 1) return [];
	const spent = deliveriesText({ first: 1, last: range.first - 1 });
	return [
		`This reads only ${deliveriesText(range)} of dataset ${dataset}. Too little budget is left to include ${spent}.`,
	];
}
