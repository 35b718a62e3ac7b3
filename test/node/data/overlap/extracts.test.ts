/** A few rows of a large table share its budget, although its sample has none of them. */
import { rm } from "node:fs/promises";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { ROW_DIGESTS } from "#node/data/accounts/sketchStore.ts";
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

const writeRows = (rows: readonly number[]) => visits(rows).replace(/^[^,]+,/gm, "");
const write = (name: string, rows: readonly number[]) => site.write(`${name}.csv`, writeRows(rows));

async function add(name: string, rows: readonly number[], more = {}): Promise<string> {
	await site.add(name, { path: await write(name, rows), description: PLAIN, ...more });
	return accountOf(site.datasets.require(name));
}

it("recognizes an extract of any size, and no other small table", { tags: "slow" }, async () => {
	for (const rows of [3, 20, 200, 220])
		expect(await add(`of${rows}`, numbers(100 * rows, rows))).toBe("large");
	expect(await add("other", numbers(LARGE, 20))).toBe("other");
});

it("recognizes a few known rows among any number of new ones", { tags: "slow" }, async () => {
	await add("medium", numbers(LARGE, 1000));
	let next = 2 * LARGE;
	for (const [account, first] of [
		["large", 0],
		["medium", LARGE],
	] as const)
		for (const [known, added] of [
			[3, 3],
			[5, 50],
			[10, 100],
		] as const) {
			next += 1000;
			const rows = [...numbers(first + 10 * known, known), ...numbers(next, added)];
			expect(await add(`${account}${known}`, rows)).toBe(account);
		}
	expect(await add("other", numbers(3 * LARGE, 400))).toBe("other");
	expect(await add("later", numbers(3 * LARGE + 395, 20_000))).toBe("other");
});

it("recognizes an extract from several deliveries", { tags: "slow" }, async () => {
	const swapped = visits(numbers(LARGE, 20_000)).replace(/^[^,]+,([^,]+),([^,]+)/gm, "$2,$1");
	await site.extend("large", { path: await site.write("next.csv", swapped) });
	expect(await add("both", numbers(LARGE - 3, 6))).toBe("large");
	expect(await add("other", numbers(2 * LARGE, 20))).toBe("other");
});

const LOSSES: [string, () => Promise<unknown>][] = [
	["is registered", async () => {}],
	["was removed", () => site.datasets.remove({ name: "large" })],
	["has lost its file", () => rm(site.path("large.csv"))],
];

it.each(LOSSES)("recognizes a renamed extract if the large table %s", { tags: "slow" }, async (_, lose) => {
	await lose();
	const { x, y } = PLAIN.features.columns;
	const description = {
		...PLAIN,
		label: { ...PLAIN.label, column: "c" },
		features: { ...PLAIN.features, columns: { a: x, b: y } },
	};
	const addRenamed = async (name: string, rows: number[]) => {
		const path = await site.write(`${name}.txt`, writeRows(rows).replace("x,y,ill", "a,b,c"));
		return add(name, [], { path, description });
	};
	expect(await addRenamed("extract", numbers(0, 5))).toBe("large");
	expect(await addRenamed("mixed", [...numbers(100, 15), ...numbers(LARGE, 30)])).toBe("large");
	expect(await addRenamed("new", numbers(2 * LARGE, 20))).toBe("new");
});

const deliver = async (name: string, rows: readonly number[], more = {}) =>
	site.extend(name, { path: await write(`${name}-${rows[0]}`, rows), ...more });

it("refuses an extract as a delivery, and reads no earlier file for a new one", {
	tags: "slow",
}, async () => {
	await add("ward", numbers(LARGE, 300));
	const passes = vi.spyOn(site.datasets.streams, "overlapping");
	for (const rows of [1, 20]) {
		await expect(deliver("large", numbers(7, rows))).rejects.toMatchObject({ code: "data.known_records" });
		await expect(deliver("ward", numbers(7, rows))).rejects.toMatchObject({ code: "data.several_budgets" });
		expect((await deliver("large", numbers(2 * LARGE + rows, rows))).newAccount).toBe(true);
	}
	expect(passes.mock.calls.filter(([{ added }]) => added.digests.length > 20)).toEqual([]);
});

it("refuses an extract with a few new rows, even if some records are equal by chance", {
	tags: "slow",
}, async () => {
	// Without decimals, about one row in 20 equals another.
	const writeCoarse = (rows: readonly number[]) =>
		site.write(`coarse-${rows[0]}.csv`, writeRows(rows).replace(/(\d+)[.\d]*,(\d+)[.\d]*,/g, "$1,$2,"));
	await site.add("coarse", { path: await writeCoarse(numbers(LARGE, LARGE)), description: PLAIN });
	const extend = async (rows: readonly number[]) => site.extend("coarse", { path: await writeCoarse(rows) });

	for (const [known, added] of [
		[4, 1],
		[30, 3],
	] as const) {
		const rows = [...numbers(LARGE + known, known), ...numbers(3 * LARGE, added)];
		await expect(extend(rows)).rejects.toMatchObject({ code: "data.known_records" });
		expect((await extend(numbers(2 * LARGE + 100 * known, rows.length))).newAccount).toBe(true);
	}
});

