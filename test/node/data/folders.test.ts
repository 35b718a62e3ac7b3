/** A folder of files gives the same results as its records in one file. */
import { writeFileSync } from "node:fs";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { Datasets } from "#node/data/datasets.ts";
import { accountOf } from "#node/data/registered.ts";
import { FolderLayout } from "#node/data/sources/folders/layout.ts";
import { listFolder } from "#node/data/sources/folders/listing.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { isSeparable } from "#node/data/streaming/shards.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { treeJob } from "../../src/techniques/trees/training/treeJobs.ts";
import { SETTINGS } from "./reading.ts";

const columns = { age: { kind: "number", bounds: [0, 120] }, year: { kind: "number", bounds: [2020, 2030] } };
const label = { kind: "class", column: "ill", classes: ["no", "yes"] };
const plain = { name: "visits", label, features: { scale: "unit", columns } };
const description = { ...plain, ignore: ["id"] };
const HEADER = "id,age,ill,year\n";
const COUNT = { kind: "count", where: [{ column: "ill", equals: "yes" }], privacy: { epsilon: 1 } };

let root: string;
let budgets: Budgets;
let store: Store;
let datasets: Datasets;

async function restart(): Promise<void> {
	await datasets?.streams.stop();
	datasets = await Datasets.open(store, budgets.openAccount.bind(budgets), () => [], {
		...SETTINGS,
		thresholdMiB: 1,
		parallelFiles: 2,
	});
}

async function write(name: string, files: Record<string, string>): Promise<string> {
	for (const [file, text] of Object.entries(files)) {
		await mkdir(dirname(join(root, name, file)), { recursive: true });
		await writeFile(join(root, name, file), text);
	}
	return join(root, name);
}

async function add(name: string, more: object = {}) {
	const path = join(root, name);
	const added = await datasets.add({ name, path, description, accept: true, stream: true, ...more });
	if (!added.reading) return added;
	// On a busy machine, the registration continues in the background.
	const show = () => datasets.show({ name }, { caller: { role: "admin" } } as never);
	await vi.waitUntil(async () => !(await show()).reading, { timeout: 120_000 });
	return show();
}

const count = async (name: string, query: object = COUNT) =>
	(await datasets.streams.sums(datasets.source(name), query as never)).totals[0]! / VALUE_STEPS;
const job = (name: string, keys: object) =>
	resolveSpecification(
		checkAnyJob({ name, data: { set: name }, ...keys }),
		datasets.require(name).description,
	);

function tally(name: string, keys: object = {}) {
	const schema = effectiveSchema(datasets.require(name).description, derivationKeys.parse(keys), "model");
	const spec = job(name, {
		technique: "federated_learning",
		model: { kind: "logistic_regression" },
		training: { algorithm: "fedsgd", rounds: 1 },
		privacy: { mechanism: "none" },
	}) as ResolvedJobSpec;
	const shape = {
		classes: 2,
		bounds: [0, 1],
		scoreBins: 16,
		groups: 0,
		sites: 0,
		hasReference: false,
	} as const;
	const models = [{ spec, parameters: Float32Array.of(10, 1, -5) }];
	return datasets.streams.tally(datasets.source(name, schema), { models, by: undefined, shape, site: -1 });
}

