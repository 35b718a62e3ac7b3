import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { NamedBudgets } from "#node/federation/namedBudgets.ts";
import { openStore } from "#node/store/index.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";

const caller = { tokenId: "1", tokenName: "officer", role: "privacy_officer" } as const;
const context: CallContext = { caller, signal: new AbortController().signal };
const organizations = new Map([
	["12D3KooWNorth", "North Clinic"],
	["12D3KooWOld", "Twin"],
	["12D3KooWNew", "Twin"],
]);

let office: NamedBudgets;
let budgets: Budgets;
beforeEach(async () => {
	const directory = await mkdtemp(join(tmpdir(), "althing-named-"));
	const store = await openStore({ directory, key: new Uint8Array(32) });
	onTestFinished(async () => {
		await store.close();
		await rm(directory, { recursive: true, force: true });
	});
	budgets = new Budgets({ journal: store.journal, records: [], defaults: { epsilon: 10, delta: 1e-5 } });
	await budgets.openAccount("patients");
	const names = { organizations: () => organizations, tokens: () => ["carol"] };
	office = new NamedBudgets(
		{
			budgets,
			store,
			key: { peer: "12D3KooWSelf", sign: () => new Uint8Array() },
			jobs: { datasetsWithExactResults: () => ["patients"] },
		},
		names,
	);
});

const limit = (analyst: string, epsilon?: number) =>
	office.limit({ account: "patients", analyst, ...(epsilon === undefined ? {} : { epsilon }) }, context);

it("limits whom people name: a member, or who has a token", async () => {
	const { analysts } = await limit("North Clinic", 1);
	expect(analysts).toMatchObject([{ analyst: "12D3KooWNorth", epsilon: 1 }]);
	expect((await limit("carol", 2)).analysts).toHaveLength(2);
	expect((await limit("12D3KooWNorth")).analysts).toMatchObject([{ analyst: "carol" }]);
});

it("refuses a name that nobody has, or several", async () => {
	await expect(limit("Nort Clinic", 1)).rejects.toMatchObject({ code: "budget.analyst_not_found" });
	await expect(limit("Twin", 1)).rejects.toThrow(/is ambiguous/);
	expect((await office.tree())[0]?.analysts ?? []).toEqual([]);
});

it("counts exact results in the account that any change returns", async () => {
	const account = "patients";
	const opened = {
		kind: "dataset",
		parent: "organization",
		composition: "adaptive",
		children: "sequential",
	} as const;
	const views = [
		await office.open({ ...opened, account: "other", epsilon: 1, delta: 1e-6 }, context),
		...(await office.transfer({ from: account, to: "other", epsilon: 1, delta: 0 }, context)),
		await office.freeze({ account, reason: "" }, context),
		await office.unfreeze({ account: "organization" }, context),
		await office.set({ dataset: account, epsilon: 5 }, context),
		await limit("carol", 1),
		...(await office.show({ dataset: account })),
	];
	expect(views.map(({ exactResults }) => exactResults)).toEqual([0, 1, 0, 1, 1, 1, 1, 1]);
});

it("reports who spent the budget for what", async () => {
	const cost = { partition: "train", event: gaussian(4), extraDelta: 0 } as const;
	await budgets.chargeForGood("patients", "query-0a1b", "carol", [cost]);
	await budgets.chargeForGood("patients", "0c2d", "12D3KooWNorth", [cost]);
	await budgets.recordSubmitter("4e5f", "carol");
	await budgets.chargeForGood("patients", "4e5f", "12D3KooWSelf", [cost]);
	await budgets.recordSubmitter("6a7b", "data-directory");
	await budgets.chargeForGood("patients", "6a7b", "12D3KooWNorth", [cost]);
	const { rows } = await office.report({});
	expect(rows.map(({ spender, purpose }) => [spender, purpose])).toEqual([
		["carol", "query"],
		["North Clinic", undefined],
		["carol", undefined],
		["North Clinic", undefined],
	]);
});

it("refuses a query that would leave too little for an accepted job", async () => {
	const costs = [{ partition: "train", event: gaussian(5), extraDelta: 0 }] as const;
	const ask = (id: string) => budgets.chargeForGood("patients", id, "carol", costs);
	await limit("carol", 1);
	let mayRun = true;
	budgets.commitments.add(
		{ jobId: "job", dataset: "patients", analyst: "12D3KooWSelf", token: "carol", costs },
		() => mayRun,
	);
	await expect(ask("query-1")).rejects.toThrow("unfinished jobs need what is left");

	mayRun = false;
	await ask("query-2");
	await expect(ask("query-3")).rejects.toThrow(/does not allow this release: .* can raise the limit/);
});
