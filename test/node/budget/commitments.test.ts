/** The costs of accepted jobs, while the ledger changes around them. */
import { expect, it } from "vitest";
import { Commitments } from "#node/budget/commitments.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import type { ChangeRecord } from "#src/privacy/budget/changes.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";

const stamp = { at: "2026-01-02T03:04:05.000Z", by: "tester" };
const terms = { epsilonLimit: 1, deltaLimit: 1e-6, composition: "adaptive", children: "sequential" } as const;

/** A job that costs about 0.8 of a budget of 1. */
const planned = (jobId: string, dataset: string, deliveries: number[]) => ({
	jobId,
	dataset,
	analyst: "ann",
	costs: [{ partition: "train", event: gaussian(6.5), extraDelta: 0, deliveries }] as const,
});

it("drops a job whose dataset's name now has another budget", () => {
	const ledger = new BudgetLedger();
	const change = (record: ChangeRecord) => ledger.prepareChange(record, stamp);
	for (const account of ["visits", "labs", "wards"])
		change({ type: "open", account, kind: "dataset", ...terms });
	change({ type: "deliver", account: "visits", composes: "disjoint" });
	change({ type: "register", dataset: "copy", account: "visits", dealing: "first" });
	const commitments = new Commitments(ledger);
	commitments.add(planned("waiting", "copy", [1, 2]), () => true);
	expect(ledger.plans.affordsAfter(commitments.besides("next"), planned("next", "visits", [2]))).toBe(false);

	change({ type: "register", dataset: "copy", account: "labs", dealing: "second" });
	expect(commitments.besides("next")).toEqual([]);
});

it("names the accepted jobs that a lower limit cannot pay for", () => {
	const ledger = new BudgetLedger();
	const change = (record: ChangeRecord) => ledger.prepareChange(record, stamp);
	for (const account of ["visits", "labs"]) change({ type: "open", account, kind: "dataset", ...terms });
	const commitments = new Commitments(ledger);
	commitments.add(planned("accepted", "visits", [1]), () => true);
	expect(commitments.unaffordable("visits")).toEqual([]);

	change({ type: "limits", account: "visits", epsilonLimit: 0.5, deltaLimit: 1e-6 });
	expect(commitments.unaffordable("visits")).toEqual(["accepted"]);
	expect(commitments.unaffordable("labs")).toEqual([]);
});