/** Compares the folder NAME with the file NAME-file. */
async function expectSame(name: string): Promise<void> {
	const file = datasets.require(`${name}-file`);
	const { fingerprint, split, splitKey, trainingRows, heldOutRows } = file;
	expect(datasets.require(name)).toMatchObject({ fingerprint, split, splitKey, trainingRows, heldOutRows });
	expect(accountOf(datasets.require(name))).toBe(accountOf(file));
	expect(await datasets.parts(name)).toEqual(await datasets.parts(file.name));
	for (const keys of [{}, { where: "age > 50" }])
		expect(await tally(name, keys)).toEqual(await tally(file.name, keys));
	if (file.persons !== undefined) return;
	for (const keys of [{}, { where: "age > 50" }]) {
		const schema = effectiveSchema(file.description, derivationKeys.parse(keys), "model");
		const spec = treeJob(file.description, { kind: "boosted_trees", depth: 2 }, { training: { rounds: 3 } });
		expect(spec.privacy.samplingRate).toBe(1);
		const { state } = trainTrees(spec, [await datasets.parts(name)]);
		const sums = (of: string) =>
			datasets.streams.histograms(of, { set: datasets.source(of, schema), spec, round: 2, state });
		expect(await sums(name)).toEqual(await sums(file.name));
		await datasets.streams.forget(file.name);
		const canceled = sums(name).catch((error) => error.code);
		await datasets.streams.forget(name);
		expect(["data.pass_ended", "workers.crashed"]).toContain(await canceled);
	}
}

beforeAll(async () => {
	root = await mkdtemp(join(tmpdir(), "althing-folders-"));
	store = await openStore({ directory: join(root, "store"), key: new Uint8Array(32) });
	const { journal, audit } = store;
	budgets = new Budgets({
		journal,
		audit,
		condensed: undefined,
		records: [],
		defaults: { epsilon: 10, delta: 1e-5 },
	});
	await restart();
});
afterAll(async () => {
	await datasets.streams.stop();
	await store.close();
	await rm(root, { recursive: true });
});

