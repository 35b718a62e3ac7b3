import { beforeEach, expect, it } from "vitest";
import { gaussian } from "#src/privacy/accounting/events.ts";
import type { ChangeRecord } from "#src/privacy/budget/changes.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { LedgerEntry } from "#src/privacy/budget/records.ts";

const stamp = { at: "2026-01-02T03:04:05.000Z", by: "tester" };
const cost = { dataset: "patients", partition: "train", event: gaussian(5), extraDelta: 0 } as const;
const refused = expect.objectContaining({ code: "budget.exceeded" });
let ledger: BudgetLedger;
let entries: LedgerEntry[];

beforeEach(() => {
	ledger = new BudgetLedger();
	entries = [];
	const rules = { kind: "dataset", composition: "adaptive", children: "sequential" } as const;
	change({ type: "open", account: "patients", epsilonLimit: 10, deltaLimit: 1e-5, ...rules });
	limit("first", 1);
	spend("first");
});

function change(record: ChangeRecord): void {
	entries.push(ledger.prepareChange(record, stamp));
}

function limit(analyst: string, epsilonLimit?: number): void {
	change({ type: "analyst", account: "patients", analyst, epsilonLimit });
}

/** One such charge fits a limit of 1, and two do not. */
function spend(analyst: string, at = ledger): void {
	const jobId = `job-${entries.length}`;
	entries.push(
		...at.prepareCharges([{ ...cost, jobId, chargeId: jobId, round: 0, attempt: 0, analyst }], stamp),
	);
}

// Spec: CHG-12
it("holds each successor to the limit and spending of the first identity, also after a restart", () => {
	change({ type: "succeed", former: "first", successor: "second" });
	expect(() => spend("second")).toThrow(refused);

	change({ type: "succeed", former: "second", successor: "third" });
	const copies = [BudgetLedger.fromEntries(entries), BudgetLedger.fromState(structuredClone(ledger.state))];
	for (const one of [ledger, ...copies])
		for (const analyst of ["first", "second", "third"]) expect(() => spend(analyst, one)).toThrow(refused);
	spend("another member");
});

it("counts a former identity's spending against a limit that is set later", () => {
	limit("first");
	change({ type: "succeed", former: "first", successor: "second" });
	limit("second", 1);
	expect(() => spend("second")).toThrow(refused);

	limit("first");
	spend("second");
});

it("keeps the lower of two limits", () => {
	limit("second", 5);
	change({ type: "succeed", former: "first", successor: "second" });
	expect([...ledger.account("patients")!.analysts]).toMatchObject([["second", { epsilonLimit: 1 }]]);
});
