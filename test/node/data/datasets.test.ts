/** Registering data sets: what the operator is told, what is refused, and which records keep their part and budget. */
import { appendFile, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import type { SplitRecords } from "#node/budget/budgets.ts";
import { Datasets } from "#node/data/datasets.ts";
import { openStore, type Store } from "#node/store/index.ts";
import type { Trainers } from "#node/trainers/trainers.ts";
import { keysSchema } from "#src/data/keys/keyForms.ts";

const description = {
	name: "patients",
	label: { kind: "class", column: "ill", classes: [false, true] },
	features: {
		scale: "unit",
		columns: { weight: { kind: "number", bounds: [0, 300] }, age: { kind: "number", bounds: [0, 120] } },
	},
};
const ROWS = Array.from({ length: 60 }, (_, i) => [40 + i, 20 + ((7 * i) % 70), i % 3 === 0]);
const context = (role: CallContext["caller"]["role"]): CallContext => ({
	caller: { tokenId: "t", tokenName: "t", role },
	signal: new AbortController().signal,
});

let folder: string;
let store: Store;
let datasets: Datasets;
let accounts: { readonly dataset: string; readonly records: SplitRecords }[];

/** Of a trainer that holds records. */
const survey = async () => ({ trainingRows: 40, heldOutRows: 10, content: "ab".repeat(32) });

async function open(thresholdMiB = 1): Promise<void> {
	datasets = await Datasets.open(
		store,
		async (dataset, records) => {
			accounts.push({ dataset, records });
			return records.sameAs ?? dataset;
		},
		() => [],
		{ batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1, thresholdMiB },
		() => ({ jobs: { survey, requireGranted() {} } }) as unknown as Trainers,
	);
}

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-datasets-"));
});
beforeEach(async () => {
	accounts = [];
	store = await openStore({ directory: await mkdtemp(join(folder, "store-")), key: new Uint8Array(32) });
	await open();
});
afterEach(async () => {
	await datasets.streams.stop();
	await store.close();
});
afterAll(() => rm(folder, { recursive: true }));

async function file(name: string, rows: readonly unknown[][] = ROWS, header = ["weight", "age", "ill"]) {
	const path = join(folder, name);
	await writeFile(path, [header, ...rows].map((row) => row.join(";")).join("\r\n"));
	return path;
}

it("ends with what was found, for the operator alone", { tags: "slow" }, async () => {
	const rows = ROWS.map(([weight, age]) => [weight, age, "false"]);
	const added = await datasets.add({
		name: "patients",
		path: await file("a.csv", [[500, 130, "false"], ...rows]),
		description,
	});
	expect(added).toMatchObject({ rows: 61, features: 2, classes: 2 });
	expect(added.warnings).toBeUndefined();
	expect(added.summary).toMatchObject({ rows: 61, unseenClasses: ["true"] });
	expect(added.summary?.columns.map(({ name, outside }) => [name, outside])).toEqual([
		["weight", 1],
		["age", 1],
		["ill", 0],
	]);
	expect((await datasets.show({ name: "patients" }, context("admin"))).summary).toEqual(added.summary);
	const shown = await datasets.show({ name: "patients" }, context("data_scientist"));
	expect(shown).not.toHaveProperty("summary");
	expect(shown.records).toMatchObject({ label: { column: "ill", classes: ["false", "true"] } });
});

it("shows found formats, and those that `train` may have found, to the operator alone", {
	tags: "slow",
}, async () => {
	const { weight, age } = description.features.columns;
	const columns = { weight: { ...weight, missing: 70, unreadable: "missing" }, age };
	const formats = { weight: { decimal: "comma" }, age: { decimal: "point" } } as const;
	await datasets.add({
		name: "patients",
		path: await file("commas.csv", [["70,5", 30, "false"], ...ROWS]),
		description: { ...description, features: { scale: "unit", columns } },
		formats,
	});
	const own = await datasets.show({ name: "patients" }, context("admin"));
	expect(own).toMatchObject({ stated: { formats }, formats: [{ column: "weight" }, { column: "age" }] });
	for (const role of ["data_scientist", "privacy_officer", "auditor"] as const) {
		const shown = await datasets.show({ name: "patients" }, context(role));
		expect(shown.stated).toEqual({ formats: { age: formats.age } });
		expect(JSON.stringify(shown)).not.toMatch(/"comma"|line \d/);
	}
});

