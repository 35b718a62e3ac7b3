/** A member that has proof of its own rollback. */
import { expect, it, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { faults } from "./faultyTechnique.ts";
import { startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));

// Spec: DUR-6
it("charges nothing, even to a new or unfrozen budget", async () => {
	let isRolledBack = false;
	const journal = { append: async () => undefined as never };
	const defaults = { epsilon: 10, delta: 1e-6 };
	const budgets = new Budgets({ journal, records: [], defaults, isRolledBack: () => isRolledBack });
	const charge = (dataset: string, id: string) =>
		budgets.chargeForGood(dataset, id, "ann", [{ partition: "train", event: gaussian(9), extraDelta: 0 }]);
	await budgets.openAccount("patients");
	await charge("patients", "before");

	isRolledBack = true;
	await budgets.freezeIfRolledBack();
	expect(budgets.ledger.account("organization")?.frozen).toContain("rolled back");

	await budgets.change({ type: "unfreeze", account: "organization" }, "officer");
	await budgets.openAccount("visits");
	for (const dataset of ["patients", "visits"])
		await expect(charge(dataset, dataset)).rejects.toMatchObject({ code: "budget.rolled_back" });
});

it("fails its jobs and refuses new ones", async () => {
	const [submitter, site] = await startMembers();
	faults.set("contribute", { error: new AlthingError("budget.exceeded", "spent"), peer: site.peer });
	const job = await submitter.submit();
	await site.until(job, "waiting");

	const rollback = new AlthingError("budget.rolled_back", "rolled back");
	vi.spyOn(site.options.budgets, "rollback", "get").mockReturnValue(rollback);
	site.jobs.watch.applyRules();

	expect((await site.until(job, "failed")).reason).toContain("rolled back");
	expect((await site.until(await submitter.submit("next"), "rejected")).reason).toContain("rolled back");
}, 60_000);
