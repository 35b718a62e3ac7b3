/** Equal and changed rows are counted right whatever the sketch of a table holds. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { ROW_DIGESTS } from "#node/data/accounts/sketchStore.ts";
import { countChangedRows } from "#node/data/overlap/rowSums.ts";
import { accountOf } from "#node/data/registered.ts";
import { Site } from "../deliveries/site.ts";
import { numbers, PLAIN, visits } from "../deliveries/visits.ts";
import { shareReaders } from "../sharedReaders.ts";

shareReaders();

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

const writePlain = (rows: readonly number[]) => visits(rows).replace(/^[^,]+,/gm, "");

async function add(name: string, text: string, description: object = PLAIN): Promise<string> {
	await site.add(name, { path: await site.write(`${name}.csv`, text), description });
	return accountOf(site.datasets.require(name));
}

describe("a table that an earlier release has sketched", { tags: "slow" }, () => {
	async function countChanged(before: readonly number[], after: readonly number[]): Promise<number> {
		const sum = async () => (await site.datasets.sumRows(site.datasets.require("visits")))!;
		await add("visits", writePlain(before));
		const digests = site.store.collection(ROW_DIGESTS);
		for (const id of await Array.fromAsync(digests.keys())) await digests.delete(id);
		const noted = await sum();

		await site.datasets.remove({ name: "visits" });
		await add("visits", writePlain(after));
		return countChangedRows(noted, await sum());
	}

	it("differs by a few rows from its version with one correction", async () => {
		const rows = numbers(0, 9000);
		expect(await countChanged(rows, rows.with(7, 10_001))).toBeOneOf([1, 2]);
	});

	it("does not differ from the same file", async () => {
		expect(await countChanged(numbers(0, 500), numbers(0, 500))).toBe(0);
	});
});

it("shares the budget of five known rows with a key among many new ones", { tags: "slow" }, async () => {
	const keyed = { ...PLAIN, key: "id" };
	await add("large", visits(numbers(0, 60_000)), keyed);
	const accounts = [];
	for (const at of numbers(1, 8))
		accounts.push(await add(`t${at}`, visits([...numbers(10 * at, 5), ...numbers(1e5 * at, 2000)]), keyed));
	expect(accounts).toEqual(Array(8).fill("large"));
});
