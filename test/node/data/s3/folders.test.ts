/** Folders as their writers leave them, read alike from disk and from S3. */
import { readdir, readFile, readlink, symlink } from "node:fs/promises";
import { join, relative } from "node:path";
import { inspect } from "node:util";
import { gzipSync } from "node:zlib";
import { DuckDBInstance } from "@duckdb/node-api";
import { describe, expect, it } from "vitest";
import { requireStandIn } from "#node/analysis/evaluation/forecastBasis.ts";
import { withRows } from "#node/cli/models/rowsFile.ts";
import { lookInto } from "#node/data/describing/fileLook.ts";
import { undescribed, withTexts } from "#node/data/describing/undescribed.ts";
import { listFolder } from "#node/data/sources/folders/listing.ts";
import type { StreamedLocation } from "#node/data/sources/location.ts";
import { examined, openLocation } from "#node/data/sources/openLocation.ts";
import { collectRecords } from "#src/data/collect.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { SETTINGS } from "../reading.ts";
import { type Files, folderOf, mockBucket } from "./mockBucket.ts";

const REMOTE = { ...SETTINGS, remote: { retries: 0 } };
const WARDS = ["a/b=c", "x y+ü%", "SECRET"];
const schema = datasetSchemaShape.parse({
	name: "visits",
	label: { kind: "none" },
	features: {
		scale: "unit",
		columns: {
			age: { kind: "number", bounds: [0, 120] },
			ward: { kind: "category", values: WARDS },
		},
	},
});
/** Age and ward, by age. */
const RECORDS = [
	[10, 0],
	[20, 1],
	[30, 2],
	[40, Number.NaN],
];
const SPARK: Files = {
	"visits/_SUCCESS": "",
	"visits/._SUCCESS.crc": "crc",
	"visits/.spark-staging-1/ward=SECRET/part-0.csv": "age\n99\n",
	"visits/ward=a%2Fb%3Dc/part-0.c000.csv.gz": gzipSync("age\n10\n"),
	"visits/ward=a%2Fb%3Dc/part-1.c000.csv.gz": gzipSync(""),
	"visits/ward=x y+ü%25/000000_0": Buffer.from("\ufeffage\r\n20\r\n", "utf16le"),
	"visits/ward=SECRET_$folder$": "",
	"visits/ward=SECRET/_started_1": "",
	"visits/ward=SECRET/_committed_1": "{}",
	"visits/ward=SECRET/part-0.csv": "age\n30\n",
	"visits/ward=__HIVE_DEFAULT_PARTITION__/part-0.csv": "age\n40\n",
};

async function writtenByDuckDb(): Promise<Files> {
	const path = await folderOf();
	const engine = await DuckDBInstance.create(":memory:", { threads: "1" });
	const connection = await engine.connect();
	const rows = `SELECT 10 * i AS age, ['${WARDS.join("', '")}'][i] AS ward FROM range(1, 5) t(i)`;
	await connection.run(`COPY (${rows}) TO '${path}/visits' (FORMAT parquet, PARTITION_BY ward)`);
	connection.closeSync();
	engine.closeSync();
	const files: Files = {};
	for (const file of await listFolder({ path })) files[relative(path, file.path)] = await readFile(file.path);
	return files;
}

async function bothPlaces(files: Files, name = "visits") {
	const { folder } = await mockBucket(files);
	return [
		{ kind: "file", path: join(await folderOf(files), name) },
		{ ...folder, path: `s3://lake/${name}/` },
	] as const;
}

async function recordsAt(location: StreamedLocation, copiesFolder?: string): Promise<number[][]> {
	const source = await openLocation(location, schema, { ...REMOTE, copiesFolder });
	const { features } = await collectRecords(source, schema).finally(() => source.close());
	const rows = Array.from({ length: features.length / 2 }, (_, row) => [
		...features.slice(2 * row, 2 * row + 2),
	]);
	return rows.sort((a, b) => a[0]! - b[0]!);
}

