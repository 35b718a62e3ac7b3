/**
 * Tracks which Gaussian events of a split model's epochs are in the ledger, so that a restart charges none
 * twice.
 */
import type { ChargeView } from "../../privacy/budget/charges.ts";
import { PARTITIONS } from "../../privacy/budget/records.ts";
import { errorsBefore, purposeOf, type Schedule } from "./schedule.ts";
import { EVENTS_OF_FEATURES, EVENTS_OF_LABELS, GRADIENT } from "./verticalPlan.ts";

/**
 * Names of the paid events, as `VerticalParty.contribute` gives them. A round's charge covers every event of that round
 * that was unpaid, so the names follow from its round and its number of events. An event counts as paid only if both
 * partitions were charged: a crash can come between the two.
 * @param charges all of the job at this node, in the order in which they were made
 */
export function paidEvents(
	schedule: Schedule,
	charges: readonly Pick<ChargeView, "round" | "partition" | "event">[],
	holdsLabels: boolean,
): Set<string> {
	const byPartition = PARTITIONS.map((wanted) => {
		const paid = new Set<string>();
		for (const { round, partition, event } of charges) {
			if (partition !== wanted || event.kind !== "selfComposed") continue;
			const unpaid = eventsOf(schedule, round, holdsLabels).filter((name) => !paid.has(name));
			// An extra event is the step for the latest errors, which a participant that was offline applies late.
			const lateEpoch = Math.floor((errorsBefore(schedule, round) - 1) / schedule.trainChunks);
			for (const name of [...unpaid, `${GRADIENT}/${lateEpoch}`].slice(0, event.count)) paid.add(name);
		}
		return paid;
	});
	return new Set([...byPartition[0]!].filter((name) => byPartition.every((paid) => paid.has(name))));
}

function eventsOf(schedule: Schedule, round: number, holdsLabels: boolean): string[] {
	const step = purposeOf(schedule, round);
	if (step.kind === "align" || (step.kind !== "forward" && !holdsLabels)) return [];
	const events = step.kind === "forward" ? EVENTS_OF_FEATURES : EVENTS_OF_LABELS;
	return events.map((event) => `${event}/${step.epoch}`);
}
