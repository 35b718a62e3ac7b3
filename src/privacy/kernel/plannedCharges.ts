/**
 * Holds a job to the charges that its plan states, by counting what the ledger has recorded. A restart therefore forgets
 * nothing. A training is planned to fit its epsilon together with the releases before it, so this also keeps the whole
 * run within that epsilon.
 */
import { type PrivacyEvent, selfComposed } from "../accounting/events.ts";
import { isMissed } from "../budget/attribution.ts";
import { type ChargeRequest, isFree } from "../budget/charges.ts";
import { PARTITIONS } from "../budget/records.ts";
import { type ChargeUnit, partitionsOf } from "../budget/units.ts";
import { dominates } from "./coverage.ts";

type Cost = Pick<ChargeRequest, "partition" | "event"> & ChargeUnit;
type Charge = Cost & Pick<ChargeRequest, "chargeId" | "jobId" | "round">;

/**
 * Whether a job's charges, with further ones, cost at most the plan's total. As long as each round is charged once, the
 * job's `Allowance` has checked that already.
 * @param charged those that count in the ledger
 * @param asked a request with the ID of an earlier charge repeats it, and adds nothing
 */
export function fitsPlan(
	total: readonly Cost[],
	charged: readonly Charge[],
	asked: readonly Charge[],
): boolean {
	const known = new Set(charged.map(({ chargeId }) => chargeId));
	const added = asked.filter((one) => !known.has(one.chargeId) && !isFree(one));
	const all = [...charged, ...added];
	if (added.length === 0 || !hasRepeats(all)) return true;

	return PARTITIONS.every(
		(partition) =>
			!added.some((one) => partitionsOf(one).includes(partition)) ||
			dominates(listEvents(total, partition), listEvents(all, partition)),
	);
}

/** The charge for what a restored node has missed may stand for any rounds. */
function hasRepeats(charges: readonly Charge[]): boolean {
	const rounds = new Set(charges.map(({ round, partition }) => 2 * round + PARTITIONS.indexOf(partition)));
	return rounds.size < charges.length || charges.some(isMissed);
}

/** The ledger's equal events are one object, so a long job yields few. */
function listEvents(costs: readonly Cost[], partition: Cost["partition"]): PrivacyEvent[] {
	const paid = costs.filter((cost) => partitionsOf(cost).includes(partition));
	return [...Map.groupBy(paid, ({ event }) => event)].map(([event, { length }]) =>
		selfComposed(event, length),
	);
}
