/** What an unfinished job has yet to be charged. Admission uses it; no limit is enforced with it. */
import { composed, type Leaf, leavesOf, selfComposed } from "../accounting/events.ts";
import type { Cost } from "./balances.ts";
import type { Charge } from "./charges.ts";
import { eventKey } from "./spending.ts";

interface Outstanding {
	/** The planned costs, less the charges that are part of them. */
	readonly costs: Cost[];
	/** The other charges, such as rounds at an adapted noise level. `costs` stands in for them. */
	readonly unplanned: Charge[];
}

/** Subtracts a job's charges from its planned costs, mechanism by mechanism. */
export function outstanding(planned: readonly Cost[], charges: readonly Charge[]): Outstanding {
	const left = planned.map((cost) => ({ cost, extraDelta: cost.extraDelta, leaves: leavesByKey(cost) }));
	const unplanned: Charge[] = [];

	for (const charge of charges) {
		const paid = [...leavesByKey(charge.record)];
		const from = left.find(
			({ cost, leaves }) =>
				cost.partition === charge.record.partition &&
				paid.every(([key, { count }]) => count <= (leaves.get(key)?.count ?? 0)),
		);
		if (from === undefined) {
			unplanned.push(charge);
			continue;
		}
		for (const [key, leaf] of paid) add(from.leaves, key, { ...leaf, count: -leaf.count });
		from.extraDelta = Math.max(0, from.extraDelta - charge.record.extraDelta);
	}

	const costs = left.flatMap(({ cost, extraDelta, leaves }) => {
		const events = [...leaves.values()].flatMap(({ event, count }) =>
			count > 0 ? selfComposed(event, count) : [],
		);
		return events.length === 0 ? [] : { ...cost, extraDelta, event: composed(...events) };
	});
	return { costs, unplanned };
}

function leavesByKey({ event }: Pick<Cost, "event">): Map<string, Leaf> {
	const leaves = new Map<string, Leaf>();
	for (const leaf of leavesOf(event, 1)) add(leaves, eventKey(leaf.event), leaf);
	return leaves;
}

function add(leaves: Map<string, Leaf>, key: string, leaf: Leaf): void {
	leaves.set(key, { ...leaf, count: leaf.count + (leaves.get(key)?.count ?? 0) });
}
