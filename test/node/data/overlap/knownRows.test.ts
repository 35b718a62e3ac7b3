/** Equal rows are counted right whatever the sketch of a table holds. */
import { afterEach, beforeEach, expect, it } from "vitest";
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

async function add(name: string, text: string, description: object = PLAIN): Promise<string> {
	await site.add(name, { path: await site.write(`${name}.csv`, text), description });
	return accountOf(site.datasets.require(name));
}

it("shares the budget of five known rows with a key among many new ones", { tags: "slow" }, async () => {
	const keyed = { ...PLAIN, key: "id" };
	await add("large", visits(numbers(0, 60_000)), keyed);
	const accounts = [];
	for (const at of numbers(1, 8))
		accounts.push(await add(`t${at}`, visits([...numbers(10 * at, 5), ...numbers(1e5 * at, 2000)]), keyed));
	expect(accounts).toEqual(Array(8).fill("large"));
});
