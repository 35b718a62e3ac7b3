import * as fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { gaussian, type PrivacyEvent, poissonSampled, selfComposed } from "#src/privacy/accounting/events.ts";
import { RdpFilter } from "#src/privacy/accounting/filter.ts";
import { rdpOf } from "#src/privacy/accounting/rdp.ts";
import type { ChangeRecord } from "#src/privacy/budget/changes.ts";
import type { ChargeRequest } from "#src/privacy/budget/charges.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { LedgerEntry } from "#src/privacy/budget/records.ts";
import { sampleSize } from "#test/sampleSize.ts";

const event = poissonSampled(0.05, gaussian(1.5));
const limits = { epsilonLimit: 3, deltaLimit: 1e-5 };
const stamp = { at: "2026-01-02T03:04:05.000Z", by: "tester" };
const open: ChangeRecord = {
	type: "open",
	account: "patients",
	kind: "dataset",
	...limits,
	composition: "adaptive",
	children: "sequential",
};
const filter = new RdpFilter({ ...limits, weights: "broad" });

/** What the account's filter states for events. */
function stated(...events: PrivacyEvent[]): number {
	return filter.epsilonOf(rdpOf({ kind: "composed", events }));
}

function request(round: number, change: Partial<ChargeRequest> = {}): ChargeRequest {
	return {
		dataset: "patients",
		partition: "train",
		jobId: "job-1",
		round,
		chargeId: `job-1/${change.jobId ?? ""}${change.partition ?? ""}${round}`,
		attempt: 0,
		event,
		extraDelta: 1e-20,
		...change,
	};
}

let ledger: BudgetLedger;
beforeEach(() => {
	ledger = new BudgetLedger();
	ledger.prepareChange(open, stamp);
});

/** One charge by itself. */
function charge(one: ChargeRequest): LedgerEntry {
	const [entry] = ledger.prepareCharges([one], stamp);
	if (entry === undefined) throw new Error("a charge gave no entry");
	return entry;
}

