/**
 * Holds a job to the charges that its plan states, by counting what the ledger has recorded. A restart therefore forgets
 * nothing. A training is planned to fit its epsilon together with the releases before it, so this also keeps the whole
 * run within that epsilon.
 */
import { type PrivacyEvent, selfComposed } from "../accounting/events.ts";
import { isMissed } from "../budget/attribution.ts";
import { type ChargeRequest, isFree } from "../budget/charges.ts";
import { PARTITIONS } from "../budget/records.ts";
import { isStanding } from "../budget/settlement.ts";
import { type ChargeUnit, partitionsOf } from "../budget/units.ts";
import { dominates } from "./coverage.ts";

type Cost = Pick<ChargeRequest, "partition" | "event"> & ChargeUnit;
type Charge = Cost & Pick<ChargeRequest, "chargeId" | "jobId" | "round">;

interface Limit {
	/** What the plan says that all rounds cost. */
	readonly total: readonly Cost[];
	/** With adaptive noise, whether the job's privacy filter admits the charges. It replaces the training set's total. */
	readonly fitsFilter?: () => boolean;
}

/**
 * Whether a job's charges, with further ones, cost at most what its plan allows. As long as nothing is paid for twice, the
 * job's `Allowance` has checked that already.
 * @param charged those that count in the ledger
 * @param asked a request with the ID of an earlier charge repeats it, and adds nothing
 */
export function fitsPlan(
	{ total, fitsFilter }: Limit,
	charged: readonly Charge[],
	asked: readonly Charge[],
): boolean {
	const known = new Set(charged.map(({ chargeId }) => chargeId));
	const added = asked.filter((one) => !known.has(one.chargeId));

	return PARTITIONS.every((partition) => {
		const isCostly = (one: Charge) => partitionsOf(one).includes(partition) && !isFree(one);
		if (!added.some(isCostly)) return true;
		const all = [...charged, ...added].filter(isCostly);
		if (!mayHaveRepeats(all)) return true;
		if (partition === "train" && fitsFilter !== undefined) return fitsFilter();
		return dominates(listEvents(total, partition), listEvents(all, partition));
	});
}

/**
 * A standing charge may repeat that of another round, as when correlated noise pays for a cycle again. The charge for what
 * a restored node has missed may stand for any rounds.
 */
function mayHaveRepeats(charges: readonly Charge[]): boolean {
	const rounds = new Set(
		charges.map((one) => 2 * (isStanding(one) ? -1 : one.round) + PARTITIONS.indexOf(one.partition)),
	);
	return rounds.size < charges.length || charges.some(isMissed);
}

/** The ledger's equal events are one object, so a long job yields few. */
function listEvents(costs: readonly Cost[], partition: Cost["partition"]): PrivacyEvent[] {
	const paid = costs.filter((cost) => partitionsOf(cost).includes(partition));
	return [...Map.groupBy(paid, ({ event }) => event)].map(([event, { length }]) =>
		selfComposed(event, length),
	);
}
