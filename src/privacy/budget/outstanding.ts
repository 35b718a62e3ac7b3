/** What an unfinished job has yet to be charged. Admission uses it, and a restored node charges it. */
import { composed, type Leaf, leavesOf, selfComposed } from "../accounting/events.ts";
import type { Cost } from "./balances.ts";
import type { Charge } from "./charges.ts";
import { isStanding } from "./settlement.ts";
import { eventKey } from "./spending.ts";

interface Outstanding {
	/** The planned costs, less those of the rounds that are paid for or have passed. */
	readonly costs: Cost[];
	/** Charges that differ from the plan, such as rounds at an adapted noise level. `costs` stands in for them. */
	readonly unplanned: Charge[];
}

/**
 * Subtracts a job's charges from its planned costs, mechanism by mechanism.
 * @param rounds the job's number of rounds, if it is known
 */
export function outstanding(
	{ costs: planned, rounds = Infinity }: { readonly costs: readonly Cost[]; readonly rounds?: number },
	charges: readonly Charge[],
): Outstanding {
	const left = planned.map((cost) => ({ cost, extraDelta: cost.extraDelta, leaves: leavesByKey(cost) }));
	const unplanned: Charge[] = [];

	for (const charge of firstOfEachRound(charges)) {
		const { partition, round, extraDelta } = charge.record;
		const paid = [...leavesByKey(charge.record)];
		const from = left.find(
			({ cost, leaves }) =>
				cost.partition === partition &&
				paid.every(([key, { count }]) => count <= (leaves.get(key)?.count ?? 0)),
		);
		if (from === undefined) {
			unplanned.push(charge);
			continue;
		}
		for (const [key, leaf] of paid) {
			// A round that this organization missed will never be charged.
			const count = Math.min(from.leaves.get(key)!.count - leaf.count, (rounds - round - 1) * leaf.count);
			from.leaves.set(key, { ...leaf, count });
		}
		from.extraDelta = Math.max(0, from.extraDelta - extraDelta);
	}

	const costs = left.flatMap(({ cost, extraDelta, leaves }) => {
		const events = [...leaves.values()].flatMap(({ event, count }) =>
			count > 0 ? selfComposed(event, count) : [],
		);
		return events.length === 0 ? [] : { ...cost, extraDelta, event: composed(...events) };
	});
	return { costs, unplanned };
}

/** A round that was charged again, such as after a restart, costs more than the plan and replaces no later round. */
function firstOfEachRound(charges: readonly Charge[]): Charge[] {
	const groups = Map.groupBy(charges, ({ record }) =>
		[record.round, record.partition, isStanding(record)].join(),
	);
	return [...groups.values()].map(([first]) => first!).sort((a, b) => a.record.round - b.record.round);
}

function leavesByKey({ event }: Pick<Cost, "event">): Map<string, Leaf> {
	const leaves = new Map<string, Leaf>();
	for (const leaf of leavesOf(event, 1).filter(({ count }) => count > 0)) {
		const key = eventKey(leaf.event);
		leaves.set(key, { ...leaf, count: leaf.count + (leaves.get(key)?.count ?? 0) });
	}
	return leaves;
}