it("refuses a delivery that begins with the last rows of the one before", { tags: "slow" }, async () => {
	const overlapping = numbers(LARGE - 30, 1000);
	await expect(deliver("large", overlapping)).rejects.toMatchObject({
		code: "data.known_records",
		message: expect.stringContaining("about 30 of delivery 1"),
	});
	expect((await deliver("large", overlapping.slice(30))).newAccount).toBe(true);
});

it("keeps the budget of replaced records that return among many new ones", { tags: "slow" }, async () => {
	await deliver("large", numbers(30, LARGE), { replace: { first: 1, last: 1 } });
	const rows = [...numbers(0, 30), ...numbers(2 * LARGE, 1000)];
	expect((await deliver("large", rows)).newAccount).toBe(false);
});

it("recognizes an extract whose columns were renamed, and one dropped", { tags: "slow" }, async () => {
	const { x, y } = PLAIN.features.columns;
	const widen = (text: string) =>
		text.replace(
			/^([\d.]+),([\d.]+),.*$/gm,
			(row, a, b) => `${row},${(a * b).toFixed(2)},${Math.round(a * 977) % 89}`,
		);
	const columns = { x, y, z: x, w: x };
	const wide = widen(writeRows(numbers(LARGE, LARGE))).replace("x,y,ill", "x,y,ill,z,w");
	await site.add("wide", {
		path: await site.write("wide.csv", wide),
		description: { ...PLAIN, features: { ...PLAIN.features, columns } },
	});

	const description = {
		...PLAIN,
		label: { ...PLAIN.label, column: "c" },
		features: { ...PLAIN.features, columns: { a: x, b: y, d: x } },
	};
	const addPart = async (name: string, rows: number[]) => {
		const text = widen(writeRows(rows)).replace("x,y,ill", "a,b,c,d,e").replace(/,\w+$/gm, "");
		return add(name, [], { path: await site.write(`${name}.txt`, text), description });
	};
	expect(await addPart("extract", numbers(LARGE + 100, 100))).toBe("wide");
	expect(await addPart("new", numbers(3 * LARGE, 100))).toBe("new");
});

it("keeps the budget of a few records that a correction left out", { tags: "slow" }, async () => {
	await deliver("large", numbers(10, LARGE), { replace: { first: 1, last: 1 } });
	expect((await deliver("large", numbers(2 * LARGE, 10))).newAccount).toBe(true);
	expect((await deliver("large", numbers(0, 10))).newAccount).toBe(false);
});

it("keeps one digest of a row for all replaced versions, and still knows each row", {
	tags: "slow",
}, async () => {
	for (const first of [100, 200, 300]) {
		await site.datasets.remove({ name: "large" });
		expect(await add("large", numbers(first, LARGE))).toBe("large");
	}
	await site.datasets.remove({ name: "large" });

	const stored = await site.store.collection(ROW_DIGESTS).list();
	expect(stored.map(({ digests }) => digests.byteLength / 8).sort((a, b) => a - b)).toEqual([
		100,
		100,
		100,
		LARGE,
	]);
	for (const first of [0, 150, 5000]) expect(await add(`from${first}`, numbers(first, 5))).toBe("large");
	expect(await add("other", numbers(2 * LARGE, 5))).toBe("other");
});

/** Leaves the sketches as they are for a table of over a million rows, or from an earlier release. */
async function dropDigests(): Promise<void> {
	const rows = site.store.collection(ROW_DIGESTS);
	for (const id of await Array.fromAsync(rows.keys())) await rows.delete(id);
}

it("reads the large table for a delivery if it has no digests of all rows", { tags: "slow" }, async () => {
	await dropDigests();
	await expect(deliver("large", numbers(7, 20))).rejects.toMatchObject({ code: "data.known_records" });
	expect((await deliver("large", numbers(LARGE, 20))).newAccount).toBe(true);
	await expect(deliver("large", numbers(50, 20))).rejects.toMatchObject({ code: "data.known_records" });

	await deliver("large", numbers(3 * LARGE, 300), { replace: { first: 1, last: 1 } });
	await expect(deliver("large", numbers(2 * LARGE, 20))).rejects.toThrow(/may be an extract.*--reason/);
	expect((await deliver("large", numbers(2 * LARGE, 20), { reason: "new" })).newAccount).toBe(true);
});

it.each(LOSSES.slice(1))(
	"assumes an extract without those digests if the large table %s, until the operator denies it",
	{ tags: "slow" },
	async (_, lose) => {
		await dropDigests();
		await lose();
		expect(await add("extract", numbers(0, 5))).toBe("large");
		expect(await add("enough", numbers(LARGE, 220))).toBe("enough");
		expect(await add("small", numbers(2 * LARGE, 190))).toBe("large");
		expect(await add("own", numbers(3 * LARGE, 20), { budgetOf: "own", reason: "another ward" })).toBe("own");
	},
);