describe("a folder", { tags: "slow" }, () => {
	it.each(["parquet", "csv"])("of partitioned %s equals one file", async (format) => {
		const engine = await DuckDBInstance.create(":memory:", { threads: "1" });
		const connection = await engine.connect();
		const rows = `(SELECT '${format}' || i AS id, 20 + i / 8 AS age, if(i % 3 = 0, 'yes', 'no') AS ill, 2021 + i // 200 AS year FROM range(600) t(i))`;
		await connection.run(`COPY ${rows} TO '${root}/${format}' (FORMAT ${format}, PARTITION_BY year)`);
		await connection.run(`COPY ${rows} TO '${root}/${format}-file' (FORMAT ${format})`);
		connection.closeSync();
		engine.closeSync();
		await write(format, { _SUCCESS: "{}", "year=2021/.part.crc": "x", "empty.csv": "" });
		await add(`${format}-file`);
		await add(format);
		await expectSame(format);
		expect(await count(format)).toBe(200);
		// One partition lacks the column `year`, and still shares the budget.
		const narrow = { ...description, features: { scale: "unit", columns: { age: columns.age } } };
		await add(`${format}-2022`, { path: join(root, format, "year=2022"), description: narrow });
		expect(accountOf(datasets.require(`${format}-2022`))).toBe(accountOf(datasets.require(format)));
		const set = datasets.source(format);
		expect(isSeparable(set)).toBe(true);

		const older = effectiveSchema(set.description, derivationKeys.parse({ where: "age > 0" }), "model");
		for (const extra of [0, 1])
			for (const [part, rows] of [
				["train", set.trainingRows],
				["all", set.trainingRows + set.heldOutRows],
			] as const)
				expect(await datasets.streams.reaches(datasets.source(format, older), rows + extra, part)).toBe(
					extra === 0,
				);
		expect(await count(format, { ...COUNT, where: [{ column: "YEAR", equals: 2022 }] })).toBe(200);
		await expect(count(format, { ...COUNT, where: [{ column: "id", equals: 1 }] })).rejects.toMatchObject({
			code: "query.unknown_column",
		});

		const source = await openLocation(set.location, set.description, SETTINGS);
		const firsts: unknown[] = [];
		for await (const { first, columns } of source.chunks((await source.parts!())!.toReversed()))
			firsts.push([first, columns[0]![0], columns[1]![0]]);
		await source.close();
		expect(firsts).toEqual([
			[400, 70, 2023],
			[200, 45, 2022],
			[0, 20, 2021],
		]);
	});

	it.each([
		["repeats", { ...description, person: false }],
		["persons", { ...plain, person: "id" }],
	])("splits %s across files as in one file", async (name, schema) => {
		const rows = Array.from(
			{ length: 100 },
			(_, i) => `${name}${i},${i},${i % 2 ? "yes" : "no"},2025\n`,
		).join("");
		await write(name, { "a.csv": HEADER + rows, "b.csv": HEADER + rows });
		await write("", { [`${name}-file`]: HEADER + rows + rows });
		await add(`${name}-file`, { description: schema });
		expect(JSON.stringify(await add(name, { description: schema }))).toContain("b.csv has 100 of a.csv");
		await expectSame(name);
		const canceled = datasets.streams.sums(datasets.source(name), COUNT as never, "job");
		void datasets.streams.forget("job");
		await expect(canceled).rejects.toMatchObject({ code: "data.pass_ended" });
		if (name === "persons")
			expect(await count(name, { ...COUNT, privacy: { epsilon: 1, unit: "person", rowsPerPerson: 1 } })).toBe(
				50,
			);
	});

	it("shares the budget of one of its files", { tags: "core" }, async () => {
		const rows = (from: number) =>
			HEADER + Array.from({ length: 300 }, (_, i) => `v${from + i},${(from + i) / 7},no,2029\n`).join("");
		await add("half", { path: join(await write("both", { "a.csv": rows(0), "b.csv": rows(300) }), "b.csv") });
		await add("both");
		expect(accountOf(datasets.require("both"))).toBe(accountOf(datasets.require("half")));
	});

	it("shares its budget with a subfolder whose rows are too common to recognize", {
		tags: "core",
	}, async () => {
		const rows = (length: number) =>
			`age,ill,year\n${Array.from({ length }, (_, i) => `${i % 3},${i % 2 ? "yes" : "no"},2020\n`).join("")}`;
		await write("common", { "a/0.csv": rows(60), "b/0.csv": rows(900) });
		await write("alike", { "0.csv": rows(200) });
		await add("common");
		await add("common-a", { path: join(root, "common/a") });
		await add("alike");
		expect(["common-a", "alike"].map((name) => accountOf(datasets.require(name)))).toEqual([
			"common",
			"alike",
		]);
	});

	it("keeps a job on its first records if the name is registered anew", async () => {
		const rows = (length: number) =>
			HEADER + Array.from({ length }, (_, i) => `r${i},${i},no,2024\n`).join("");
		await write("renewed", { "a.csv": rows(50) });
		await add("renewed", { person: false });
		const spec = treeJob(
			datasets.require("renewed").description,
			{ kind: "boosted_trees", depth: 2 },
			{ training: { rounds: 3 } },
		);
		const { state } = trainTrees(spec, [await datasets.parts("renewed")]);
		const sums = () =>
			datasets.streams.histograms("kept", { set: datasets.source("renewed"), spec, round: 2, state });
		const first = await sums();
		await datasets.remove({ name: "renewed" });
		// Its identical rows need numbers, which the job's split does not give them.
		await write("renewed", { "b.csv": rows(40) });
		await add("renewed", { person: false });
		expect(await sums()).toEqual(first);
	});

	it("warns of rows that have only their partition's values", async () => {
		await write("blank", { "year=2021/a.csv": "id,age,ill\nz,1,no\n,,\n" });
		expect(JSON.stringify(await add("blank"))).toContain("only empty cells");
	});

	it("warns if only a later file has timestamps of an unknown zone", async () => {
		const path = await write("zones", { _SUCCESS: "" });
		const engine = await DuckDBInstance.create(":memory:", { threads: "1" });
		const connection = await engine.connect();
		for (const [i, type] of ["TIMESTAMP", "TIMESTAMPTZ"].entries())
			await connection.run(`COPY (SELECT '2021-01-01'::${type} AS seen) TO '${path}/${i}.parquet'`);
		connection.closeSync();
		engine.closeSync();
		const seen = { kind: "date", bounds: ["2020-01-01", "2030-01-01"] };
		const dated = { name: "zones", label: { kind: "none" }, features: { scale: "unit", columns: { seen } } };
		expect((await add("zones", { description: dated })).warnings?.join()).toContain("no known time zone");
	});

	it("decides the decimal mark over all files", async () => {
		const file = (age: string) => `id;age;ill;year\na;${age};no;2021\n`;
		await write("commas", { "a.csv": file("1,250"), "b.csv": file("2,5") });
		await add("commas", { stream: false });
		expect([...(await datasets.records("commas")).features]).toEqual([1.25, 2021, 2.5, 2021]);
		await write("marks", { "a.csv": file("1.5"), "b.csv": file("2,5") });
		await expect(add("marks")).rejects.toMatchObject({ code: "data.not_numeric" });
	});

	it("ignores added files, accepts restored ones, and refuses changed or missing ones", async () => {
		const text = `${HEADER}b,2,yes,2021\n`;
		await write("edited", { "a.csv": `${HEADER}a,1,yes,2021\n`, "b.csv": text });
		await add("edited");
		await write("edited", { "b.csv": text.replace("2,", "3,") });
		await expect(count("edited")).rejects.toMatchObject({ code: "data.changed" });
		await rm(join(root, "edited/b.csv"));
		await expect(datasets.requireUnchanged("edited")).rejects.toMatchObject({ code: "data.changed" });
		await write("edited", { "b.csv": text, "c.csv": text });
		await restart();
		expect(await count("edited")).toBe(2);
	});

	it.each([
		['"more" is not in the schema', "year=SECRET/b.csv", "id,age,ill,more\na,1,no,2\n"],
		["separator", "year=SECRET/b.csv", "id;age;ill\na;1;no\n"],
		['"year" is missing', "zone=SECRET/b.csv", "id,age,ill\na,1,no\n"],
		["with a header", "year=SECRET/b.csv", "7,1,no\n8,2,yes\n"],
		["file format", "year=SECRET/b.json", '{"age":1,"ill":"no"}\n'],
		["transaction log", "_delta_log/0.json", "{}"],
		["unfinished", "_temporary/0", ""],
		["a name contains", "year=SECRET/*.csv", ""],
	])("is refused without a partition value: %s", async (why, file, text) => {
		const path = await write(`bad${why.length}${why[0]}`, {
			"year=2021/a.csv": "id,age,ill\na,1,no\n",
			[file]: text,
		});
		const error = await add("bad", { path }).catch((thrown) => thrown);
		expect(error).toMatchObject({
			code: why.includes('"') ? "data.wrong_columns" : "data.bad_folder",
			message: expect.stringContaining(why),
		});
		expect(JSON.stringify([error.message, error.facts])).not.toContain("SECRET");
	});

	it("is refused without records, or with a loop of links", async () => {
		const path = await write("void", { _SUCCESS: "", "a.csv": HEADER });
		await expect(add("void")).rejects.toMatchObject({ code: "data.empty" });
		await symlink(path, join(path, "again"));
		await expect(add("void")).rejects.toMatchObject({ code: "data.bad_folder" });
	});

	it("has at most 10,000 new files", async () => {
		const path = await write("many", { 0: "" });
		for (let i = 1; i < 10_000; i++) writeFileSync(join(path, String(i)), "");
		expect(await listFolder({ path })).toHaveLength(10_000);
		await expect(listFolder({ path: await write("many", { more: "" }) })).rejects.toThrow("more than 10000");
		// Files of earlier deliveries do not count.
		const layout = new FolderLayout(path, new Set([join(path, "0")]));
		expect(await listFolder({ path }, {}, layout)).toHaveLength(10_001);
	});
});