it("refuses values that the description hardly means, unless they are accepted", {
	tags: "slow",
}, async () => {
	const inGrams = await file(
		"grams.csv",
		ROWS.map(([weight, ...others]) => [Number(weight) * 1000, ...others]),
	);
	const request = { name: "patients", path: inGrams, description };
	await expect(datasets.add(request)).rejects.toMatchObject({
		code: "data.unlikely_values",
		message: expect.stringMatching(/"weight" are outside its public bounds.*--accept/),
	});
	expect(accounts).toEqual([]);
	const accepted = await datasets.add({ ...request, accept: true });
	expect(accepted.warnings).toEqual([expect.stringContaining('"weight"')]);
});

it("names all columns that a file lacks or has beyond its description", { tags: "slow" }, async () => {
	const path = await file("renamed.csv", ROWS, ["Weight (kg)", "ward", "ill"]);
	await expect(datasets.add({ name: "patients", path, description })).rejects.toMatchObject({
		code: "data.wrong_columns",
		message: expect.stringMatching(
			/"weight" is missing, and "Weight \(kg\)".*"age" is missing.*"ward" is not in the schema/,
		),
	});
});

it("deals records once: the same file, another name, another order, another description", {
	tags: "slow",
}, async () => {
	await datasets.add({ name: "first", path: await file("first.csv"), description });
	const { train } = await datasets.parts("first");
	const turned = { ...description, features: { ...description.features, scale: "symmetric" } };
	const again = await datasets.add({
		name: "second",
		path: await file("second.csv", ROWS.toReversed()),
		description: turned,
	});
	expect(again.warnings).toEqual([expect.stringContaining("shares its budget")]);
	const weights = (values: Float32Array) => values.filter((_, i) => i % 2 === 0);
	const other = (await datasets.parts("second")).train;
	expect([...weights(other.features)].map((value) => Math.round((value + 1) * 150)).reverse()).toEqual(
		[...weights(train.features)].map((value) => Math.round(value * 300)),
	);
	await datasets.remove({ name: "first" });
	await open();
	await datasets.add({ name: "third", path: await file("first.csv"), description });
	const [one, two, three] = accounts;
	expect([two!.records.sameAs, three!.records.sameAs]).toEqual(["first", "second"]);
	expect(new Set([one, two, three].map((account) => account!.records.dealing)).size).toBe(1);
});

it("gives records that a trainer holds one budget and one dealing, under whatever names", {
	tags: "core",
}, async () => {
	const held = { name: "held-v1", label: description.label, features: { heldBy: "trainer" } };
	const path = "trainer://ward";
	await datasets.add({ name: "first", path, description: held });
	const again = await datasets.add({ name: "second", path, description: held });
	expect(again.warnings).toEqual([expect.stringContaining("shares its budget")]);
	expect(accounts.map(({ records }) => records.sameAs)).toEqual([undefined, "first"]);
	expect(new Set(accounts.map(({ records }) => records.dealing)).size).toBe(1);
});

it("holds small files in memory, whatever they are packed into, and reads large ones in passes", {
	tags: "slow",
}, async () => {
	const path = await file("small.csv");
	expect(await datasets.add({ name: "small", path, description })).not.toHaveProperty("streamed");
	expect(await datasets.parts("small")).toBe(await datasets.parts("small"));
	await datasets.streams.stop();
	await open(0.0001);
	expect(await datasets.add({ name: "large", path, description })).toMatchObject({ streamed: true });
	expect(() => datasets.requireInMemory("large", "tuning")).toThrow(
		expect.objectContaining({ code: "data.cannot_stream" }),
	);
});

