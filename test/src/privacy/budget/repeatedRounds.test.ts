/** Admission beside a job that has paid twice for a round, as a resumed PSI count does, or has missed rounds. */
import { expect, it } from "vitest";
import { gaussian, selfComposed } from "#src/privacy/accounting/events.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";

const stamp = { at: "2026-01-02T03:04:05.000Z", by: "tester" };
const terms = { epsilonLimit: 3, deltaLimit: 1e-5, composition: "adaptive", children: "sequential" } as const;
const cost = { partition: "train", event: gaussian(10), extraDelta: 0 } as const;

const planned = (jobId: string, rounds: number) => ({
	jobId,
	dataset: "patients",
	analyst: "ann",
	rounds,
	costs: [{ ...cost, event: selfComposed(cost.event, rounds) }],
});

/** Returns a ledger in which job `first` has paid for these rounds, and the number of rounds that still fit. */
function charged(rounds: readonly number[]) {
	const ledger = new BudgetLedger();
	ledger.prepareChange({ type: "open", account: "patients", kind: "dataset", ...terms }, stamp);
	for (const [attempt, round] of rounds.entries()) {
		const chargeId = `first/${attempt}/standing`;
		ledger.prepareCharges(
			[{ ...cost, dataset: "patients", jobId: "first", round, attempt, chargeId }],
			stamp,
		);
	}
	let room = 0;
	while (ledger.plans.affords("patients", planned("next", room + 1).costs)) room++;
	return { ledger, room };
}

it("does not afford beside a job what it cannot afford alone", () => {
	const { ledger, room } = charged([0, 0]);
	expect(ledger.plans.affordsAfter([planned("first", 1)], planned("next", room + 1))).toBe(false);
});

it("still counts the later rounds", () => {
	const { ledger, room } = charged([0, 0]);
	expect(ledger.plans.affordsAfter([planned("first", 2)], planned("next", room))).toBe(false);
});

it("counts only the last round after the last but one", () => {
	const { ledger, room } = charged([17, 18]);
	expect(ledger.plans.affordsAfter([planned("first", 20)], planned("next", room - 1))).toBe(true);
	expect(ledger.plans.affordsAfter([planned("first", 20)], planned("next", room))).toBe(false);
});
