import { expect, it } from "vitest";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { findRefusal } from "../../catalog/remedyCases.ts";

const STAMP = { at: "2026-01-01T00:00:00.000Z", by: "officer" };
const LIMITS = {
	epsilonLimit: 8,
	deltaLimit: 1e-5,
	composition: "adaptive",
	children: "sequential",
} as const;
const CHARGE = {
	dataset: "hearts",
	partition: "train",
	jobId: "job",
	round: 0,
	chargeId: "first",
	attempt: 0,
	event: gaussian(5),
	extraDelta: 0,
} as const;

it("a charge succeeds once the account that the message names is unfrozen", { tags: "slow" }, async () => {
	const ledger = new BudgetLedger();
	ledger.prepareChange({ type: "open", account: "clinic", kind: "organization", ...LIMITS }, STAMP);
	ledger.prepareChange(
		{ type: "open", account: "hearts", kind: "dataset", parent: "clinic", ...LIMITS },
		STAMP,
	);
	ledger.prepareChange({ type: "freeze", account: "clinic", reason: "inquiry" }, STAMP);

	const message = await findRefusal(() => ledger.prepareCharges([CHARGE], STAMP));
	const [, account = ""] = /`althing budget unfreeze (\S+)`/.exec(message) ?? [];
	ledger.prepareChange({ type: "unfreeze", account }, STAMP);
	ledger.prepareCharges([CHARGE], STAMP);
	expect(ledger.totals.spent("hearts").epsilon).toBeGreaterThan(0);
});
