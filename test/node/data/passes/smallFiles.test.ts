/** Small files that one statement reads give the chunks that each gives alone. */
import { appendFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { expect, it } from "vitest";
import { SharedEngine } from "#node/data/sources/engine/lockedEngine.ts";
import { sqlText } from "#node/data/sources/engine/sql.ts";
import { alikeBatches, batchesOf, runsOf } from "#node/data/sources/folders/runs.ts";
import type { FolderLocation } from "#node/data/sources/location.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { shardTasks } from "#node/data/streaming/shards.ts";
import type { MapTask } from "#node/data/streaming/streamTasks.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { DATE, NUMBER, schemaOf, scratch } from "../files/tables.ts";
import { SETTINGS, surveyed, unread } from "../reading.ts";

const { folder: root } = scratch();
const connection = await (await DuckDBInstance.create(":memory:")).connect();
const numbers = schemaOf({ x: NUMBER });
const rows = (count: number, cells = "range % 97 AS x") => `SELECT ${cells} FROM range(${count})`;
let folders = 0;

/** @param files each file's query and further options, by its path in the folder */
async function written(format: string, files: Record<string, string | [string, string]>): Promise<string> {
	const folder = join(root, String(folders++));
	for (const [name, content] of Object.entries(files)) {
		const [query, options = ""] = [content].flat();
		mkdirSync(dirname(join(folder, name)), { recursive: true });
		await connection.run(
			`COPY (${query}) TO ${sqlText(`${folder}/${name}.${format}`)} (FORMAT ${format}${options})`,
		);
	}
	return folder;
}

async function registered(path: string, description: DatasetSchema): Promise<FolderLocation> {
	return (await surveyed(unread(path), description)).location as FolderLocation;
}

async function chunksIn(
	folder: FolderLocation,
	description: DatasetSchema,
	engineThreads = 1,
	onChunk = () => {},
) {
	const settings = { ...SETTINGS, engineMemoryMiB: 64, engineThreads };
	const source = await openLocation(folder, description, settings, { raw: true, cells: true });
	const chunks = [];
	try {
		for await (const { rows, file, columns, raw, cells } of source.chunks()) {
			chunks.push({
				file,
				codes: [...columns, ...raw!, ...cells!].map((codes) => codes.slice(0, rows).join()),
			});
			onChunk();
		}
	} finally {
		await source.close();
	}
	return chunks;
}

/** Compares both readings, and returns the number of files in each statement. */
async function runsIn(path: string, description: DatasetSchema): Promise<number[]> {
	const folder = await registered(path, description);
	const alone = [];
	for (const [file, one] of folder.files.entries())
		for (const chunk of await chunksIn({ ...folder, files: [one] }, description))
			alone.push({ ...chunk, file });
	for (const threads of [1, 4, 64]) expect(await chunksIn(folder, description, threads)).toEqual(alone);

	const limits = { threads: 4, memoryMiB: 64 };
	const shared = new SharedEngine(folder.files, limits);
	const batches = alikeBatches(folder, limits);
	const runs = await Promise.all(batches.map((batch) => runsOf(batch, shared))).finally(() => shared.close());
	return runs.flat().map(({ files }) => files.length);
}

it.each(["parquet", "csv"])("joins %s files of any length, each with its partition", async (format) => {
	const files = [1, 2048, 3, 4500, 1].map((count, i) => [`year=${i}/it's $&`, rows(count)]);
	const path = await written(format, Object.fromEntries(files));
	expect(await runsIn(path, schemaOf({ x: NUMBER, year: NUMBER }))).toEqual([5]);
});

it("parts Parquet files that differ in a type or a time zone", async () => {
	const file = (type: string, timezone: string): [string, string] => [
		rows(3, `1.1::${type} AS x, TIMESTAMPTZ '2021-01-01 23:30:00+00' AS day`),
		`, KV_METADATA {pandas: '${JSON.stringify({ columns: [{ field_name: "day", metadata: { timezone } }] })}'}`,
	];
	const path = await written("parquet", {
		a: file("FLOAT", "UTC"),
		b: file("DOUBLE", "UTC"),
		c: file("DOUBLE", "Asia/Tokyo"),
		d: file("DOUBLE", "Asia/Tokyo"),
	});
	expect(await runsIn(path, schemaOf({ x: NUMBER, day: DATE }))).toEqual([1, 1, 2]);
});

it("parts texts that differ in their header or have blank rows", async () => {
	const [xy, yx] = [rows(3, "1 AS x, 2 AS y"), rows(3, "2 AS y, 1 AS x")];
	const path = await written("csv", { a: xy, b: xy, c: yx, d: yx, e: yx });
	for (const name of "de") appendFileSync(join(path, `${name}.csv`), ",\n4,5\n");
	expect(await runsIn(path, schemaOf({ x: NUMBER, y: NUMBER }))).toEqual([2, 1, 1, 1]);
});

it("reads a column that is named like the engine's file number", async () => {
	const query = rows(2, "1 AS file_index");
	const path = await written("parquet", { "x=1/a": query, "x=2/a": query });
	expect(await runsIn(path, schemaOf({ x: NUMBER, file_index: NUMBER }))).toEqual([1, 1]);
});

it("names the damaged file among others", async () => {
	const path = await written("parquet", { a: rows(50), b: rows(50), c: rows(50) });
	writeFileSync(join(path, "b.parquet"), readFileSync(join(path, "b.parquet")).fill(255, 4, 40));
	await expect(registered(path, numbers)).rejects.toThrow(join(path, "b.parquet"));
});

it("refuses counts that are wrong for two files and right in sum", async () => {
	const folder = await registered(await written("parquet", { a: rows(3), b: rows(5) }), numbers);
	const files = folder.files.map((file) => ({ ...file, records: 4 }));
	await expect(chunksIn({ ...folder, files }, numbers)).rejects.toMatchObject({ code: "data.changed" });
});

it("notices a file that changes while the others are read", async () => {
	const path = await written("csv", { a: rows(3), b: rows(3, "7 AS x"), c: rows(3) });
	const change = () => cpSync(join(path, "a.csv"), join(path, "b.csv"));
	const pass = chunksIn(await registered(path, numbers), numbers, 1, change);
	await expect(pass).rejects.toMatchObject({ code: "data.changed" });
});

it("batches up to 128 local files of up to 1 MiB", () => {
	const sizes = (files: { path: string; sizeBytes: number }[]) =>
		batchesOf(files).map(({ length }) => length);
	expect(sizes(Array(129).fill({ path: "/a", sizeBytes: 2 ** 20 }))).toEqual([128, 1]);
	expect(sizes(Array(2).fill({ path: "/a", sizeBytes: 2 ** 20 + 1 }))).toEqual([1, 1]);
	expect(sizes(Array(2).fill({ path: "s3://bucket/a", sizeBytes: 1 }))).toEqual([1, 1]);
});

it.each([
	["sums", 512, 2 ** 16, 5],
	["sums", 512, 2 ** 16 + 1, 64],
	["sums", 128, 1, 64],
	["losses", 512, 1, 64],
	["gradient", 512, 1, 64],
	["metrics", 512, 1, 64],
])("cuts %s over %i files of %i bytes into %i tasks", (kind, count, sizeBytes, tasks) => {
	const location = { kind: "folder", files: Array(count).fill({ sizeBytes, records: 1 }) };
	const task = { kind, set: { location, split: "cells" } } as MapTask;
	expect(shardTasks(task, { minTasks: 64 })).toHaveLength(tasks);
});
