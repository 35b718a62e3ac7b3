/** Datasets with a person column: real files, a real store and a real ledger. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import { type DatasetDetail, datasetDetail } from "#node/api/data/datasets.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { SketchStore } from "#node/data/accounts/sketchStore.ts";
import { dataUsed } from "#node/data/auditEntries.ts";
import { Datasets } from "#node/data/datasets.ts";
import { SMALL_SAMPLE } from "#node/data/overlap/personSketch.ts";
import { accountOf, splitIdOf } from "#node/data/registered.ts";
import { withPublicCounts } from "#node/rpc/visibility/publicValues.ts";
import { visibleResult } from "#node/rpc/visibility/visibility.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { personCount } from "#src/data/persons/drawRows.ts";

const SCHEMA = {
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["0", "1"] },
	features: {
		scale: "none",
		columns: { who: { kind: "number", bounds: [0, 1e6] }, dose: { kind: "number", bounds: [0, 1e6] } },
	},
};
const BY_PERSON = { ...SCHEMA, person: "patient_id" };

let folder: string;
let store: Store;
let datasets: Datasets;
const units = new Map<string, string | undefined>();

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-persons-"));
	store = await openStore({ directory: join(folder, "store"), key: new Uint8Array(32) });
	const { journal, audit } = store;
	const budgets = new Budgets({
		journal,
		audit,
		condensed: undefined,
		records: [],
		defaults: { epsilon: 10, delta: 1e-5 },
	});
	const settings = { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1, thresholdMiB: 0.1 };
	const openAccount: Parameters<typeof Datasets.open>[1] = (name, records) => {
		units.set(name, records.unit);
		return budgets.openAccount(name, records);
	};
	datasets = await Datasets.open(store, openAccount, () => [], settings);
});
afterAll(async () => {
	await datasets.streams.stop();
	await store.close();
	await rm(folder, { recursive: true });
});

const range = (first: number, length: number) => Array.from({ length }, (_, i) => first + i);
let doses = 0;
/** New rows for these persons. The feature `who` repeats the id, so that a test can find the person. */
const visits = (ids: readonly number[]) =>
	ids.map((id) => `${id},${id},${(doses++ * 7919) % 999_983},${id % 2}`);

async function add(name: string, lines: readonly string[], more: object = {}, column = "patient_id") {
	const path = join(folder, `${name}.csv`);
	await writeFile(path, [`${column},who,dose,ill`, ...lines].join("\n"));
	return datasets.add({ name, path, description: BY_PERSON, ...more });
}

async function heldOutOf(name: string): Promise<Set<number>> {
	const { heldOut } = await datasets.parts(name);
	return new Set(heldOut.features.filter((_, i) => i % 2 === 0));
}

const identityOf = (name: string) => [accountOf(datasets.require(name)), splitIdOf(datasets.require(name))];

it("shows others nothing of a person with 1,000 rows", { tags: "slow" }, async () => {
	const lines = visits([...range(1, 300), ...range(1, 300)]);
	const seenByOthers = async () => {
		const caller = { tokenId: "t", tokenName: "t", role: "data_scientist" } as const;
		const context: CallContext = { caller, signal: new AbortController().signal };
		const whole = withPublicCounts(await datasets.show({ name: "large" }, context));
		const method = { name: "data.show", result: datasetDetail };
		const { addedAt: _, ...shown } = visibleResult(method, whole, caller.role) as DatasetDetail;
		const { trainingRows, heldOutRows, stream } = datasets.forAdmission("large")!;
		const entry = dataUsed(datasets.require("large"), "job", {});
		return { shown, trainingRows, heldOutRows, stream, entry, total: datasets.totalRecords() };
	};
	// The capacity takes the place of the rounded number of persons, which may change.
	const added = await add("large", [...lines, ...visits(Array(1000).fill(999))], { capacity: 400 });
	expect(added).toMatchObject({
		rows: 1600,
		persons: 301,
		summary: { persons: { count: 301, medianRows: 2, maxRows: 1000 } },
	});
	expect(units.get("large")).toBe("person");
	expect(datasets.forAdmission("large")!.publicRows).toBe(1600);
	const { train, heldOut } = await datasets.parts("large");
	expect([personCount(train) + personCount(heldOut), personCount(await datasets.records("large"))]).toEqual([
		301, 301,
	]);
	const [before, identity, tested] = [await seenByOthers(), identityOf("large"), await heldOutOf("large")];
	expect(before).toMatchObject({
		shown: { rows: 400, persons: 400 },
		entry: { facts: { recordsAtMost: 400, unit: "person" } },
	});

	await datasets.remove({ name: "large" });
	await add("large", lines, { capacity: 400 });
	expect(await seenByOthers()).toEqual(before);
	expect(identityOf("large")).toEqual(identity);
	tested.delete(999);
	expect(await heldOutOf("large")).toEqual(tested);
});

