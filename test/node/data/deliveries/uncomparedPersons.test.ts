/** A table with more persons than a sketch holds. Whoever may be outside its sample gets no new budget by default. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { SketchStore } from "#node/data/accounts/sketchStore.ts";
import { accountOf } from "#node/data/registered.ts";
import { refusal } from "../files/tables.ts";
import { Site } from "./site.ts";
import { numbers, PLAIN, visits } from "./visits.ts";

let site: Site;
beforeEach(() => {
	site = new Site();
	return site.start();
});
afterEach(() => site.end());

const description = { ...PLAIN, person: "id" };
const reason = "The hospitals have different patients.";
const SPENT = "budget.exceeded";

/** Writes 100 visits. The first is by this person. */
function write(file: string, firstRow: number, person = firstRow): Promise<string> {
	const personOf = (row: number) => (row === firstRow ? person : row);
	return site.write(file, visits(numbers(firstRow), personOf));
}

async function add(name: string, path: string, more: object = {}) {
	const { warnings } = await site.datasets.add({ name, path, description, ...more });
	return { warning: warnings?.join(), account: accountOf(site.datasets.require(name)) };
}

/** Leaves all of a dataset's persons outside the samples of its sketches. */
async function hidePersons(name: string): Promise<void> {
	const sketches = new SketchStore(site.store);
	const persons = { threshold: 1, digests: Float64Array.of(0) };
	for (const { sketch, ...records } of await Array.fromAsync(sketches.all(name)))
		await sketches.put(records, { ...sketch, persons });
}

async function addSpentRegistry(): Promise<void> {
	await add("registry", await write("registry.csv", 0));
	await site.spend("registry");
	await hidePersons("registry");
}

describe("persons that could not be compared", { tags: ["slow"], timeout: 120_000 }, () => {
	it("share the budget under a new name, until the operator follows the warning", async () => {
		await addSpentRegistry();
		const path = await write("trial.csv", 1000);
		const doubted = await add("trial", path);
		expect(doubted.warning).toMatch(/remove it, and run .* --budget-of trial --reason/);
		expect(await site.spend("trial")).toBe(SPENT);

		await site.datasets.remove({ name: "trial" });
		expect((await add("trial", path, { budgetOf: "trial", reason })).account).toBe("trial-own");
		expect([await site.spend("trial"), await site.spend("registry")]).toEqual([[1, 1], SPENT]);
	});

	it("are refused under a name with another budget, and the remedy renews nothing", async () => {
		await add("trial", await write("trial.csv", 1000));
		await site.spend("trial");
		await site.datasets.remove({ name: "trial" });
		await addSpentRegistry();

		const path = await write("later.csv", 2000, 7);
		await expect(add("trial", path)).rejects.toMatchObject(
			refusal("data.several_budgets", /may overlap those of registry.*--budget-of trial --reason/),
		);
		expect((await add("trial", path, { budgetOf: "trial", reason })).account).toBe("trial");
		expect(await site.spend("trial")).toBe(SPENT);
	});

	it("are refused in a delivery to another budget, unless a reason is given", async () => {
		await add("trial", await write("trial.csv", 1000));
		await addSpentRegistry();

		const path = await write("later.csv", 2000, 7);
		await expect(site.extend("trial", { path })).rejects.toMatchObject(
			refusal("data.several_budgets", /may have records or persons of dataset registry.*--reason/),
		);
		expect(await site.extend("trial", { path, reason })).toMatchObject({
			change: "added",
			newAccount: false,
		});
	});

	it("are refused in a disjoint delivery only if their files were replaced", async () => {
		await addSpentRegistry();
		const addDisjoint = (path: string, more = {}) =>
			site.extend("registry", { path, disjoint: true, ...more });
		expect(await addDisjoint(await write("2.csv", 1000))).toMatchObject({ newAccount: true });
		const correction = { path: await write("corrected.csv", 0, 500), replace: { first: 1, last: 1 } };
		await site.extend("registry", correction);

		const path = await write("3.csv", 2000, 0);
		await expect(addDisjoint(path)).rejects.toMatchObject(
			refusal("data.not_disjoint", /not all ids could be compared.*--reason/),
		);
		expect(await site.extend("registry", { path })).toMatchObject({ newAccount: false });
		expect(await addDisjoint(await write("4.csv", 3000), { reason })).toMatchObject({ newAccount: true });
	});
});
