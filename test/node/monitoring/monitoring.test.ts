import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describe, expect, it, vi } from "vitest";
import { parse } from "yaml";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { BudgetMeter, LISTED_ACCOUNTS } from "#node/monitoring/budgetUse.ts";
import { type ResourceParts, Resources } from "#node/monitoring/resources.ts";
import { GRAFANA_BOARD, grafanaBoard } from "#scripts/grafanaBoard.ts";
import { commandSections } from "#scripts/reference/commands.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";

const stamp = { at: "2026-01-01T00:00:00.000Z", by: "tester" };
const day = (days: number) => Date.parse(stamp.at) + days * 86_400_000;

function budgets() {
	const ledger = new BudgetLedger();
	const usual = {
		kind: "dataset",
		epsilonLimit: 3,
		deltaLimit: 1e-5,
		composition: "adaptive",
		children: "sequential",
	} as const;
	const open = (account: string, more: object = {}) =>
		ledger.prepareChange({ type: "open", account, ...usual, ...more }, stamp);
	const once = { partition: "train", jobId: "j", round: 0, attempt: 0, extraDelta: 0 } as const;
	const charge = (dataset: string, sigma: number) =>
		ledger.prepareCharges(
			[{ ...once, dataset, chargeId: `${dataset}/${sigma}`, event: gaussian(sigma) }],
			stamp,
		);
	return { ledger, open, charge, meter: new BudgetMeter(ledger) };
}

describe("the use of budgets", () => {
	it("lists the most used of a thousand accounts, and counts all", async () => {
		const { ledger, open, charge, meter } = budgets();
		for (let index = 0; index < 1000; index++) open(`ward-${index}`);
		for (let index = 800; index < 950; index++) charge(`ward-${index}`, 10);
		charge("ward-999", 1.8);
		const { listed, counts, unlistedRatio } = await meter.read(1, day(0));
		expect(listed).toHaveLength(LISTED_ACCOUNTS);
		expect(listed[0]).toMatchObject({
			account: { id: "ward-999" },
			epsilonRemaining: ledger.totals.remaining("ward-999").epsilon,
		});
		expect(counts).toMatchObject({ open: 999, low: 1 });
		expect(unlistedRatio).toBe(ledger.totals.spent("ward-949").epsilon / 3);
	});

	it("tells what every data set has spent, listed or not, expired or not", async () => {
		const { ledger, open, charge, meter } = budgets();
		const names = Array.from({ length: LISTED_ACCOUNTS + 2 }, (_, index) => `ward-${index}`);
		for (const dataset of names) {
			open(dataset, dataset === "ward-0" ? { expiresAt: new Date(day(1)).toISOString() } : {});
			ledger.prepareChange({ type: "register", dataset, account: dataset, dealing: "00" }, stamp);
			charge(dataset, 10);
		}
		const { epsilonByDataset } = await meter.read(1, day(2));
		expect(Object.entries(epsilonByDataset)).toEqual(
			names.map((name) => [name, ledger.totals.spent(name).epsilon]),
		);
	});

	it("follows renewal and expiry without computing again", async () => {
		const { ledger, open, charge, meter } = budgets();
		open("ward", { renewEveryDays: 30, expiresAt: new Date(day(90)).toISOString() });
		charge("ward", 1.8);
		const computed = vi.spyOn(ledger.totals, "spent");
		expect((await meter.read(1, day(29))).listed).toMatchObject([{ state: "low" }]);
		expect((await meter.read(1, day(30))).listed).toMatchObject([{ usedRatio: 0, epsilonRemaining: 3 }]);
		expect(await meter.read(1, day(90))).toMatchObject({ listed: [], counts: { expired: 1 } });
		expect(computed).toHaveBeenCalledOnce();
	});

	it("takes neither a job's account nor delegated limits for a spent budget", async () => {
		const { ledger, open, meter } = budgets();
		open("clinic", { kind: "unit" });
		open("ward", { parent: "clinic" });
		open("j", { kind: "job", parent: "ward" });
		ledger.prepareChange({ type: "delegate", account: "ward", epsilon: 3, delta: 1e-5 }, stamp);
		expect((await meter.read(1, day(0))).listed).toMatchObject([
			{ account: { id: "clinic" }, usedRatio: 0, epsilonRemaining: 0 },
			{ account: { id: "ward" } },
		]);
	});
});

it.each([
	[[], "ok"],
	[[0, 1], "ok"],
	[[-1, 0], "ok"],
	[[1, 1], "warning"],
	[[-1, -1, 0], "warning"],
])("finds the clock, with members %j hours ahead, %s, and asks each once", async (hours, state) => {
	const members = hours.map((_, index) => ({ peer: `${index}`, connected: true }));
	const request = vi.fn(async (peer: string) => ({
		body: encodeCanonical(Date.now() + hours[Number(peer)]! * 3_600_000),
	}));
	const resources = new Resources({
		directory: tmpdir(),
		pool: { load: () => ({ running: 0, waiting: 0 }) },
		budgets: { time: { wallMs: 0, hasJumped: false } },
		federation: { chain: { head: { members } }, network: { peers: () => members, request } },
	} as unknown as ResourceParts);
	await resources.read();
	expect((await resources.read()).clock.state).toBe(state);
	expect(request).toHaveBeenCalledTimes(hours.length);
});

it("does not ask for the members' clocks as a candidate", async () => {
	const request = vi.fn();
	const resources = new Resources({
		directory: tmpdir(),
		pool: { load: () => ({ running: 0, waiting: 0 }) },
		budgets: { time: { wallMs: 0, hasJumped: false } },
		federation: { network: { peers: () => [{ peer: "inviter", connected: true }], request } },
	} as unknown as ResourceParts);
	await resources.read();
	expect(request).not.toHaveBeenCalled();
});

describe("what is shipped", () => {
	const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");

	it("has the board that `npm run docs` writes", () => {
		expect(read(GRAFANA_BOARD)).toBe(grafanaBoard());
	});

	it("has for each rule a test, and a command that exists", () => {
		const { groups } = parse(read("configs/monitoring/rules.yaml")) as {
			groups: { rules: { alert: string; annotations: { description: string } }[] }[];
		};
		for (const { alert, annotations } of groups.flatMap(({ rules }) => rules)) {
			expect(read("configs/monitoring/rules.test.yaml")).toContain(`"${alert}"`);
			const commands = annotations.description.match(/`althing( [a-z]+)+/g) ?? [];
			expect(commands, alert).not.toHaveLength(0);
			for (const command of commands) expect(commandSections()).toContain(`# ${command.slice(1).trim()}`);
		}
	});
});