describe("BudgetLedger", () => {
	it("composes rounds by the filter, not by adding epsilons", () => {
		expect(ledger.totals.spent("patients")).toMatchObject({ epsilon: 0, delta: 0 });
		for (let round = 0; round < 10; round++) charge(request(round));
		const { epsilon, delta, method } = ledger.totals.spent("patients");
		expect(epsilon).toBeCloseTo(stated(selfComposed(event, 10)), 9);
		expect(epsilon).toBeLessThan(10 * stated(event));
		expect([delta, method]).toEqual([1e-5, "rdp-filter"]);
		expect(ledger.totals.remaining("patients").epsilon).toBeCloseTo(3 - epsilon, 12);
	});

	it("checks a charge without making it, and refuses exactly the first that does not fit", () => {
		let round = 0;
		const refusal = (attempt: () => unknown) => {
			try {
				return void attempt();
			} catch (error) {
				return (error as Error).message;
			}
		};
		for (let refused: string | undefined; refused === undefined; round++) {
			const before = [ledger.totals.spent("patients").epsilon, ledger.history().length];
			refused = refusal(() => ledger.checkCharges([request(round)], stamp));
			if (refused === undefined) expect(ledger.totals.spent("patients").epsilon).toBe(before[0]);
			expect(ledger.history()).toHaveLength(before[1]!);
			expect(refusal(() => charge(request(round)))).toBe(refused);
		}
		expect(round).toBeGreaterThan(10);
	});

	it("never understates by summing: thousands of charges cost at least their composition", () => {
		const small = poissonSampled(0.001, gaussian(4));
		for (let round = 0; round < 3000; round++) charge(request(round, { event: small }));
		const exact = stated(selfComposed(small, 3000));
		expect(ledger.totals.spent("patients").epsilon).toBeGreaterThanOrEqual(exact);
		expect(ledger.totals.spent("patients").epsilon).toBeLessThan(exact * (1 + 1e-9));
	});

	// Spec: CHG-4
	it("refuses the first round over the limit, says the figures, and charges nothing for it", () => {
		let round = 0;
		const exhaust = (): void => {
			for (; round < 1000; round++) charge(request(round));
		};
		expect(exhaust).toThrow(expect.objectContaining({ code: "budget.exceeded" }));
		const before = ledger.totals.spent("patients").epsilon;
		expect(round).toBeGreaterThan(5);
		expect(before).toBeLessThanOrEqual(3);
		expect(stated(selfComposed(event, round + 1))).toBeGreaterThan(3);
		try {
			charge(request(round));
			expect.unreachable();
		} catch (error) {
			expect(error).toMatchObject({ facts: { limit: 3, dataset: "patients", account: "patients", round } });
			expect((error as { facts: { spent: number } }).facts.spent).toBeCloseTo(before, 9);
			expect((error as Error).message).toMatch(/spent epsilon .* requested .* limit 3/);
		}
		expect(ledger.totals.spent("patients").epsilon).toBeCloseTo(before, 9);
		expect(ledger.history()).toHaveLength(round);
		expect(ledger.plans.affords("patients", [{ partition: "train", event, extraDelta: 0 }])).toBe(false);
		expect(ledger.plans.affords("patients", [{ partition: "heldOut", event, extraDelta: 0 }])).toBe(true);
	});

	// Spec: CHG-4
	it("holds a charge from prepare on, so two charges under way cannot share the last of the budget", () => {
		const big = gaussian(2);
		expect(ledger.plans.affords("patients", [{ partition: "train", event: big, extraDelta: 0 }])).toBe(true);
		charge(request(0, { event: big }));
		expect(() => charge(request(1, { event: big }))).toThrow(
			expect.objectContaining({ code: "budget.exceeded" }),
		);
	});

	// Spec: CHG-4
	it("charges all of a release or nothing: a held-out part that does not fit takes the train part back", () => {
		const both = [request(0), request(0, { partition: "heldOut", event: gaussian(0.1) })];
		expect(() => ledger.prepareCharges(both, stamp)).toThrow(
			expect.objectContaining({ code: "budget.exceeded" }),
		);
		expect(ledger.totals.spent("patients").epsilon).toBe(0);
		expect(ledger.history()).toEqual([]);
		// The id is free again.
		charge(request(0, { chargeId: both[0]?.chargeId ?? "", event: gaussian(9) }));
	});

	it("what-if questions leave no trace, not even in the last bits of what is stated", () => {
		// Enough charges that summing them up afresh, in groups, would round otherwise.
		for (let round = 0; round < 8; round++) charge(request(round, { event: gaussian(20 + (round % 3)) }));
		const before = ledger.totals.spent("patients").epsilon;
		const costs = [{ partition: "train" as const, event: selfComposed(event, 4), extraDelta: 1e-20 }];
		expect(ledger.plans.affords("patients", costs)).toBe(true);
		expect(ledger.totals.spent("patients").epsilon).toBe(before);
		// Refused: what was spent is stated in the error, by asking without the charge that failed.
		expect(() => charge(request(8, { event: gaussian(0.1) }))).toThrow(
			expect.objectContaining({ facts: expect.objectContaining({ limit: 3 }) }),
		);
		expect(ledger.totals.spent("patients").epsilon).toBeCloseTo(before, 12);
	});

	it("takes the larger of the two disjoint partitions", () => {
		charge(request(0));
		const train = ledger.totals.spent("patients").epsilon;
		charge(request(0, { partition: "heldOut", event: gaussian(20) }));
		expect(ledger.totals.spent("patients").epsilon).toBe(train);
		charge(request(1, { partition: "heldOut", event: gaussian(2.5) }));
		expect(ledger.totals.spent("patients").epsilon).toBeCloseTo(stated(gaussian(2.5), gaussian(20)), 9);
	});

	// Spec: CHG-3
	it("charges a retry of the same update once, another update of the round again", () => {
		const entry = charge(request(0));
		const once = ledger.totals.spent("patients").epsilon;
		expect(charge(request(0)).record).toEqual(entry.record);
		ledger.apply(entry);
		charge(request(0, { attempt: 1 }));
		expect(ledger.totals.spent("patients").epsilon).toBe(once);
		charge(request(0, { chargeId: "fresh noise" }));
		expect(ledger.totals.spent("patients").epsilon).toBeGreaterThan(once);
	});

	// Spec: CHG-8, CHG-9
	it("refunds only when every attempt is dead, and never after finalisation", () => {
		const { chargeId } = request(0);
		charge(request(0));
		charge(request(0, { attempt: 1 }));
		const once = ledger.totals.spent("patients").epsilon;
		ledger.apply(ledger.refund(chargeId, 0, stamp));
		expect(ledger.totals.spent("patients").epsilon).toBe(once);
		expect(() => charge(request(0))).toThrow(expect.objectContaining({ code: "budget.dead_attempt" }));
		ledger.apply(ledger.refund(chargeId, 1, stamp));
		expect(ledger.totals.spent("patients").epsilon).toBe(0);
		expect(ledger.history()).toMatchObject([{ state: "refunded", deadAttempts: [0, 1] }]);
		charge(request(0, { attempt: 2 }));
		expect(ledger.totals.spent("patients").epsilon).toBe(once);
		ledger.apply(ledger.finalise(chargeId, stamp));
		expect(() => ledger.refund(chargeId, 2, stamp)).toThrow(
			expect.objectContaining({ code: "budget.final" }),
		);
		ledger.apply({ ...stamp, record: { type: "refund", chargeId, attempt: 2, proof: "dead" } });
		expect(ledger.totals.spent("patients").epsilon).toBe(once);
		expect(ledger.history()).toMatchObject([{ state: "released", liveAttempts: [2] }]);
	});

	// Spec: CHG-9
	it("keeps a dead attempt dead when its charge is replayed, and spends it all the same once certified", () => {
		const entry = charge(request(0));
		const { chargeId } = request(0);
		const once = ledger.totals.spent("patients").epsilon;
		ledger.apply(ledger.refund(chargeId, 0, stamp));
		ledger.apply(entry);
		expect(ledger.totals.spent("patients").epsilon).toBe(0);
		// A certificate for a round called dead is a contradiction: the ledger errs towards spent.
		ledger.apply(ledger.finalise(chargeId, stamp));
		expect(ledger.totals.spent("patients").epsilon).toBe(once);
	});

	it("refuses a reused id, an unknown account or charge, and malformed records", () => {
		const { chargeId } = request(0);
		charge(request(0));
		expect(() => charge(request(1, { chargeId }))).toThrow(
			expect.objectContaining({ code: "budget.conflict" }),
		);
		expect(() => charge(request(1, { dataset: "other" }))).toThrow(
			expect.objectContaining({ code: "budget.not_found" }),
		);
		for (const unknown of [
			() => ledger.refund("none", 0, stamp),
			() => ledger.refund(chargeId, 9, stamp),
			() => ledger.finalise("none", stamp),
		]) {
			expect(unknown).toThrow(expect.objectContaining({ code: "budget.unknown_charge" }));
		}
		const badCharge = { ...stamp, record: { ...request(0), type: "charge", extraDelta: -1 } };
		for (const bad of [{ ...stamp, record: { type: "gift" } }, badCharge, { by: "x" }, null]) {
			expect(() => BudgetLedger.fromEntries([bad])).toThrow(
				expect.objectContaining({ code: "budget.bad_record" }),
			);
		}
		expect(() => ledger.prepareChange({ ...open, account: "x", epsilonLimit: -1 }, stamp)).toThrow(
			expect.objectContaining({ code: "budget.bad_record" }),
		);
	});

	it("counts extra delta against the part of delta that the filter keeps for it", () => {
		expect(() => charge(request(0, { extraDelta: 2 * filter.slackLimit }))).toThrow(
			expect.objectContaining({ code: "budget.exceeded" }),
		);
		charge(request(0, { extraDelta: 0.9 * filter.slackLimit }));
		expect(ledger.totals.spent("patients").epsilon).toBeCloseTo(stated(event), 9);
		expect(() => charge(request(1, { extraDelta: 0.9 * filter.slackLimit }))).toThrow(
			expect.objectContaining({
				code: "budget.exceeded",
				message: expect.stringContaining("directly to delta no longer fits within delta 0.00001"),
			}),
		);
	});
});

