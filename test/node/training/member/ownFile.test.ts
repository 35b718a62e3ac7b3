/** Naming a file whose budget already protects persons. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { Datasets } from "#node/data/datasets.ts";
import { accountOf } from "#node/data/registered.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { matchGivenFile } from "#node/training/member/fileCheck.ts";
import { findEarlierMapping, prepareRegistration, registerFile } from "#node/training/member/ownFile.ts";
import { TASKS } from "#node/training/runs/tasks.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";

const folder = await mkdtemp(join(tmpdir(), "althing-"));
const [path, copy] = [join(folder, "visits.csv"), join(folder, "copy.csv")];
const columns = {
	dose: { kind: "number", bounds: [0, 1e4] },
	ill: { kind: "category", values: ["no", "yes"] },
};
let store: Store;
let datasets: Datasets;

/** @param isMeasured whether the dataset's measurement has run */
async function named(name: string, person: string, file: object, isMeasured = false) {
	const run = (task: keyof typeof TASKS, input: never) => TASKS[task](input);
	const parts = {
		datasets,
		run,
		ledger: { unattributed: [] },
		runs: { get: () => ({ isMeasured }) },
	} as never;
	const schema = datasetSchemaShape.parse({ name, person, features: { scale: "symmetric", columns } });
	const given = { path, ...file };
	const { mapping, header } = await matchGivenFile(parts, given, { schema, targets: ["ill"], ranges: [] });
	await registerFile(
		parts,
		await prepareRegistration(parts, given, schema, mapping, header),
		undefined as never,
	);
}

beforeAll(async () => {
	store = await openStore({ directory: join(folder, "store"), key: new Uint8Array(32) });
	const { journal, audit } = store;
	const defaults = { epsilon: 10, delta: 1e-5 };
	const budgets = new Budgets({ journal, audit, condensed: undefined, records: [], defaults });
	const settings = { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1, thresholdMiB: 10 };
	datasets = await Datasets.open(
		store,
		(name, records) => budgets.openAccount(name, records),
		() => [],
		settings,
	);

	const rows = Array.from(
		{ length: 300 },
		(_, i) => `p${i % 50},v${i},${(i * 7919) % 9973},${i % 5 ? "no" : "yes"}`,
	);
	for (const file of [path, copy]) await writeFile(file, ["patient,visit,dose,ill", ...rows].join("\n"));
	await named("own", "patient", {});
}, 120_000);

afterAll(async () => {
	await datasets.streams.stop();
	await store.close();
	await rm(folder, { recursive: true });
});

const REFUSAL = { code: "budget.unit", message: expect.stringContaining('"patient" instead of "visit"') };

it.each([
	["the proposal", "visit", {}],
	["a mapping", "patient", { mapping: { patient: "visit" } }],
	["the proposal, in a copy of the file", "visit", { path: copy }],
])("refuses another person column from %s", async (_, person, file) => {
	await expect(named("other", person, file)).rejects.toMatchObject(REFUSAL);
	expect(datasets.get("other")).toBeUndefined();
});

it("keeps a measured dataset when a mapping would change its persons", async () => {
	await expect(named("own", "patient", { mapping: { patient: "visit" } }, true)).rejects.toMatchObject(
		REFUSAL,
	);
	expect(datasets.require("own").persons).toBeDefined();
});

it("takes the same persons under another name, on the same budget", async () => {
	await named("same", "subject", { mapping: { subject: "patient" } });
	expect(accountOf(datasets.require("same"))).toBe("own");
});

it("finds the mapping that was accepted for a file, and none for its copy", async () => {
	await named("renamed", "case", { mapping: { case: "patient" } });
	const find = (file: string) => findEarlierMapping({ datasets } as never, { path: file });
	expect(await find(path)).toMatchObject({ case: { column: "patient" } });
	expect(await find(copy)).toBeUndefined();
});