describe("a folder on disk or S3", { tags: "slow" }, () => {
	it.each([
		["Spark and Hive", async () => SPARK],
		["DuckDB", writtenByDuckDb],
	])("in the layout of %s is read and described", async (_, files) => {
		for (const folder of await bothPlaces(await files())) {
			expect(await recordsAt((await examined(folder, schema, REMOTE)).location)).toEqual(RECORDS);
			expect((await lookInto(folder, undefined, REMOTE)).columns).toMatchObject([
				{ name: "age", kind: "number", hasGaps: false },
				{ name: "ward", kind: "category", hasGaps: true },
			]);
		}
	});

	it.each([
		["Delta Lake", "t", ["t/_delta_log/0.json"]],
		["Delta Lake", "t/y=1/m=2", ["t/_delta_log/0.json"]],
		["Iceberg", "t", ["t/metadata/v1.metadata.json"]],
		["Iceberg", "t/data/y=1", ["t/metadata/00001-a.gz.metadata.json"]],
		["Hudi", "t/2024", ["t/2024/.hoodie_partition_metadata"]],
		["Hive ACID", "t", ["t/delta_0000002_0000002_0000/000000_0"]],
		["Databricks", "t", ["t/_committed_1", "t/_committed_2"]],
		["unfinished", "t", ["t/_started_1"]],
		["unfinished", "t", ["t/_temporary/0/a.csv"]],
	])("is refused as %s at %s", async (why, name, others) => {
		const files = Object.fromEntries([`${name}/a.csv`, ...others].map((file) => [file, "age\n1\n"]));
		for (const folder of await bothPlaces(files, name))
			await expect(listFolder(folder, REMOTE)).rejects.toThrow(why);
	});

	it("needs the header that Spark omits by default", async () => {
		for (const folder of await bothPlaces({ "visits/ward=a/part-0.csv": "10,1\n20,2\n" }))
			await expect(examined(folder, schema, REMOTE)).rejects.toMatchObject({ code: "data.bad_folder" });
	});

	it("names a bad file without its partition value", async () => {
		for (const folder of await bothPlaces({ "visits/ward=SECRET/a.parquet": "PAR1\x15\0" }))
			for (const read of [
				() => examined(folder, schema, REMOTE),
				() => lookInto(folder, undefined, REMOTE),
			]) {
				const error = await read().catch(inspect);
				expect(error).toContain(`${folder.path.replace(/\/$/, "")}/ward=*/a.parquet`);
				expect(error).not.toMatch(/SECRET|\/proc\//);
			}
	});
});

it("gets each registered object once in a pass, and fails if one has changed", { tags: "slow" }, async () => {
	const { folder, objects, requests } = await mockBucket({ ...SPARK });
	const copies = await folderOf();
	const { location } = await examined(folder, schema, { ...REMOTE, copiesFolder: copies });
	expect(JSON.stringify(location)).not.toMatch(/SECRET(?:ID|\/key|TOKEN)/);
	objects["visits/ward=SECRET/later.csv"] = "age\n50\n";
	requests.length = 0;
	expect(await recordsAt(location, copies)).toEqual(RECORDS);
	expect(requests).toHaveLength(4);
	objects["visits/ward=__HIVE_DEFAULT_PARTITION__/part-0.csv"] = "age\n41\n";
	await expect(recordsAt(location, copies)).rejects.toMatchObject({ code: "data.changed" });
	delete objects["visits/ward=SECRET/part-0.csv"];
	await expect(recordsAt(location, copies)).rejects.toThrow("s3://lake/visits/ward=*/part-0.csv has changed");
	for (const descriptor of await readdir("/proc/self/fd").catch(() => []))
		expect(await readlink(`/proc/self/fd/${descriptor}`).catch(() => "")).not.toContain(copies);
});

describe("a local folder", { tags: "slow" }, () => {
	it("follows links, unless they are broken or lead into a table", async () => {
		const other = await folderOf({ "plain/a.csv": "", "t/y=1/a.csv": "", "t/_delta_log/0.json": "" });
		const through = async (target: string) => {
			const path = await folderOf();
			await symlink(join(other, target), join(path, "link"));
			return listFolder({ path });
		};
		expect(await through("plain")).toHaveLength(1);
		await expect(through("t/y=1")).rejects.toThrow("Delta Lake");
		await expect(through("gone")).rejects.toThrow("broken link");
	});

	it("can be measured and predicted", async () => {
		const path = await folderOf(SPARK);
		const found = await undescribed({ path }, SETTINGS);
		expect(found.records).toBe(4);
		const cells = await withTexts(found, SETTINGS, (texts) => Array.fromAsync(texts.chunks([1])));
		expect(cells.flat(2).sort()).toEqual(["", ...WARDS].sort());
		expect(await withRows(path, schema, {}, async ({ count }) => count)).toBe(4);
	});

	it("is described with the persons that recur across its files, and ignores a column that one lacks", async () => {
		const text = `patient_id\n${Array.from({ length: 30 }, (_, id) => id).join("\n")}`;
		const { columns } = await lookInto({ path: await folderOf({ a: text, b: text }) });
		expect(columns).toMatchObject([{ isRepeatedId: true }]);
		const uneven = await lookInto({ path: await folderOf({ a: "age,note\n1,x\n2,y\n", b: "age\n3\n" }) });
		expect(uneven.columns.map(({ kind }) => kind)).toEqual(["number", "names"]);
		expect(uneven.warnings).toEqual(['Column "note" is ignored, because some files lack it.']);
		await expect(lookInto({ path: await folderOf({ _SUCCESS: "" }) })).rejects.toMatchObject({
			code: "data.empty",
		});
	});

	it("lends no registered file to a forecast", { tags: "core" }, async () => {
		const root = await folderOf({ "visits/y=1/a.csv": "", "public/a.csv": "" });
		const path = join(root, "visits");
		const dataset = { name: "visits", path, streamed: { kind: "folder", files: await listFolder({ path }) } };
		const datasets = { list: async () => [dataset], get: () => dataset };
		const check = (name: string) =>
			requireStandIn(join(root, name), { role: "admin" } as never, datasets as never);
		await check("public");
		for (const name of ["", "visits/y=1", "visits/y=1/a.csv"])
			await expect(check(name)).rejects.toMatchObject({ code: "policy.private_stand_in" });
	});
});
