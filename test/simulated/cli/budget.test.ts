import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { Budget } from "#node/api/data/budget.ts";
import { exitCodes } from "#node/cli/common/exitCodes.ts";
import { runCli } from "#test/node/cli/cli.ts";
import type { Harness } from "#test/node/rpc/harness.ts";
import { startSimulatedHarness } from "./harness.ts";

let harness: Harness;
beforeAll(async () => {
	harness = await startSimulatedHarness();
});
afterAll(() => harness.stop());
const here = (...args: string[]) => runCli(["budget", ...args, "--data-dir", harness.directory]);
const lastCall = () => harness.fakes.calls.at(-1);

describe("althing budget", () => {
	it("shows accounts as a tree, with what holds them up", async () => {
		const { code, stdout } = await here("tree");
		expect(code).toBe(exitCodes.ok);
		expect(stdout).toMatch(/^ACCOUNT +KIND +EPSILON/);
		expect(stdout).toMatch(/\nclinic +organization +8 /);
		expect(stdout).toMatch(/\n {2}digits +dataset .*frozen: inquiry/);
	});

	it("names in the tree the datasets that are charged to an account of another name", async () => {
		const { budgets } = harness.fakes.services;
		const { tree } = budgets;
		budgets.tree = async (context) => (await tree(context)).map((one) => ({ ...one, sharedBy: ["pt"] }));
		const { stdout } = await here("tree").finally(() => Object.assign(budgets, { tree }));
		expect(stdout).toContain("Budget digits is shared with these datasets: pt.");
	});

	it("shows one account with how its figure is proven and its charges", async () => {
		const { stdout } = await here("show", "digits", "--charges");
		expect(stdout).toContain("Spent epsilon 1.5 by rdp-filter at delta 0.000001");
		expect(stdout).toMatch(/job-0001 +2 +sampled gaussian +train +released +1.5/);
	});

	it("sums up an account's latest jobs in one line each", async () => {
		const { budgets } = harness.fakes.services;
		const [budget] = JSON.parse((await here("show", "digits", "--json")).stdout).budgets as Budget[];
		const charges = Array.from({ length: 1000 }, (_, at) => ({
			...budget!.charges[0]!,
			job: `job-${Math.floor(at / 40)}`,
			epsilonAfter: (at + 1) / 1000,
		}));
		vi.spyOn(budgets, "show").mockResolvedValueOnce([{ ...budget!, charges, chargeCount: 1200 }]);

		const { stdout } = await here("show", "digits");
		expect(stdout.match(/ job-/g)).toHaveLength(20);
		expect(stdout).toMatch(/job-24 +40 +sampled gaussian +1 .*\nThis covers 800 of 1200 charges/);
		expect((await here("show", "--charges")).code).toBe(exitCodes.usage);
	});

	it("lists all charges with --all, and otherwise says that some are missing", async () => {
		const [budget] = JSON.parse((await here("show", "digits", "--json")).stdout).budgets as Budget[];
		const page = (job: string) => ({
			...budget!,
			chargeCount: 2,
			charges: [{ ...budget!.charges[0]!, job }],
		});
		const show = vi
			.spyOn(harness.fakes.services.budgets, "show")
			.mockImplementation(async ({ chargesBefore }) => [
				chargesBefore === 1 ? page("older") : { ...page("newer"), olderCharges: 1 },
			]);

		expect((await here("show", "digits", "--charges")).stdout).toContain(
			"This covers 1 of 2 charges. `--all`",
		);
		expect((await here("show", "digits", "--all")).stdout).toMatch(/ older .*\n.* newer .*\n$/);
		show.mockRestore();
	});

	it("opens an account with everything that can be said of it", async () => {
		const opened = await here(
			...["open", "clinic", "--kind", "organization", "--parent", "share", "--epsilon", "8"],
			...["--delta", "1e-6", "--disjoint", "--expires", "2027-01-01", "--renew-every", "365"],
		);
		expect(opened.code).toBe(exitCodes.ok);
		expect(lastCall()).toMatchObject({
			method: "budget.open",
			params: {
				account: "clinic",
				kind: "organization",
				parent: "share",
				epsilon: 8,
				delta: 1e-6,
				composition: "adaptive",
				children: "disjoint",
				expiresAt: "2027-01-01T00:00:00.000Z",
				renewEveryDays: 365,
			},
			context: { caller: { role: "admin" } },
		});
	});

	it.each([
		[["place", "digits", "clinic"], { account: "digits", parent: "clinic" }],
		[
			["delegate", "digits", "--epsilon", "2", "--delta", "1e-7"],
			{ account: "digits", epsilon: 2, delta: 1e-7 },
		],
		[
			["transfer", "digits", "others", "--epsilon", "1"],
			{ from: "digits", to: "others", epsilon: 1, delta: 0 },
		],
		[["freeze", "digits", "--reason", "inquiry"], { account: "digits", reason: "inquiry" }],
		[["unfreeze", "digits"], { account: "digits" }],
		[
			["expire", "digits", "--at", "2027-01-01"],
			{ account: "digits", expiresAt: "2027-01-01T00:00:00.000Z" },
		],
		[["renew", "digits"], { account: "digits" }],
		[
			["limit", "digits", "--analyst", "ann", "--epsilon", "1"],
			{ account: "digits", analyst: "ann", epsilon: 1 },
		],
		[["limit", "digits", "--analyst", "ann"], { account: "digits", analyst: "ann" }],
	] as [string[], object][])("%j asks for exactly that", async (args, params) => {
		const { code, stderr } = await here(...args);
		expect([code, stderr]).toEqual([exitCodes.ok, ""]);
		expect(lastCall()).toMatchObject({ method: `budget.${args[0]}`, params });
	});

	it("reports rows as a table, as JSON and as CSV that no spreadsheet runs", async () => {
		const { stdout } = await here("report", "--account", "digits", "--since", "2026-01-01");
		expect(lastCall()).toMatchObject({ params: { account: "digits", since: "2026-01-01T00:00:00.000Z" } });
		expect(stdout).toMatch(/digits +job-0001 +sampled gaussian +train +3 +2 +1 +1.25 +0.000001 /);
		expect(stdout).toContain("EPSILON is computed at the budget's delta");
		expect(stdout).toContain(
			"1.5 by rdp-filter in this period, 1.25 if every charge had been fixed in advance",
		);
		const csv = await here("report", "--csv");
		expect(csv.stdout.split("\r\n")).toEqual([
			expect.stringMatching(/^dataset,job,mechanism,partition,charges,/),
			expect.stringMatching(/^digits,job-0001,sampled gaussian,train,3,2,0,1,1.25,0.000001,pld,2,1500,/),
		]);
		expect(JSON.parse((await here("report", "--json")).stdout)).toMatchObject({ rows: [{ charges: 3 }] });
	});

	it("says that a charge without an outcome is spent, also if its job has stopped", async () => {
		const { budgetAudit } = harness.fakes;
		expect((await here("audit")).stdout).not.toContain("counts as spent");
		harness.fakes.budgetAudit = { ...budgetAudit, charges: { ...budgetAudit.charges, open: 2 } };
		expect((await here("audit")).stdout).toMatch(
			/without an outcome:? +2[\s\S]*has stopped.*counts as spent/,
		);
		harness.fakes.budgetAudit = budgetAudit;
	});

	it("says why an audit can find more charges than executions", async () => {
		const { budgetAudit } = harness.fakes;
		const auditWith = async (surplus: number) => {
			const charges = { ...budgetAudit.charges, total: budgetAudit.executions + surplus };
			harness.fakes.budgetAudit = { ...budgetAudit, charges };
			return (await here("audit")).stdout;
		};
		expect(await auditWith(2)).toContain("Charges without an execution: 2. This is expected");
		expect(await auditWith(0)).not.toContain("without an execution");
		harness.fakes.budgetAudit = budgetAudit;
	});

	it("audits: exit code 0 when all agrees, 1 with every difference named", async () => {
		const clean = await here("audit");
		expect([clean.code, clean.stdout]).toEqual([
			exitCodes.ok,
			expect.stringContaining("Every execution and release has a matching charge."),
		]);
		const message = "Round 3 of job j released a sum, and no final charge pays for it.";
		const { budgetAudit } = harness.fakes;
		harness.fakes.budgetAudit = { ...budgetAudit, differences: [{ code: "uncharged_release", message }] };
		const dirty = await here("audit");
		expect(dirty.code).toBe(exitCodes.failed);
		expect(dirty.stdout).toContain(`uncharged_release: ${message}`);
		harness.fakes.budgetAudit = budgetAudit;
	});

	it.each([
		["no limits", ["open", "x", "--kind", "unit"], exitCodes.usage],
		[
			"an unknown kind",
			["open", "x", "--kind", "king", "--epsilon", "1", "--delta", "1e-6"],
			exitCodes.usage,
		],
		["a delta of 1", ["set", "digits", "--epsilon", "1", "--delta", "1"], exitCodes.usage],
		["no time", ["expire", "digits", "--at", "soon"], exitCodes.usage],
		["an unknown account", ["renew", "none"], exitCodes.notFound],
	] as [string, string[], number][])("refuses %s", async (_, args, code) => {
		expect((await here(...args)).code).toBe(code);
	});
});
