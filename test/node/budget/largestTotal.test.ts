/** No account has a total above 24, because the slack that is charged to delta covers no more. */
import { expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { defaultBudgetChecks } from "#node/monitoring/policyCheck.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import type { ChangeRecord } from "#src/privacy/budget/changes.ts";

const ABOVE = 24.000001;
const TOO_LARGE = { code: "budget.too_large", facts: { limit: 24 } };

function account(name: string, kind: "unit" | "dataset" | "job", epsilonLimit: number, parent?: string) {
	const rules = { composition: "adaptive", children: "sequential" } as const;
	const place = parent === undefined ? {} : { parent };
	return { type: "open", account: name, kind, epsilonLimit, deltaLimit: 1e-5, ...rules, ...place } as const;
}

/** A noise multiplier of 1 costs about epsilon 5. */
function release(chargeId: string, noiseMultiplier = 1, extraDelta = 0) {
	const event = gaussian(noiseMultiplier);
	const job = { jobId: chargeId, round: 0, attempt: 0 };
	return { dataset: "patients", partition: "train", chargeId, event, extraDelta, ...job } as const;
}

/** @param stored records that an earlier release has written */
function openBudgets(epsilon: number, ...stored: object[]) {
	const records = stored.map((record) =>
		encodeCanonical({ at: "2026-01-02T03:04:05.000Z", record } as never),
	);
	const journal = { append: async (_: string, body: Uint8Array) => void records.push(body) } as never;
	const reopen = () => new Budgets({ journal, records: [...records], defaults: { epsilon, delta: 1e-5 } });
	return { budgets: reopen(), reopen };
}

function listTotals({ ledger }: Budgets) {
	return Object.fromEntries(ledger.accounts().map(({ id, limits }) => [id, limits.epsilon]));
}

it.each<[string, (epsilon: number) => ChangeRecord]>([
	["a new group", (epsilon) => account("new", "unit", epsilon)],
	["a job's account", (epsilon) => account("new", "job", epsilon, "a")],
	["a planned account", (epsilon) => ({ ...account("new", "dataset", epsilon), composition: "planned" })],
	["new limits", (epsilonLimit) => ({ type: "limits", account: "a", epsilonLimit, deltaLimit: 1e-5 })],
	["a delegation", (epsilon) => ({ type: "delegate", account: "a", epsilon, delta: 1e-6 })],
	["a transfer", (epsilon) => ({ type: "transfer", from: "b", to: "a", epsilon: epsilon - 20, delta: 0 })],
])("allows %s of 24, and no more", async (_, change) => {
	const datasets = ["a", "b"].map((name) => account(name, "dataset", 20, "ward"));
	const { budgets } = openBudgets(10, account("ward", "unit", 24), ...datasets);
	await expect(budgets.change(change(ABOVE), "ann")).rejects.toMatchObject(TOO_LARGE);
	expect(listTotals(budgets)).toEqual({ ward: 24, a: 20, b: 20 });
	await budgets.change(change(24), "ann");
});

it.each([
	[7, 7, 21],
	[10, 10, 24],
	[100, 24, 24],
])("gives a configured %i to a dataset as %i, under an organization of %i", async (configured, own, all) => {
	const { budgets } = openBudgets(configured);
	await budgets.openAccount("patients");
	expect(listTotals(budgets)).toEqual({ patients: own, organization: all });
	expect(defaultBudgetChecks({ epsilon: configured, delta: 1e-5 })).toHaveLength(Number(configured > own));
});

it("lowers a stored total once, keeps its spending, and charges it up to 24", async () => {
	const { budgets, reopen } = openBudgets(
		10,
		{ ...account("ward", "unit", 300), provisional: true },
		account("patients", "dataset", 100, "ward"),
		{ type: "charge", ...release("earlier") },
	);
	const before = budgets.ledger.totals.spent("patients");
	expect(await budgets.lowerLargeTotals()).toEqual(["patients", "ward"]);

	const later = reopen();
	expect(await later.lowerLargeTotals()).toEqual([]);
	expect(listTotals(later)).toEqual({ patients: 24, ward: 24 });
	expect(later.ledger.account("ward")?.provisional).toBe(true);
	expect(later.ledger.totals.spent("patients")).toEqual(before);

	const exhaust = async () => {
		for (let i = 0; i < 100; i++) await later.charge([release(`${i}`)]);
	};
	await expect(exhaust()).rejects.toThrow(/limit 24 .* No budget can be larger\./);
	expect(later.ledger.totals.spent("patients").epsilon).toSatisfy(
		(spent: number) => spent > 22 && spent <= 24,
	);
});

it("opens a stored account that has spent more than 24, and charges it no further until it is renewed", async () => {
	const charge = { type: "charge", ...release("earlier", 0.2) };
	const { budgets, reopen } = openBudgets(10, account("patients", "dataset", 100), charge);
	await budgets.lowerLargeTotals();
	expect(budgets.ledger.totals.spent("patients").epsilon).toBeGreaterThan(24);
	for (const { ledger } of [budgets, reopen()]) expect(ledger.totals.overdrawn()).toEqual([]);
	await expect(budgets.charge([release("next", 100)])).rejects.toMatchObject({ code: "budget.exceeded" });

	await budgets.change({ type: "renew", account: "patients" }, "ann");
	await budgets.charge([release("next", 100)]);
});

const earlier = { type: "charge", ...release("earlier", 0.2) };
const lowered = { type: "limits", account: "patients", epsilonLimit: 24, deltaLimit: 1e-5 };

it.each([
	["had exceeded its former limit", 25, [earlier, lowered]],
	["was charged again", 100, [earlier, lowered, { type: "charge", ...release("later") }]],
])("calls a lowered account overdrawn if it %s", (_, limit, records) => {
	const { budgets } = openBudgets(10, account("patients", "dataset", limit), ...records);
	expect(budgets.ledger.totals.overdrawn()).toEqual(["patients"]);
});

it("lets an officer lower the delegations that a lowered parent can no longer reserve", async () => {
	const names = ["patients", "visitors"];
	const delegate = (name: string, epsilon: number) =>
		({ type: "delegate", account: name, epsilon, delta: 4e-6 }) as const;
	const children = names.flatMap((name) => [account(name, "dataset", 40, "ward"), delegate(name, 40)]);
	const { budgets } = openBudgets(10, account("ward", "unit", 100), ...children);
	await budgets.lowerLargeTotals();
	await expect(budgets.charge([release("first")])).rejects.toMatchObject({ code: "budget.exceeded" });

	for (const name of names) await budgets.change(delegate(name, 12), "ann");
	await budgets.charge([release("first")]);
	await expect(budgets.change(delegate("patients", 13), "ann")).rejects.toThrow("cannot reserve");
});

it.each([
	[1e-20, true],
	[1e-9, false],
])("states a total above 24 over all periods only if a slack of %d still fits", async (slack, fits) => {
	const { budgets } = openBudgets(24, account("patients", "dataset", 24));
	for (const year of ["first", "second"]) {
		expect(budgets.ledger.totals.lifetimeEpsilon("patients")).toBeLessThan(24);
		await budgets.charge([release(year, 0.3, slack)]);
		await budgets.change({ type: "renew", account: "patients" }, "ann");
	}
	const total = budgets.ledger.totals.lifetimeEpsilon("patients");
	expect([total > 24, Number.isFinite(total)]).toEqual([true, fits]);
});
