/** A node's budgets for persons: on disk, in the audit log, in views and in signed statements. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { budget } from "#node/api/data/budget.ts";
import { budgetView } from "#node/budget/accountView.ts";
import { Budgets, type BudgetsOptions } from "#node/budget/budgets.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { statedBudget } from "#node/budget/statedBudget.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { MIGRATIONS } from "#node/store/migration.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { isSignedBudget } from "#src/privacy/budget/proof/statement.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { unitNotes } from "#src/privacy/budget/unitText.ts";

const key = new Uint8Array(32).fill(3);
const FORMAT_5 = MIGRATIONS.slice(0, 4);
const PERSON = { person: { sitesPerPerson: 1 } };
const event = gaussian(4);
const costs = PARTITIONS.map((partition) => ({ partition, event, extraDelta: 0 }));

let directory: string;
let store: Store;
beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-persons-"));
	store = await openStore({ directory, key, migrations: FORMAT_5 });
});
afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true, force: true });
});

async function opened(more: Partial<BudgetsOptions> = {}): Promise<Budgets> {
	const { journal, audit } = store;
	const records = (await journal.state()).records.get(BUDGET_KIND) ?? [];
	return new Budgets({ journal, audit, records, defaults: { epsilon: 8, delta: 1e-5 }, ...more });
}

it("a store of format 5 keeps its charges, and then turns an earlier release away", async () => {
	const before = await opened();
	await before.openAccount("visits", { dealing: "rows" });
	await before.chargeForGood("visits", "query-1", "ann", costs);
	await store.close();
	store = await openStore({ directory, key });
	expect(store.recovery.migratedFrom).toBe(5);
	expect((await opened()).ledger.history()).toEqual(before.ledger.history());
	await store.close();
	await expect(openStore({ directory, key, migrations: FORMAT_5 })).rejects.toMatchObject({
		code: "store.newer_version",
		facts: { found: 1 + MIGRATIONS.length, supported: 5 },
	});
	store = await openStore({ directory, key });
});

it("a dataset with a person restricts the account that it joins, across restarts", async () => {
	const before = await opened();
	await before.openAccount("visits", { dealing: "rows" });
	await before.chargeForGood("visits", "query-1", "ann", costs);
	await before.openAccount("patients", { dealing: "persons", sameAs: "visits", unit: "person" });
	const budgets = await opened();
	await budgets.openAccount("visits", { dealing: "other rows" });
	await expect(budgets.chargeForGood("visits", "query-2", "ann", costs)).rejects.toMatchObject({
		code: "budget.unit",
	});
	await budgets.chargeForGood("patients", "query-3", "ann", costs, PERSON);

	const view = budget.parse(budgetView(budgets.ledger, "visits"));
	expect(view.charges.map(({ unit }) => unit)).toEqual(["record", "record", "person", "person"]);
	expect(unitNotes(view, (epsilon) => epsilon.toFixed(0))).toEqual([
		expect.stringContaining("refuses charges per record"),
		expect.stringContaining("not a guarantee per person"),
		expect.stringContaining("epsilon 1 per record; epsilon 1 per person"),
	]);
	const logged = await store.audit.latest(4, { types: ["budget.charged"] });
	expect(new Set(logged.map(({ job, facts }) => `${job} ${facts.unit} ${facts.accountUnit}`))).toEqual(
		new Set(["query-1 undefined undefined", "query-3 person mixed"]),
	);
});

it("a policy that requires the person applies to local releases", async () => {
	const budgets = await opened({ policy: { privacyUnit: "person", minimumSitesPerPerson: 2 } });
	await budgets.openAccount("visits");
	await expect(budgets.chargeForGood("visits", "query-1", "ann", costs)).rejects.toMatchObject({
		code: "policy.unit",
		message: expect.stringContaining("policy.privacyUnit"),
	});
	await budgets.chargeForGood("visits", "query-2", "ann", costs, PERSON);
	expect(budgets.ledger.history().map(({ jobId }) => jobId)).toEqual(["query-2", "query-2"]);
});

it("a budget statement signs its unit", { tags: "slow" }, async () => {
	const budgets = await opened();
	await budgets.openAccount("visits", { dealing: "persons", unit: "person" });
	await budgets.chargeForGood("visits", "query-1", "ann", costs, PERSON);
	const asked = { account: "visits", show: [] };
	const { statement, signature } = await statedBudget(
		budgets.ledger,
		signingKeyFromSeed(key),
		asked,
		new Date(),
	);
	expect(statement).toMatchObject({ unit: "person", sitesPerPerson: 1 });
	expect(isSignedBudget(statement, signature)).toBe(true);
	expect(isSignedBudget({ ...statement, sitesPerPerson: 2 }, signature)).toBe(false);
});
