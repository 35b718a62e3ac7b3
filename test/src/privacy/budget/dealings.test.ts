/** Records that change sides between the training and the held-out part, and data sets of the same records. */
import { beforeEach, describe, expect, it } from "vitest";
import { gaussian, type PrivacyEvent } from "#src/privacy/accounting/events.ts";
import { RdpFilter } from "#src/privacy/accounting/filter.ts";
import { rdpOf } from "#src/privacy/accounting/rdp.ts";
import { nameCopy, nameMove } from "#src/privacy/budget/attribution.ts";
import type { ChangeRecord } from "#src/privacy/budget/changes.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { LedgerEntry, Partition } from "#src/privacy/budget/records.ts";

const stamp = { at: "2026-01-02T03:04:05.000Z", by: "tester" };
const limits = { epsilonLimit: 9, deltaLimit: 1e-5 };
const opened = { composition: "adaptive", children: "sequential", ...limits } as const;
const trained = gaussian(1.2);
const evaluated = gaussian(1.4);

let entries: LedgerEntry[];
let ledger: BudgetLedger;
beforeEach(() => {
	ledger = new BudgetLedger();
	entries = [];
	change({ type: "open", account: "organization", kind: "organization", provisional: true, ...opened });
	change({ type: "open", account: "patients", kind: "dataset", parent: "organization", ...opened });
});

function change(record: ChangeRecord): void {
	entries.push(ledger.prepareChange(record, stamp));
}

function register(
	dataset: string,
	dealing: string,
	more: { account?: string; earlier?: "same" | "several" } = {},
) {
	change({ type: "register", dataset, account: "patients", dealing, ...more });
}

function charge(partition: Partition, event: PrivacyEvent, dataset = "patients"): void {
	const chargeId = `charge ${entries.length}`;
	const one = { dataset, partition, event, jobId: "job", round: 0, attempt: 0, extraDelta: 0, chargeId };
	entries.push(...ledger.prepareCharges([one], stamp));
}

/** What the data set's filter states for events on the same record. */
function stated(...events: PrivacyEvent[]): number {
	const filter = new RdpFilter({ epsilonLimit: 9, deltaLimit: 1e-5, weights: "broad" });
	return filter.epsilonOf(rdpOf({ kind: "composed", events }));
}

const spent = () => ledger.totals.spent("patients").epsilon;

describe("the two parts of a data set", () => {
	it("count in parallel as long as every record stays in its part", () => {
		register("patients", "first");
		charge("train", trained);
		charge("heldOut", evaluated);
		expect(spent()).toBeCloseTo(stated(trained), 9);
	});

	it("add up when records are dealt anew: one held out before may be trained on now", () => {
		register("patients", "first");
		charge("heldOut", evaluated);
		register("patients", "second");
		charge("train", trained);
		expect(spent()).toBeCloseTo(stated(evaluated, trained), 9);
		expect(ledger.jobs.spent("patients", "job", 1e-5).train.epsilon).toBeGreaterThan(stated(trained));
		// And refuses what a record could not bear any more.
		expect(
			ledger.plans.affords("patients", [{ partition: "heldOut", event: gaussian(0.6), extraDelta: 0 }]),
		).toBe(false);
	});

	it("add up to what each record may have had, not to both parts of one dealing", () => {
		register("patients", "first");
		charge("train", trained);
		charge("heldOut", evaluated);
		register("patients", "second");
		charge("heldOut", evaluated);
		expect(spent()).toBeCloseTo(stated(trained, evaluated), 9);
	});

	it.each([
		["of one dealing that is still the same", "same", () => stated(trained)],
		["of one that is over", undefined, () => stated(trained, evaluated)],
		[
			"of several, which nobody can tell apart any more",
			"several",
			() => stated(trained, evaluated, evaluated),
		],
	] as const)("take charges from before dealings were told apart as those %s", (_, earlier, expected) => {
		charge("train", trained);
		charge("heldOut", evaluated);
		register("patients", "now", earlier === undefined ? {} : { earlier });
		charge("heldOut", evaluated);
		const most = earlier === "same" ? Math.max(expected(), stated(evaluated, evaluated)) : expected();
		expect(spent()).toBeCloseTo(most, 9);
	});

	it("state the same after a replay, from a summary, and when a charge is taken back", () => {
		register("patients", "first");
		charge("heldOut", evaluated);
		register("patients", "second");
		charge("train", trained);
		const replayed = BudgetLedger.fromEntries(entries);
		const summarised = BudgetLedger.fromState(structuredClone(ledger.state));
		for (const other of [replayed, summarised])
			expect(other.totals.spent("patients")).toEqual(ledger.totals.spent("patients"));
		ledger.apply(
			ledger.refund(entries.at(-1)!.record.type === "charge" ? `charge ${entries.length - 1}` : "", 0, stamp),
		);
		expect(spent()).toBeCloseTo(stated(evaluated), 9);
	});
});

