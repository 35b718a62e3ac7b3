import { mkdtemp, rm, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { createSummaryThread } from "#node/budget/summaries.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { gaussian, poissonSampled } from "#src/privacy/accounting/events.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";

const key = new Uint8Array(32).fill(3);
const defaults = { epsilon: 24, delta: 1e-5 };
let directory: string;
beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-summaries-"));
});
afterEach(() => rm(directory, { recursive: true, force: true }));

async function budgetsOf({ journal }: Store): Promise<Budgets> {
	const { condensed, records } = await journal.state();
	return new Budgets({
		journal,
		defaults,
		condensed: condensed.get(BUDGET_KIND),
		records: records.get(BUDGET_KIND) ?? [],
	});
}

const ask = (budgets: Budgets, id: string) =>
	budgets.chargeForGood("patients", id, "ann", [{ partition: "train", event: gaussian(90), extraDelta: 0 }]);

/** All that depends on the order in which losses were added. */
const told = ({ ledger, changesOf }: Budgets, budgets: Budgets) => [
	ledger.state,
	changesOf.call(budgets, "patients"),
];

it("a node starts from the summary that it has written, to the last bit as from its journal", {
	tags: "slow",
}, async () => {
	const written = Promise.withResolvers<void>();
	const { summarise, stop } = createSummaryThread({ onFailed: written.reject, runningJobs: () => 0 });
	onTestFinished(stop);
	let store = await openStore({
		directory,
		key,
		summarise: async (journal, to) => {
			await summarise(journal, to);
			written.resolve();
		},
	});
	let budgets = await budgetsOf(store);
	await budgets.openAccount("patients");
	for (let i = 0; i < 25; i++)
		await Promise.all(Array.from({ length: 100 }, (_, j) => ask(budgets, `${i}-${j}`)));
	await written.promise;
	await ask(budgets, "last");
	await store.close();

	store = await openStore({ directory, key });
	expect((await store.journal.state()).records.get(BUDGET_KIND)?.length).toBeLessThan(2000);
	budgets = await budgetsOf(store);
	expect(budgets.ledger.history()).toHaveLength(2501);
	const fromSummary = structuredClone(told(budgets, budgets));
	await store.close();

	await truncate(join(directory, "journal.summary"), 100);
	store = await openStore({ directory, key });
	expect(store.recovery.damagedSummary).toBe(true);
	budgets = await budgetsOf(store);
	expect(structuredClone(told(budgets, budgets))).toEqual(fromSummary);
	await store.close();
});

/** Six digits are the same on every machine; a mended accountant or another shape changes them. */
const plain = (_: string, value: unknown): unknown => {
	if (value instanceof Map || value instanceof Float64Array) return [...value];
	return typeof value === "number" ? Number(value.toPrecision(6)) : value;
};

it("states are what summaries of the present format have", () => {
	const at = "2026-01-02T03:04:05.000Z";
	const record = {
		type: "charge",
		dataset: "patients",
		partition: "train",
		jobId: "job",
		round: 0,
		attempt: 0,
	};
	const charge = { ...record, chargeId: "a", event: poissonSampled(0.1, gaussian(2)), extraDelta: 1e-12 };
	const ledger = BudgetLedger.fromEntries([
		{ at, record: { type: "account", dataset: "patients", epsilonLimit: 8, deltaLimit: 1e-5 } },
		{ at, record: charge, epsilonAfter: 0.5 },
		{ at, record: { type: "analyst", account: "patients", analyst: "ann", epsilonLimit: 1 } },
		{ at, record: { type: "finalise", chargeId: "a" } },
	]);
	const text = JSON.stringify(ledger.state, plain);
	expect(
		toHex(sha256(new TextEncoder().encode(text))),
		"Raise STATES in node/store/journalSummary.ts, then put the new hash here: summaries of older code must not be read as if they were today's.",
	).toBe("30b59fd79a521b6e99d3988eaa8ce4defa7f5360e5eeefffb2cb5ab01dfdc60d");
});