it("trains on a dataset with a key as on one that ignores that column", { tags: "slow" }, async () => {
	const rows = ROWS.map((row, i) => [...row, `P${i % 50}`]);
	const path = await file("keyed.csv", rows, ["weight", "age", "ill", "patient"]);
	await datasets.add({
		name: "ignored",
		path,
		person: false,
		description: { ...description, ignore: ["patient"] },
	});
	const added = await datasets.add({
		name: "keyed",
		path,
		person: false,
		description: { ...description, key: "patient" },
	});
	const parts = await datasets.parts("keyed");
	expect(parts.train.columns).toEqual(["weight", "age"]);
	expect([parts.train.rows + parts.heldOut.rows, parts.heldOut.rows]).toEqual([60, added.heldOutRows]);
	expect(parts).toEqual(await datasets.parts("ignored"));
});

it("gives no training records of a dataset without a label", { tags: "slow" }, async () => {
	const unlabeled = { ...description, key: "ill", label: { kind: "none" } };
	await datasets.add({ name: "unlabeled", path: await file("unlabeled.csv"), description: unlabeled });
	await expect(datasets.parts("unlabeled")).rejects.toThrow(/has no label/);
});

it("reads only the keys of a streamed dataset", { tags: "slow" }, async () => {
	await open(0.0001);
	const { label: _, ...others } = description;
	const keyed = { ...others, key: "ill", label: { kind: "none" } };
	const path = await file("keyed.csv", [...ROWS, [1, 2, ""]]);
	expect(await datasets.add({ name: "keyed", path, description: keyed })).toMatchObject({ streamed: true });
	const told = { self: true, other: true };
	const hashing = { context: new Uint8Array(32), forms: keysSchema.parse({}) };
	const request = { directory: folder, maximumRecords: 100, noise: null, place: 0, told, ...hashing };
	const listed = await datasets.streams.overKeys(datasets.source("keyed"), { kind: "list", request });
	expect(listed).toEqual({ keys: 100, added: 0, records: 61, unreadable: 1 });
	const columns = Object.keys(keyed.features.columns);
	const summed = (column: string) => {
		const sum = { steps: 10, value: { column, largest: 1e-6 } };
		return datasets.streams.overKeys(datasets.source("keyed"), {
			kind: "list",
			request: { ...request, sum },
		});
	};
	expect(await summed(columns[0] as string)).toMatchObject({ keys: 1000, records: 61 });
	await expect(summed("no such")).rejects.toMatchObject({ code: "psi.no_column" });
	const { stream } = datasets.forAdmission("keyed")!;
	expect(stream?.refusal({ kind: "keys" })).toBeUndefined();
	expect(stream?.refusal({ kind: "none", because: "" })).toMatchObject({ code: "data.cannot_stream" });
});

it("notices a file that has changed, held in memory or not", { tags: "slow" }, async () => {
	const path = await file("changing.csv");
	await datasets.add({ name: "held", path, description });
	await datasets.parts("held");
	await appendFile(path, "\r\n1;2;true");
	await expect(datasets.parts("held")).rejects.toMatchObject({ code: "data.changed" });
	await expect(datasets.requireUnchanged("held")).rejects.toMatchObject({ code: "data.changed" });
});

it("logs the statement of a new dataset with its registration, and none if the dataset is refused", async () => {
	const path = join(folder, "stated.csv");
	await writeFile(path, ["weight,age,ill", ...ROWS.map((row) => row.join(","))].join("\n"));
	const statement = { purpose: "Research", legalBasis: "public_task" } as const;
	const stated = () => store.audit.latest(9, { types: ["processing.stated"] });
	await expect(
		datasets.add({ name: "stated", path: `${path}.gone`, description, statement }),
	).rejects.toThrow();
	expect(await stated()).toEqual([]);
	await datasets.add({ name: "stated", path, description, statement }, context("admin"));
	expect(await stated()).toMatchObject([{ dataset: "stated", actor: "t", facts: statement }]);
});

it("warns of a name that no job can use", { tags: "slow" }, async () => {
	const added = await datasets.add({ name: "trial_v1.2", path: await file("named.csv"), description });
	expect(added.warnings).toEqual([expect.stringContaining("add it as trial-v1-2 instead")]);
});
