/** Records of a grown dataset that come back in another shape must not get a second budget. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TrainAccounts } from "#node/analysis/trainAccounts.ts";
import { Erasures } from "#node/compliance/registers/erasures.ts";
import { SKETCH_DETAILS, SketchStore } from "#node/data/accounts/sketchStore.ts";
import { accountOf } from "#node/data/registered.ts";
import { Site } from "./site.ts";
import { numbers, PLAIN, visits } from "./visits.ts";

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

const slow = { tags: ["slow"], timeout: 300_000 };

async function grow(name: string, [first, ...later]: string[], more = {}): Promise<void> {
	await site.add(name, { path: await site.write(`${name}/first.csv`, first!), ...more });
	for (const [i, text] of later.entries())
		await site.extend(name, { path: await site.write(`${name}/${i}.csv`, text), disjoint: true });
}

async function accountFor(name: string, text: string, more = {}): Promise<string> {
	await grow(name, [text], more);
	return accountOf(site.datasets.require(name));
}

const months = (first: number) => [0, 300, 600].map((row) => visits(numbers(first + row, 300)));
/** 15% of each month, and new rows: 45% of these rows are known. */
const spread = (first: number) => [
	...[0, 300, 600].flatMap((row) => numbers(first + row, 45)),
	...numbers(first + 900, 165),
];

it("recognizes records that are spread over many deliveries", slow, async () => {
	await grow("a", months(0));
	const path = await site.write("spread.csv", visits(spread(0)));
	await expect(site.extend("a", { path })).rejects.toMatchObject({ code: "data.known_records" });
	const training = new TrainAccounts(site as never).check({ dataset: "a", spec: {}, stream: false }, "test");
	await expect(training).rejects.toThrow("althing train --data a");
	await site.datasets.remove({ name: "a" });
	expect(await accountFor("sample", visits(spread(0)))).toBe("a");
});

it("recognizes persons who are spread over many deliveries", slow, async () => {
	const description = { ...PLAIN, person: "id" };
	await grow("p", months(2000), { description });
	const labs = visits(numbers(4000, 300), (row) => spread(2000)[row - 4000]!);
	expect(await accountFor("labs", labs, { description })).toBe("p");
});

it.each([
	["person", 50_000, { description: { ...PLAIN, person: "id" } }],
	["record", 60_000, {}],
])("asks about a delivery with one %s of another budget", slow, async (unit, first, more) => {
	await grow(`ward-${unit}`, [visits(numbers(first))], more);
	await grow(`clinic-${unit}`, [visits(numbers(first + 500))], more);
	const shift = unit === "person" ? 1000 : 0;
	const text = visits(numbers(first + 99 + shift), (row) => row - shift);
	const path = await site.write(`returning-${unit}.csv`, text);
	await expect(site.extend(`clinic-${unit}`, { path })).rejects.toMatchObject({
		code: "data.several_budgets",
	});
	await site.extend(`clinic-${unit}`, { path, reason: "The clinic has its own numbers" });
});

it("gives an exact copy the same budget and split, whatever the operator says", slow, async () => {
	await grow("c", months(6000));
	const copy = visits(numbers(6000, 600));
	await expect(grow("own", [copy], { budgetOf: "own", reason: "new" })).rejects.toMatchObject({
		code: "data.bad_budget_choice",
	});
	expect(await accountFor("copy", copy)).toBe("c");
	expect(site.datasets.require("copy").splitKey).toEqual(site.datasets.require("c").splitKey);
});

it("opens no account in a budget that was shared by hand, unless the operator vouches", slow, async () => {
	await grow("raw", [visits(numbers(8000))]);
	await grow("coded", [visits(numbers(8100))], { budgetOf: "raw", reason: "the same visits, recoded" });
	const deliver = async (name: string, row: number, reason?: string) =>
		site.extend(name, { path: await site.write(`${row}.csv`, visits(numbers(row))), reason });
	expect(await deliver("raw", 8200, "in neither yet")).toMatchObject({ newAccount: true });
	expect(await deliver("coded", 8300)).toMatchObject({
		delivery: { accounts: [1, 2] },
		warnings: expect.arrayContaining([expect.stringContaining("--budget-of")]),
	});
});

it("recognizes some columns of deliveries after a restore has dropped the sampled cells", slow, async () => {
	await grow("r", months(10_000));
	new SketchStore(site.store);
	const details = site.store.collection(SKETCH_DETAILS);
	for (const key of await Array.fromAsync(details.keys("r/"))) await details.delete(key);
	const withoutIds = (rows: number[]) => visits(rows).replace(/^\w+,/gm, "");
	expect(await accountFor("month", withoutIds(numbers(10_700, 200)), { description: PLAIN })).toBe("r");
	expect(await accountFor("some", withoutIds(spread(10_000)), { description: PLAIN })).toBe("r");
});

it("does not erase a copy that has since taken other records", slow, async () => {
	await grow("e", [visits(numbers(12_000))]);
	await grow("e2", [visits(numbers(12_000)), visits(numbers(12_100))]);
	const trainers = { eraseLogs: async () => {} };
	const curves = { erase: async () => {} };
	const erasures = new Erasures({ ...site, trainers, curves, jobs: { abortable: () => [] } as never });
	await expect(erasures.erase("e", undefined, {} as never)).rejects.toMatchObject({
		code: "compliance.shared_budget",
	});
});