it("gives new rows of the same persons the same budget and split", { tags: ["slow", "core"] }, async () => {
	await add("january", visits(range(1000, 100)));
	const february = await add("february", visits(range(1080, 100)));
	expect(february.warnings?.join()).toContain("Its persons overlap those of dataset january");
	expect(identityOf("february")).toEqual(identityOf("january"));
	const inBoth = async (name: string) => [...(await heldOutOf(name))].filter((id) => id >= 1080 && id < 1100);
	expect(await inBoth("february")).toEqual(await inBoth("january"));
	await add("march", visits(range(1179, 100)));
	expect(identityOf("march")[0]).toBe("january");
	expect(identityOf("march")[1]).not.toBe(identityOf("january")[1]);
	await add("strangers", visits(range(1279, 100)));
	expect(identityOf("strangers")[0]).toBe("strangers");
	await add("unrelated", visits(range(1000, 50)), { budgetOf: "unrelated", reason: "Other persons" });
	expect(identityOf("unrelated")[0]).toBe("unrelated");
});

it("starts a new split if a name's ids are all replaced", { tags: "slow" }, async () => {
	await add("renamed", visits(range(2000, 50)));
	const [account, split] = identityOf("renamed");
	await datasets.remove({ name: "renamed" });
	await add("renamed", visits(range(3000, 50)));
	expect(identityOf("renamed")).toEqual([account, expect.not.stringMatching(`^${split}$`)]);
});

it("does not continue the split of new pseudonyms with the old ones", { tags: "slow" }, async () => {
	await add("recoded", visits(range(6000, 50)));
	await datasets.remove({ name: "recoded" });
	await add("recoded", visits(range(7000, 50)));
	await add("oldIds", visits(range(6000, 50)));
	const [account, split] = identityOf("recoded");
	expect(identityOf("oldIds")[0]).toBe(account);
	expect(identityOf("oldIds")[1]).not.toBe(split);
	await datasets.remove({ name: "recoded" });
	await add("recoded", visits(range(6000, 50)));
	expect(identityOf("recoded")).toEqual(identityOf("oldIds"));
});

it("recognizes the same file with and without its person, and stops without a choice", {
	tags: "slow",
}, async () => {
	const lines = visits([...range(4000, 60), ...range(4000, 60)]);
	const description = { ...SCHEMA, ignore: ["patient_id"] };
	await expect(add("rows", lines, { description })).rejects.toMatchObject({ code: "data.choose_unit" });
	const byRow = await add("rows", lines, { description: { ...description, person: false } });
	expect(byRow.warnings?.join()).toMatch(/"patient_id" looks like an identifier.*`person: patient_id`/);
	const byPerson = await add("persons", lines);
	expect(byPerson.warnings?.join()).not.toContain("looks like");
	expect(identityOf("persons")[0]).toBe("rows");
	expect(identityOf("persons")[1]).not.toBe(identityOf("rows")[1]);
	expect([units.get("rows"), units.get("persons")]).toEqual([undefined, "person"]);
});

it("leaves streaming to the operator, and counts persons against the capacity", {
	tags: "slow",
}, async () => {
	const lines = visits(range(0, 7000).map((row) => 5000 + (row % 50)));
	await expect(add("streamed", lines)).rejects.toMatchObject({ code: "data.needs_stream" });
	await expect(add("streamed", lines, { stream: true, capacity: 49 })).rejects.toThrow(/has 50 persons/);
	expect(await add("streamed", lines, { stream: true })).toMatchObject({ streamed: true, persons: 50 });
	const { trainingRows, heldOutRows } = datasets.forAdmission("streamed")!;
	expect([50, 60]).toContain(trainingRows + heldOutRows);
});

