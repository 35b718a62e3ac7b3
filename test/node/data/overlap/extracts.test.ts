/** A few rows of a large table share its budget, although its sample has none of them. */
import { rm } from "node:fs/promises";
import { afterEach, beforeEach, expect, it } from "vitest";
import { accountOf } from "#node/data/registered.ts";
import { Site } from "../deliveries/site.ts";
import { numbers, PLAIN, visits } from "../deliveries/visits.ts";
import { shareReaders } from "../sharedReaders.ts";

shareReaders();

const LARGE = 40_000;
let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
	await add("large", numbers(0, LARGE));
});
afterEach(() => site.end());

const write = (name: string, rows: readonly number[]) =>
	site.write(`${name}.csv`, visits(rows).replace(/^[^,]+,/gm, ""));

async function add(name: string, rows: readonly number[], more = {}): Promise<string> {
	await site.add(name, { path: await write(name, rows), description: PLAIN, ...more });
	return accountOf(site.datasets.require(name));
}

it("recognizes an extract of any size, and no other small table", { tags: "slow" }, async () => {
	for (const rows of [3, 20, 200, 220])
		expect(await add(`of${rows}`, numbers(100 * rows, rows))).toBe("large");
	expect(await add("other", numbers(LARGE, 20))).toBe("other");
});

it("recognizes an extract from several deliveries", { tags: "slow" }, async () => {
	const swapped = visits(numbers(LARGE, 20_000)).replace(/^[^,]+,([^,]+),([^,]+)/gm, "$2,$1");
	await site.extend("large", { path: await site.write("next.csv", swapped) });
	expect(await add("both", numbers(LARGE - 3, 6))).toBe("large");
	expect(await add("other", numbers(2 * LARGE, 20))).toBe("other");
});

it.each<[string, () => Promise<unknown>]>([
	["was removed", () => site.datasets.remove({ name: "large" })],
	["has lost its file", () => rm(site.path("large.csv"))],
])(
	"assumes an extract if the large table %s, until the operator denies it",
	{ tags: "slow" },
	async (_, lose) => {
		await lose();
		expect(await add("extract", numbers(0, 5))).toBe("large");
		expect(await add("enough", numbers(LARGE, 220))).toBe("enough");
		expect(await add("small", numbers(2 * LARGE, 190))).toBe("large");
		expect(await add("own", numbers(3 * LARGE, 20), { budgetOf: "own", reason: "another ward" })).toBe("own");
	},
);
