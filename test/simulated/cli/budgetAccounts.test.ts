/** `althing budget` on a real ledger: freezes, kept limits, and totals that differ between accounts. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { LocalBudgetService } from "#node/budget/budgetService.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { freezeRestored } from "#node/budget/restoreFreeze.ts";
import { exitCodes } from "#node/cli/common/exitCodes.ts";
import { openStore } from "#node/store/index.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { letTimePass } from "#test/eventually.ts";
import { runCli } from "#test/node/cli/cli.ts";
import type { Harness } from "#test/node/rpc/harness.ts";
import { runOnServer, startSimulatedHarness } from "./harness.ts";

const TAKEN_AT = "2026-03-01T00:00:00.000Z";
const METHODS = ["show", "tree", "set", "open", "place", "delegate", "freeze", "unfreeze", "renew"] as const;

let harness: Harness;
let budgets: Budgets;
beforeAll(async () => {
	harness = await startSimulatedHarness();
});
afterAll(() => harness.stop());

beforeEach(async () => {
	const directory = await mkdtemp(join(tmpdir(), "althing-accounts-"));
	const store = await runOnServer(() => openStore({ directory, key: new Uint8Array(32) }));
	onTestFinished(async () => {
		await runOnServer(() => store.close());
		await rm(directory, { recursive: true, force: true });
	});
	budgets = new Budgets({ journal: store.journal, records: [], defaults: { epsilon: 10, delta: 1e-5 } });
	await runOnServer(() => budgets.openAccount("credit"));

	const real = new LocalBudgetService({ budgets, store, key: { peer: "us", sign: () => new Uint8Array() } });
	for (const method of METHODS)
		vi.spyOn(harness.fakes.services.budgets, method).mockImplementation(real[method].bind(real) as never);
});

const here = (line: string) => runCli(["budget", ...line.split(" "), "--data-dir", harness.directory]);
const shown = async (line: string) => (await here(line)).stdout;
const spend = () =>
	budgets.chargeForGood("credit", "query-1", "ann", [
		{ partition: "train", event: gaussian(1.3), extraDelta: 0 },
	]);

it("an account under a frozen one shows which, until that is unfrozen", async () => {
	await here("open loans --kind unit --parent organization --epsilon 10 --delta 1e-5");
	await here("place credit loans");
	await here("freeze organization --reason inquiry");

	expect(await shown("tree")).toMatch(/ credit .* frozen by organization /);
	for (const line of ["show", "show credit", "set credit --epsilon 9"])
		expect(await shown(line)).toContain(
			"Nothing can be charged to credit. It is frozen by organization: inquiry",
		);
	expect(await shown("unfreeze credit")).toContain("frozen by organization");

	await here("unfreeze organization");
	expect(await shown("tree")).not.toContain("frozen");
	expect(await shown("show")).not.toContain("frozen");
});

it("new limits keep the account's delta unless they name one", async () => {
	const limitsAfter = async (line: string) => JSON.parse(await shown(`${line} --json`));
	expect(await limitsAfter("set credit --epsilon 9 --delta 2e-6")).toMatchObject({ epsilon: 9, delta: 2e-6 });
	expect(await limitsAfter("set credit --epsilon 8")).toMatchObject({ epsilon: 8, delta: 2e-6 });
	expect(await limitsAfter("delegate credit --epsilon 3")).toMatchObject({ epsilon: 3, delta: 2e-6 });

	expect((await here("set none --epsilon 8")).code).toBe(exitCodes.notFound);
	expect((await here("open new --kind unit --epsilon 8")).code).toBe(exitCodes.usage);
});

it("lifting a restore's freeze succeeds with a reminder, and lifting a later one has none", async () => {
	await runOnServer(() => freezeRestored(budgets, TAKEN_AT));
	await here("freeze organization --reason inquiry");
	const { code, stdout, stderr } = await here("unfreeze organization");
	expect([code, stdout]).toEqual([exitCodes.ok, expect.stringContaining(" open ")]);
	expect(stderr).toContain("does not include spending after");

	await here("freeze organization");
	expect((await here("unfreeze organization")).stderr).toBe("");
});

it("the tree says why a parent shows less spent than its child", async () => {
	expect(await shown("tree")).not.toContain("less spending");
	await runOnServer(spend);
	expect(await shown("tree")).toContain(
		"organization shows less spending than its child account credit, because the parent reports epsilon at a larger delta (0.00003, not 0.00001).",
	);
	await letTimePass(1000);
	await here("renew organization");
	expect(await shown("tree")).toContain("because the parent was renewed more recently");
});

it("the tree says that a delegated account's spending is not in its parent's", async () => {
	await here("delegate credit --epsilon 5");
	await runOnServer(spend);
	expect(await shown("tree")).toContain("spends from its own reservation");
});
