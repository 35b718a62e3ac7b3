import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { retireUnsafeSchemas } from "#node/data/measuring/unsafeSchemas.ts";
import { DATASETS, registeredSchema } from "#node/data/registered.ts";
import { openStore, type Store } from "#node/store/index.ts";

let folder: string;
let store: Store;

beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-unsafe-"));
	store = await openStore({ directory: join(folder, "store"), key: new Uint8Array(32) });
	const rows = Array.from(
		{ length: 60 },
		(_, i) => `${["west", "east", "north"][i % 3]},${i === 9 ? "secret" : "flu"},${i % 2 ? "yes" : "no"}`,
	);
	await writeFile(join(folder, "p.csv"), `ward,diagnosis,y\n${rows.join("\n")}\n`);
});
afterEach(async () => {
	await store.close();
	await rm(folder, { recursive: true, force: true });
});

const datasets = () => store.collection(DATASETS);
const at = (second: number) => new Date(Date.UTC(2026, 0, 1, 0, 0, second)).toISOString();
const category = (...values: string[]) => ({ kind: "category", values });
const ANY_AGE = { kind: "number", bounds: [-3e38, 3e38], missing: 0 };
const IN_FILE_ORDER = { ward: category("west", "east", "north"), diagnosis: category("flu", "secret") };

async function register(key: string, columns: object, second = 0) {
	const label = { kind: "class", column: "y", classes: ["no", "yes"] };
	const dataset = registeredSchema.parse({
		name: "p",
		path: join(folder, "p.csv"),
		source: "inline",
		description: { name: "p", label, features: { scale: "symmetric", columns } },
		splitKey: new Uint8Array(32).fill(7),
		split: "raw/columns",
		content: "records",
		account: "first",
		trainingRows: 48,
		heldOutRows: 12,
		columns: Object.keys(columns),
		addedAt: at(second),
	});
	await datasets().put(key, dataset);
	return dataset;
}

function askHistogram(second: number) {
	const cost = { epsilonConsumed: 0.1, deltaConsumed: 1e-6, utilityMetrics: {}, durationMs: 1 };
	const asked = {
		id: "query-1/train",
		budgetId: "p",
		mechanism: "discrete Gaussian",
		parameters: { query: "histogram" },
	};
	return store.mechanismExecutions.put(asked.id, { ...asked, ...cost, executedAt: at(second) });
}

it.each([
	["a provisional schema with bounds", () => register("p", { age: ANY_AGE, ...IN_FILE_ORDER })],
	["a provisional schema of categories alone", () => register("p", IN_FILE_ORDER)],
	[
		"a measured schema in the file's order",
		async () => {
			await register("removed/p", { age: ANY_AGE, ...IN_FILE_ORDER });
			await askHistogram(1);
			return register("p", { age: { kind: "number", bounds: [16, 128] }, ward: IN_FILE_ORDER.ward }, 2);
		},
	],
	[
		"a measured schema with a row number",
		async () => {
			await register("removed/p", { "column 1": ANY_AGE });
			await askHistogram(1);
			return register("p", { "column 1": { kind: "number", bounds: [0, 64] } }, 2);
		},
	],
])("removes %s, and keeps what ties the records to their budget", async (_, leave) => {
	const { description: _schema, ...kept } = await leave();
	expect(await retireUnsafeSchemas(store)).toEqual(["p"]);
	const left = await Array.fromAsync(datasets().entries());
	expect(left).toMatchObject([["removed/p", kept]]);
	expect(JSON.stringify(left.map(([, { description }]) => description))).not.toMatch(/secret|west/);
});

it.each([
	["with public bounds", { age: { kind: "number", bounds: [0, 110] }, ...IN_FILE_ORDER }],
	[
		"with sorted categories",
		{ ward: category("east", "north", "west"), diagnosis: category("flu", "secret") },
	],
	["with a short list that has the file's order by chance", { ward: IN_FILE_ORDER.ward }],
])("leaves an operator's schema %s", async (_, columns) => {
	const dataset = await register("p", columns);
	expect(await retireUnsafeSchemas(store)).toEqual([]);
	expect(await datasets().list()).toEqual([dataset]);
});

it("leaves an operator's schema that replaced a provisional one, and clears the provisional one", async () => {
	await register("removed/p", { age: ANY_AGE, ...IN_FILE_ORDER });
	await askHistogram(1);
	const dataset = await register(
		"p",
		{ age: { kind: "number", bounds: [0, 110] }, ward: IN_FILE_ORDER.ward },
		2,
	);
	expect(await retireUnsafeSchemas(store)).toEqual([]);
	expect(await datasets().get("p")).toEqual(dataset);
	expect(JSON.stringify(await datasets().get("removed/p"))).not.toContain("secret");
});

it("looks at a store once, so that it never judges a schema that was added later", async () => {
	await retireUnsafeSchemas(store);
	await register("p", IN_FILE_ORDER);
	expect(await retireUnsafeSchemas(store)).toEqual([]);
});
