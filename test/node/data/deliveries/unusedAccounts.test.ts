/** Records may leave the account of a removed dataset only if it has released nothing, and can never return to it. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { dataUsed } from "#node/data/auditEntries.ts";
import { accountOf } from "#node/data/registered.ts";
import { Site } from "./site.ts";
import { numbers, VISITS, visits } from "./visits.ts";

const site = new Site();
const SEVERAL = { code: "data.several_budgets" };

async function add(name: string, rows: readonly number[]): Promise<string> {
	const path = await site.write(`${name}.csv`, visits(rows));
	await site.add(name, { path });
	return path;
}

const logUse = (name: string, use: "job" | "evaluation") =>
	site.store.audit.append(dataUsed(site.datasets.require(name), use, {}));

beforeAll(async () => {
	await site.start();
	await add("visits", numbers(0));
	await site.spend("visits");
});
afterAll(() => site.end());

it("delivers the records of a removed dataset that was only evaluated, and gives them one budget", async () => {
	const path = await add("spring", numbers(100));
	await logUse("spring", "evaluation");
	await expect(site.extend("visits", { path })).rejects.toThrow("althing data rm");

	await site.datasets.remove({ name: "spring" });
	const { newAccount, warnings } = await site.extend("visits", { path });
	expect([newAccount, warnings.join()]).toEqual([true, expect.stringContaining("removed dataset spring")]);
	expect(await site.spend("visits")).toEqual([2, 2]);

	await site.stop();
	await site.start();
	await expect(add("spring", numbers(100))).rejects.toMatchObject(SEVERAL);
	await add("copy", numbers(100));
	expect(accountOf(site.datasets.require("copy"))).toBe("visits");
	expect(await site.spend("copy")).toBe("budget.exceeded");
});

it.each<[string, number, (name: string) => Promise<unknown>]>([
	["charged", 1000, (name) => site.spend(name)],
	["read-by-a-job", 2000, (name) => logUse(name, "job")],
	["frozen", 3000, (account) => site.budgets.change({ type: "freeze", account, reason: "restored" }, "test")],
	["withdrawn", 4000, (name) => site.datasets.eraseSamples({ dataset: name, account: name })],
	["shared", 5000, () => add("still-registered", numbers(5000, 90))],
])("refuses the records of a removed dataset that was %s", async (name, first, use) => {
	const path = await add(name, numbers(first));
	await use(name);
	await site.datasets.remove({ name });
	await expect(site.extend("visits", { path })).rejects.toMatchObject(SEVERAL);
});

it("refuses the records of a file that a training has reserved, also under the name of a removed dataset", async () => {
	const path = await add("reserved", numbers(6000));
	await site.datasets.remove({ name: "reserved" });
	await site.datasets.reserve({ name: "reserved", path, description: VISITS });
	await expect(site.extend("visits", { path })).rejects.toMatchObject(SEVERAL);
});

it("registers one file of both periods under the budget that has been used", async () => {
	await add("summer", numbers(7000));
	await site.datasets.remove({ name: "summer" });
	await add("both", [...numbers(0), ...numbers(7000)]);
	expect(accountOf(site.datasets.require("both"))).toBe("visits");
	await expect(add("summer", numbers(7000))).rejects.toMatchObject(SEVERAL);
});