describe("two names for the same records", () => {
	beforeEach(() => {
		register("patients", "first");
		register("again", "first");
	});

	it("have one budget, whichever is asked", () => {
		charge("train", trained);
		charge("train", trained, "again");
		expect(spent()).toBeCloseTo(stated(trained, trained), 9);
		expect(ledger.totals.spent("again")).toEqual(ledger.totals.spent("patients"));
		expect(ledger.history("again")).toHaveLength(2);
		expect(ledger.datasetsOf("patients")).toEqual(["patients", "again"]);
		expect(ledger.plans.affords("again", [{ partition: "train", event: gaussian(0.5), extraDelta: 0 }])).toBe(
			false,
		);
	});

	it("cannot have another account of the second name", () => {
		const open = { type: "open", account: "again", kind: "dataset", ...opened } as const;
		expect(() => ledger.prepareChange(open, stamp)).toThrow(
			expect.objectContaining({ code: "budget.account_exists" }),
		);
		const elsewhere = { type: "register", dataset: "other", account: "organization", dealing: "x" } as const;
		expect(() => ledger.prepareChange(elsewhere, stamp)).toThrow(
			expect.objectContaining({ code: "budget.bad_place" }),
		);
	});
});

it("a charged data set leaves the account that the node opened for it, and no other one", () => {
	charge("train", trained);
	change({ type: "open", account: "clinic", kind: "organization", ...opened });
	change({ type: "open", account: "ward", kind: "unit", parent: "clinic", ...opened });
	expect(ledger.totals.spent("organization").epsilon).toBeGreaterThan(0);
	change({ type: "place", account: "patients", parent: "ward" });
	expect(ledger.totals.spent("organization").epsilon).toBe(0);
	expect(ledger.totals.spent("clinic").epsilon).toBeCloseTo(stated(trained), 9);
	expect(() => ledger.prepareChange({ type: "place", account: "patients", parent: "clinic" }, stamp)).toThrow(
		expect.objectContaining({ code: "budget.in_use" }),
	);
});

describe("a charge that has moved with its records", () => {
	const spentIn = (account: string, from = ledger) => from.totals.spent(account).epsilon;
	function copyTo(dataset: string, event = trained) {
		const [{ chargeId }] = ledger.history("patients") as [ChargeView];
		const one = { dataset, event, jobId: "job", round: 0, attempt: 0, extraDelta: 0 };
		return { ...one, partition: "train", chargeId: nameCopy(chargeId, nameMove(dataset)) } as const;
	}
	function moveTo(account: string, parent = "organization"): void {
		change({ type: "open", account, kind: "dataset", parent, ...opened });
		entries.push(ledger.preparePastCharge(copyTo(account), stamp, "moved"));
	}

	it("counts once in a common parent, through several moves and a restart", () => {
		charge("train", trained);
		for (const account of ["second", "third"]) moveTo(account);
		for (const from of [
			ledger,
			BudgetLedger.fromEntries(entries),
			BudgetLedger.fromState(structuredClone(ledger.state)),
		])
			for (const account of ["organization", "patients", "second", "third"])
				expect(spentIn(account, from)).toBeCloseTo(stated(trained), 9);

		charge("heldOut", evaluated, "third");
		expect(spentIn("organization")).toBeCloseTo(stated(trained, evaluated), 9);
	});

	it.each([0, 1, 2])("counts once in a parent that is renewed after %d of two moves", (moves) => {
		charge("train", trained);
		const accounts = ["second", "third"];
		for (const account of accounts.slice(0, moves)) moveTo(account);
		change({ type: "renew", account: "organization" });
		for (const account of accounts.slice(moves)) moveTo(account);
		charge("train", evaluated);

		const restored = [
			BudgetLedger.fromEntries(entries),
			BudgetLedger.fromState(structuredClone(ledger.state)),
		];
		const inPeriod = moves === 2 ? stated(evaluated) : stated(trained, evaluated);
		for (const from of [ledger, ...restored]) {
			expect(spentIn("organization", from)).toBeCloseTo(inPeriod, 9);
			expect(from.totals.lifetimeEpsilon("organization")).toBeCloseTo(stated(trained, evaluated), 9);
		}
	});

	it("is not refused by a parent that has room for it only once, and a check leaves it counted", () => {
		const costly = gaussian(0.7);
		charge("train", costly);
		change({ type: "open", account: "second", kind: "dataset", parent: "organization", ...opened });
		expect(stated(costly, costly)).toBeGreaterThan(limits.epsilonLimit);
		ledger.checkCharges([copyTo("second", costly)], stamp);
		expect([spentIn("organization"), spentIn("second")]).toEqual([expect.closeTo(stated(costly), 9), 0]);
	});

	it("counts again where it was made if its copy leaves the parent", () => {
		charge("train", trained);
		moveTo("second");
		change({ type: "open", account: "other", kind: "organization", ...opened });
		change({ type: "place", account: "second", parent: "other" });
		for (const account of ["organization", "other"]) expect(spentIn(account)).toBeCloseTo(stated(trained), 9);
	});

	it("stays counted if a disjoint group may hide its copy", () => {
		charge("train", trained);
		change({
			type: "open",
			account: "wards",
			kind: "unit",
			parent: "organization",
			...opened,
			children: "disjoint",
		});
		moveTo("second", "wards");
		expect(spentIn("organization")).toBeCloseTo(stated(trained, trained), 9);
	});
});