/** What a daemon may do, in any order. */
const anyAction = fc.record({
	kind: fc.constantFrom("charge", "refund", "finalise"),
	round: fc.integer({ min: 0, max: 4 }),
	attempt: fc.integer({ min: 0, max: 2 }),
	partition: fc.constantFrom("train" as const, "heldOut" as const),
	z: fc.constantFrom(1, 2, 5),
});

describe("rebuilding from the journal", () => {
	// Spec: CHG-11
	it("gives the same state from any prefix, twice over, through the encoding; a crash never frees what may be out", async () => {
		await fc.assert(
			fc.property(fc.array(anyAction, { maxLength: 25 }), fc.nat(), (actions, cut) => {
				const live = new BudgetLedger();
				const journal: LedgerEntry[] = [live.prepareChange(open, stamp)];
				const write = (entry: LedgerEntry): void => {
					journal.push(entry);
					live.apply(entry);
				};
				for (const { kind, round, attempt, partition, z } of actions) {
					const chargeId = `${partition}/${round}/${z}`;
					try {
						if (kind === "charge") {
							const one = request(round, {
								partition,
								attempt,
								chargeId,
								event: poissonSampled(0.2, gaussian(z)),
							});
							journal.push(...live.prepareCharges([one], stamp));
						} else if (kind === "refund") write(live.refund(chargeId, attempt, stamp));
						else write(live.finalise(chargeId, stamp));
					} catch (error) {
						expect((error as { code: string }).code).toMatch(/^budget\./);
					}
				}
				const state = (one: BudgetLedger) => {
					const { epsilon, delta } = one.totals.spent("patients");
					const charges = one.history().map(({ chargeId, state: at, liveAttempts, deadAttempts }) => {
						return { chargeId, at, live: [...liveAttempts].sort(), dead: [...deadAttempts].sort() };
					});
					return { epsilon: epsilon.toPrecision(12), delta, charges };
				};
				expect(live.totals.spent("patients").epsilon).toBeLessThanOrEqual(limits.epsilonLimit);

				const decoded = journal.map((entry) => decodeCanonical(encodeCanonical(entry as never)));
				expect(state(BudgetLedger.fromEntries(decoded))).toEqual(state(live));
				const twice = [...decoded, ...decoded.slice(1)];
				expect(state(BudgetLedger.fromEntries(twice))).toEqual(state(live));

				// A crash after `kept` records: replaying the rest arrives at the same state.
				const kept = 1 + (cut % journal.length);
				const recovered = BudgetLedger.fromEntries(decoded.slice(0, kept));
				for (const entry of decoded.slice(kept)) recovered.apply(entry as LedgerEntry);
				expect(state(recovered)).toEqual(state(live));

				// Crash between journal and release: whatever was journalled as charged is never cheaper after it.
				const charges = decoded
					.slice(0, kept)
					.filter((entry) => (entry as unknown as LedgerEntry).record.type !== "refund");
				const withoutRefunds = BudgetLedger.fromEntries(charges).totals.spent("patients").epsilon;
				expect(withoutRefunds).toBeGreaterThanOrEqual(
					BudgetLedger.fromEntries(decoded.slice(0, kept)).totals.spent("patients").epsilon * (1 - 1e-12),
				);
			}),
			{ numRuns: sampleSize(60) },
		);
	});
});