it("tells how to add other persons whose ids occur under two budgets", { tags: "slow" }, async () => {
	await add("firstTrial", visits(range(8000, 50)));
	await add("secondTrial", visits(range(8050, 50)));
	const lines = visits(range(8000, 100));
	await expect(add("thirdTrial", lines)).rejects.toThrow("`--budget-of thirdTrial --reason TEXT`");
	await add("thirdTrial", lines, { budgetOf: "thirdTrial", reason: "Other persons" });
	expect(identityOf("thirdTrial")[0]).toBe("thirdTrial");
});

const AS_KEY = { description: { ...SCHEMA, key: "patient_id" } };
const IGNORED = { description: { ...SCHEMA, ignore: ["patient_id"], person: false } };

it.each([
	["key", 10_000, AS_KEY, {}],
	["ignored", 11_000, IGNORED, {}],
	["laterKey", 12_000, {}, AS_KEY],
	["laterIgnored", 13_000, {}, IGNORED],
])(
	"follows one returning person if a dataset has no person column: %s",
	{ tags: "slow" },
	async (name, from, first, second) => {
		await add(name, visits(range(from, 100)), first);
		await datasets.remove({ name });
		await rm(join(folder, `${name}.csv`));
		await add(`${name}Others`, visits(range(from + 500, 100)), second);
		await add(`${name}Again`, visits(range(from + 99, 100)), second);
		expect([identityOf(`${name}Others`)[0], identityOf(`${name}Again`)[0]]).toEqual([`${name}Others`, name]);
	},
);

it("takes a plain id for a person's only if another dataset says so", { tags: "slow" }, async () => {
	await add("plain", visits(range(17_000, 100)), { description: { ...SCHEMA, key: "id" } }, "id");
	await add("otherName", visits(range(17_000, 10)));
	await add("sameName", visits(range(17_099, 100)), { description: { ...SCHEMA, person: "id" } }, "id");
	expect([identityOf("otherName")[0], identityOf("sameName")[0]]).toEqual(["otherName", "plain"]);
});

it("keeps datasets of single rows apart, whatever ids they share", { tags: "slow" }, async () => {
	await add("labs", visits(range(14_000, 100)), AS_KEY);
	// Rows that agreed in every column but the dose would be an edited copy, so the labels differ too.
	const relabeled = visits(range(14_000, 100)).map((line) =>
		line.replace(/.$/, (ill) => `${1 - Number(ill)}`),
	);
	await add("drugs", relabeled, AS_KEY);
	expect(identityOf("drugs")[0]).toBe("drugs");
});

/** Leaves a dataset's sketch with the ids that release 0.5.0 kept. */
async function dropIds(name: string): Promise<void> {
	const sketches = new SketchStore(store);
	for (const { sketch, ...records } of await Array.fromAsync(sketches.all(name))) {
		const digests = sketch.persons?.digests;
		const persons = digests && { threshold: digests[SMALL_SAMPLE]!, digests: digests.slice(0, SMALL_SAMPLE) };
		await sketches.put(records, { ...sketch, persons, ids: undefined });
	}
}

it("compares all ids of a large dataset, also of one from an earlier release", { tags: "slow" }, async () => {
	await add("registry", visits(range(100_000, 2 * SMALL_SAMPLE)), { stream: true });
	await dropIds("registry");
	await add("trial", visits(range(9000, 50)));
	expect(identityOf("trial")[0]).toBe("trial");
	for (const id of range(100_000, 3)) {
		const added = await add(`with${id}`, visits([id]).concat(visits(range(id * 5 + (id % 10) * 100, 30))));
		expect(added.warnings?.join()).toContain("Its persons overlap those of dataset registry");
	}
});

it("reads the ids that an earlier release left out, and shares the budget if it cannot", {
	tags: "slow",
}, async () => {
	await add("old", visits(range(15_000, 100)), IGNORED);
	await dropIds("old");
	await add("newcomers", visits(range(15_500, 100)));
	await add("returning", visits(range(15_099, 100)));
	expect([identityOf("newcomers")[0], identityOf("returning")[0]]).toEqual(["newcomers", "old"]);

	await dropIds("old");
	await rm(join(folder, "old.csv"));
	const doubted = await add("doubted", visits(range(16_000, 100)));
	expect(doubted.warnings?.join()).toMatch(/may have persons of dataset old.*--budget-of doubted/);
	expect(identityOf("doubted")[0]).toBe("old");
});
