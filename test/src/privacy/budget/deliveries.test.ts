import * as fc from "fast-check";
import { expect, it } from "vitest";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { RdpFilter } from "#src/privacy/accounting/filter.ts";
import { RDP_ORDERS } from "#src/privacy/accounting/rdp.ts";
import type { ChangeRecord } from "#src/privacy/budget/changes.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import {
	type ChildrenRule,
	type CompositionRule,
	type LedgerEntry,
	MAX_DELIVERIES,
} from "#src/privacy/budget/records.ts";

const STAMP = { at: "2026-01-01T00:00:00.000Z", by: "test" };
const deltaLimit = 1e-6;
const failing = (code: string) => expect.objectContaining({ code });

function opened(
	epsilonLimit: number,
	children: ChildrenRule = "sequential",
	composition: CompositionRule = "adaptive",
) {
	const ledger = new BudgetLedger();
	const entries: LedgerEntry[] = [];
	const change = (record: ChangeRecord) => entries.push(ledger.prepareChange(record, STAMP));
	const open = { type: "open", deltaLimit } as const;
	change({
		...open,
		account: "top",
		kind: "organization",
		epsilonLimit: 24,
		composition: "adaptive",
		children,
	});
	change({
		...open,
		account: "d",
		kind: "dataset",
		parent: "top",
		epsilonLimit,
		composition,
		children: "sequential",
	});
	const deliver = (composes: ChildrenRule) => change({ type: "deliver", account: "d", composes });
	const charge = (noise: number, deliveries?: number[]) => {
		const chargeId = `charge-${entries.length}`;
		const cost = { partition: "train", event: gaussian(noise), extraDelta: 0, deliveries } as const;
		entries.push(
			...ledger.prepareCharges(
				[{ ...cost, dataset: "d", jobId: "j", round: 0, attempt: 0, chargeId }],
				STAMP,
			),
		);
		return chargeId;
	};
	return { ledger, entries, change, deliver, charge };
}

it("agrees with the worst of all possible persons, also after refunds, a replay and a snapshot", async () => {
	const filter = new RdpFilter({ epsilonLimit: 24, deltaLimit, weights: "broad" });
	const epsilonOf = (rho: number) => filter.epsilonOf(Float64Array.from(RDP_ORDERS, (order) => order * rho));
	const rule = fc.constantFrom<ChildrenRule>("sequential", "disjoint");
	const release = fc.record({
		noise: fc.integer({ min: 2, max: 9 }),
		from: fc.nat(),
		gap: fc.nat(6),
		isRefunded: fc.boolean(),
	});
	await fc.assert(
		fc.property(rule, fc.array(fc.oneof(rule, release), { maxLength: 12 }), (children, steps) => {
			const { ledger, entries, deliver, charge } = opened(24, children);
			const rhos = [0];
			/** The deliveries that a person can be in. */
			let persons = [[0]];
			for (const step of steps) {
				if (typeof step === "string") {
					deliver(step);
					const added = rhos.push(0) - 1;
					persons = step === "disjoint" ? [...persons, [added]] : persons.map((own) => [...own, added]);
					continue;
				}
				const read = [...rhos.keys()]
					.slice(step.from % rhos.length)
					.filter((i, at) => at === 0 || i !== step.gap);
				// A question about other accounts must leave no trace in the sums that they share.
				const asked = { partition: "train", event: gaussian(3), extraDelta: 0 } as const;
				ledger.plans.affords("d", [{ ...asked, deliveries: [1 + (step.gap % rhos.length)] }]);
				const id = charge(
					step.noise,
					read.map((i) => i + 1),
				);
				if (step.isRefunded) ledger.apply(entries[entries.push(ledger.refund(id, 0, STAMP)) - 1]!);
				else for (const i of read) rhos[i]! += 1 / (2 * step.noise ** 2);
			}
			const worst = Math.max(...persons.map((own) => own.reduce((sum, i) => sum + rhos[i]!, 0)));
			for (const one of [
				ledger,
				BudgetLedger.fromEntries(entries),
				BudgetLedger.fromState(structuredClone(ledger.state)),
			]) {
				for (const [i, rho] of rhos.entries())
					expect(one.totals.spent("d", [i + 1]).epsilon).toBeCloseTo(epsilonOf(rho), 6);
				expect(one.totals.spent("d").epsilon).toBeCloseTo(epsilonOf(Math.max(...rhos)), 6);
				expect(one.totals.spent("top").epsilon).toBeCloseTo(epsilonOf(worst), 6);
			}
		}),
		{ numRuns: 60 },
	);
});

it.each(["adaptive", "planned"] as const)(
	"charges all deliveries or none, and all by default: %s",
	(composition) => {
		const { ledger, deliver, charge, change } = opened(1.2, "sequential", composition);
		charge(4.5);
		deliver("sequential");
		for (const named of [[1, 2], undefined])
			expect(() => charge(4.5, named)).toThrow(failing("budget.exceeded"));
		expect(ledger.totals.spent("d", [2]).epsilon).toBe(0);
		charge(4.5, [2]);
		expect(() => charge(4.5, [2])).toThrow(failing("budget.exceeded"));
		change({ type: "renew", account: "d" });
		charge(4.5, [1, 2]);
		change({ type: "freeze", account: "d", reason: "" });
		deliver("disjoint");
		expect(() => charge(4.5, [3])).toThrow(failing("budget.frozen"));
	},
);

it("refuses a charge to no delivery, an unopened one or the same one twice", () => {
	const { deliver, charge } = opened(1);
	deliver("disjoint");
	expect(() => charge(9, [3])).toThrow(failing("budget.not_found"));
	for (const named of [[], [0], [2, 2]]) expect(() => charge(9, named)).toThrow(failing("budget.bad_record"));
});

it("combines a delegation only with disjoint deliveries", () => {
	const delegation = { type: "delegate", account: "d", epsilon: 1, delta: 1e-7 } as const;
	const [before, after] = [opened(1), opened(1)];
	before.change(delegation);
	before.deliver("disjoint");
	expect(() => before.deliver("sequential")).toThrow(failing("budget.delegated"));
	after.deliver("sequential");
	expect(() => after.change(delegation)).toThrow(failing("budget.delegated"));
});

it("charges the most delivery accounts that it opens", () => {
	const { ledger, deliver, charge } = opened(1);
	for (let count = 1; count < MAX_DELIVERIES; count++) deliver("disjoint");
	expect(() => deliver("disjoint")).toThrow(failing("budget.bad_place"));
	charge(9);
	expect(ledger.totals.spent("d", [MAX_DELIVERIES])).toEqual(ledger.totals.spent("d", [1]));
});

it("keeps one sum and one list for the accounts that a job's rounds read together", () => {
	const { ledger, deliver, charge } = opened(24);
	for (let count = 1; count < 3700; count++) deliver("disjoint");
	const [one, other] = [charge(9), charge(9)].map((id) => ledger.charge(id).deliveries);
	expect(one).toHaveLength(3700);
	expect(other).toBe(one);

	const restored = BudgetLedger.fromState(structuredClone(ledger.state));
	expect(new Set(restored.account("d")!.period.window.branches()).size).toBeLessThanOrEqual(4);
});
