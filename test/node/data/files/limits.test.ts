import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { DuckDBInstance } from "@duckdb/node-api";
import { describe, expect, it } from "vitest";
import {
	MAX_COLUMNS,
	MAX_JSON_DEPTH,
	MAX_JSON_RECORD_BYTES,
	MAX_LINE_BYTES,
} from "#node/data/files/limits.ts";
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import { planMeasuring } from "#node/data/measuring/measuringPlan.ts";
import { recognized } from "#node/data/sources/location.ts";
import { recordsIn, surveyed, unread } from "../reading.ts";
import { NUMBER, refusal, schemaOf, scratch, tableIn } from "./tables.ts";

const { folder, saved } = scratch();
const ages = schemaOf({ age: NUMBER }, { ignore: ["note"] });
const rowsIn = async (content: string | Uint8Array) =>
	(await surveyed(unread(saved(content)), ages)).summary.rows;
const pastLimit = (message: RegExp) => refusal("data.past_limit", message);

describe("a limit is named just past its edge:", () => {
	it("the length of a line", { tags: "slow" }, async () => {
		const text = (bytes: number) => `age,note\r\n1,a\r\n2,${"x".repeat(bytes - 2)}\r\n3,b\r\n`;
		expect(await rowsIn(text(MAX_LINE_BYTES))).toBe(3);
		await expect(rowsIn(text(MAX_LINE_BYTES + 1))).rejects.toMatchObject(
			pastLimit(/line 3 .* limit of 2 MiB/),
		);
	});

	it.each([
		["", 1],
		["age,note\n1,", 2],
		['age,note\n1,"', 2],
	])("a line of 300 MB after %j, without reading it", { tags: "slow" }, async (start, line) => {
		const megabyte = gzipSync("x".repeat(1e6));
		// Reading to the end would find the gzip file cut short.
		const packed = Buffer.concat([gzipSync(`${start}x`), ...Array(300).fill(megabyte)]).subarray(0, -9);
		await expect(rowsIn(packed)).rejects.toMatchObject(
			pastLimit(new RegExp(`line ${line} .* limit of 2 MiB`)),
		);
	});

	it("the number of columns", { tags: "slow" }, async () => {
		const wide = (columns: number) => saved(`age${",c".repeat(columns - 1)}\n1${",2".repeat(columns - 1)}\n`);
		expect((await recognized({ path: wide(MAX_COLUMNS) }, ages)).format?.cells).toBe(MAX_COLUMNS);
		for (const columns of [MAX_COLUMNS + 1, 3_000_000])
			await expect(recognized({ path: wide(columns) }, ages)).rejects.toMatchObject(
				pastLimit(/limit of 65,536 columns/),
			);
	});

	it("the keys of a JSON record", async () => {
		const record = (keys: number) => saved(JSON.stringify({ ...Array(keys).fill(1) }));
		expect((await tableIn(record(300))).names).toHaveLength(300);
		expect(await recognized({ path: record(MAX_COLUMNS) })).toMatchObject({ records: 1 });
		await expect(recognized({ path: record(MAX_COLUMNS + 1) })).rejects.toMatchObject(
			pastLimit(/65,536 columns/),
		);
	});

	it("the depth of JSON", async () => {
		const nested = (depth: number) => `{"age": 1, "note": ${"[".repeat(depth - 1)}${"]".repeat(depth - 1)}}`;
		expect(await rowsIn(`[${nested(MAX_JSON_DEPTH)}]`)).toBe(1);
		for (const text of [nested(MAX_JSON_DEPTH + 1), "[".repeat(1e5)])
			await expect(rowsIn(text)).rejects.toMatchObject(pastLimit(/limit of 1,000 levels/));
	});

	it("the length of a JSON record", { tags: "slow" }, async () => {
		const record = (bytes: number) => `{"age":1}\n{"age":1,"note":"${"x".repeat(bytes - 19)}"}\n`;
		expect(await rowsIn(record(MAX_JSON_RECORD_BYTES))).toBe(2);
		await expect(rowsIn(record(MAX_JSON_RECORD_BYTES + 1))).rejects.toMatchObject(
			pastLimit(/line 2 .* limit of 16 MiB/),
		);
	});
});

describe("no pass ends early", () => {
	it("at a damaged row group of a Parquet file", { tags: "slow" }, async () => {
		const path = join(folder, "whole.parquet");
		const instance = await DuckDBInstance.create(":memory:", { threads: "1" });
		const connection = await instance.connect();
		await connection.run(
			`COPY (SELECT range / 7 AS age FROM range(400000)) TO '${path}' (ROW_GROUP_SIZE 20480)`,
		);
		const pages = await connection.runAndReadAll(
			`SELECT max(data_page_offset) FROM parquet_metadata('${path}')`,
		);
		connection.closeSync();
		instance.closeSync();
		const lastPage = Number(pages.getRows()[0]?.[0]);
		const damaged = saved(readFileSync(path).fill(0, lastPage, lastPage + 4096));
		const error = refusal("data.unreadable", /cannot be read to its end/);
		await expect(surveyed(unread(damaged), ages)).rejects.toMatchObject(error);
		await expect(recordsIn(unread(damaged), ages)).rejects.toMatchObject(error);
		const measured = withUndescribedFile({ path: damaged }, {}, ({ header, publicRows, tally }) =>
			tally(
				planMeasuring({
					header,
					publicRows,
					label: "age",
					declared: new Map([["age", { kind: "number", bounds: [0, 1] }]]),
					epsilon: 1,
					delta: 1e-6,
				}),
			),
		);
		await expect(measured).rejects.toMatchObject(error);
	});

	it("at a first NA in record 290,001", { tags: "slow" }, async () => {
		expect(await rowsIn(`age\n${"50.5\n".repeat(290_000)}NA\n${"7\n".repeat(9999)}`)).toBe(300_000);
	});

	it("where the engine finds fewer records than the scan", async () => {
		const location = await recognized({ path: saved("age\n1\n2\n") }, ages);
		await expect(
			recordsIn({ ...location, format: { ...location.format!, records: 3 } }, ages),
		).rejects.toMatchObject(refusal("data.malformed", /should have 3 records, but 2/));
	});

	const lines = Array.from({ length: 3000 }, (_, i) => `{"age": ${i}, "note": "} \\" \\\\"}`);
	it("in whole JSON", async () => {
		expect(await rowsIn(gzipSync(lines.join("\n")))).toBe(3000);
	});

	it.each([
		["gzip without its checksum", gzipSync(lines.join("\n")).subarray(0, -8), "data.unreadable"],
		["JSON Lines", lines.join("\n").slice(0, -3), "data.malformed"],
		["a JSON array", `[${lines.join(",")}`, "data.malformed"],
		["Parquet", "PAR1\x15\x04secret", "data.unreadable"],
	])("in %s that is cut short", async (_, content, code) => {
		await expect(rowsIn(content)).rejects.toMatchObject({ code });
	});
});