describe("a plan beside unfinished jobs", () => {
	const planned = (jobId: string, rounds: number) => ({
		jobId,
		dataset: "patients",
		analyst: "ann",
		costs: [{ partition: "train", event: selfComposed(event, rounds), extraDelta: 0 }] as const,
	});

	it("counts each of their rounds once, charged or not", () => {
		let room = 1;
		while (stated(selfComposed(event, room + 1)) <= limits.epsilonLimit) room++;
		const running = [planned("job-1", 20)];

		for (let round = 0; round < 10; round++) {
			expect(ledger.plans.affordsAfter(running, planned("job-2", room - 20))).toBe(true);
			expect(ledger.plans.affordsAfter(running, planned("job-2", room - 19))).toBe(false);
			charge(request(round));
		}
		expect(ledger.totals.spent("patients").epsilon).toBeCloseTo(stated(selfComposed(event, 10)), 9);
	});

	it("counts only the rounds that remain after a renewal", () => {
		let room = 1;
		while (stated(selfComposed(event, room + 1)) <= limits.epsilonLimit) room++;
		const running = [planned("job-1", 20)];
		for (let round = 0; round < 17; round++) charge(request(round));

		ledger.prepareChange({ type: "renew", account: "patients" }, stamp);

		expect(ledger.plans.affordsAfter(running, planned("job-2", room - 3))).toBe(true);
		expect(ledger.plans.affordsAfter(running, planned("job-2", room - 2))).toBe(false);
	});

	it("lets the plan stand in for rounds at another noise level", () => {
		let room = 1;
		while (stated(selfComposed(event, room + 1)) <= limits.epsilonLimit) room++;
		const running = [planned("job-1", 20)];
		for (let round = 0; round < 5; round++) charge({ ...request(round), event: gaussian(50) });

		expect(ledger.plans.affordsAfter(running, planned("job-2", room - 20))).toBe(true);
		expect(ledger.plans.affordsAfter(running, planned("job-2", room - 19))).toBe(false);
	});

	it("ignores a job on another budget", () => {
		ledger.prepareChange({ ...open, account: "visits" }, stamp);
		const elsewhere = { ...planned("job-1", 10_000), dataset: "visits" };
		expect(ledger.plans.affordsAfter([elsewhere], planned("job-2", 20))).toBe(true);
	});
});
