/** Tables with more columns than the engine's buffers would allow within its configured limit. */
import { DuckDBInstance } from "@duckdb/node-api";
import { describe, expect, it } from "vitest";
import { lookInto } from "#node/data/describing/fileLook.ts";
import { MAX_COLUMNS, MAX_DESCRIBED_COLUMNS, MAX_NARROW_COLUMNS } from "#node/data/files/limits.ts";
import { explainOutOfMemory, requireRoom } from "#node/data/sources/engine/engineMemory.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { ScriptedNode } from "../../training/scriptedNode.ts";
import { recordsIn, SETTINGS, surveyed, unread } from "../reading.ts";
import { NUMBER, refusal, schemaOf, scratch, tableIn } from "./tables.ts";

const { saved } = scratch();
const ROWS = 5;
const cellAt = (row: number, column: number) => (7 * column + 3 * row) % 10;
const namesOf = (columns: number) => Array.from({ length: columns }, (_, i) => `g${i}`);
const twoOf = (columns: number) =>
	schemaOf({ g0: NUMBER, [`g${columns - 1}`]: NUMBER }, { ignore: namesOf(columns).slice(1, -1) });

async function saveTable(format: string, columns: number): Promise<string> {
	const names = namesOf(columns);
	const rows = Array.from({ length: ROWS }, (_, row) => names.map((_, column) => cellAt(row, column)));
	if (format === "JSON") {
		const records = rows.map((row) => Object.fromEntries(row.map((cell, i) => [names[i], cell])));
		return saved(records.map((record) => JSON.stringify(record)).join("\n"));
	}

	const blank = format === "CSV with an empty row" ? [names.map(() => " ")] : [];
	const text = saved([names, rows[0], ...blank, ...rows.slice(1)].join("\n"));
	if (format !== "Parquet") return text;
	const connection = await (await DuckDBInstance.create(":memory:")).connect();
	const types = names.map((name) => `${name}: 'INTEGER'`);
	const from = `read_csv('${text}', auto_detect = false, header = true, columns = {${types.join()}})`;
	await connection.run(`COPY (FROM ${from}) TO '${text}.parquet'`);
	connection.closeSync();
	return `${text}.parquet`;
}

describe.each(["CSV", "CSV with an empty row", "JSON", "Parquet"])("6,000 columns of %s", (format) => {
	it("are described, registered and read within 256 MiB", { tags: "slow" }, async () => {
		const [path, schema] = [await saveTable(format, 6000), schemaOf({ g0: NUMBER, g5999: NUMBER })];
		const { columns } = await lookInto({ path }, undefined, {}, [], ["g1", "g5999"]);
		expect(columns.map(({ name }) => name)).toEqual(namesOf(6000));
		expect(columns.filter(({ kind }) => kind === "number").map(({ name }) => name)).toEqual(["g1", "g5999"]);

		const { location, summary } = await surveyed(unread(path), schema);
		expect(summary.rows).toBe(ROWS);
		expect([...(await recordsIn(location as never, schema)).features]).toEqual(
			Array.from({ length: ROWS }, (_, row) => [cellAt(row, 0), cellAt(row, 5999)]).flat(),
		);
	});
});

it("gives an ignored cell the same codes in a wide table as in a narrow one", async () => {
	const texts = [
		"",
		"12",
		"a7",
		"a long plain text",
		"short          ",
		"Ελληνικά κείμενα",
		"e\u0301e\u0301 not composed",
	];
	const codesIn = async (columns: number) => {
		const rows = texts.map((text) => [1, ...Array(columns - 2).fill(text), 2]);
		const path = saved([namesOf(columns), ...rows].join("\n"));
		const source = await openLocation(unread(path), twoOf(columns), SETTINGS, { raw: true, cells: true });
		const at = source.allColumns!.indexOf("g2");
		const codes = [];
		for await (const { rows, raw, cells } of source.chunks())
			codes.push(...raw![at]!.slice(0, rows), ...cells![at]!.slice(0, rows));
		await source.close();
		return codes;
	};
	const narrow = await codesIn(4);
	expect(narrow).toHaveLength(2 * texts.length);
	expect(await codesIn(MAX_NARROW_COLUMNS + 1)).toEqual(narrow);
});

it("needs no list of more than 1,000 other columns, and says that it ignores them", async () => {
	const survey = async (others: number, columns: Record<string, object> = { g0: NUMBER }) =>
		surveyed(unread(await saveTable("CSV", 1 + others)), schemaOf(columns));
	await expect(survey(1000)).rejects.toMatchObject(refusal("data.wrong_columns", /not in the schema/));
	expect((await survey(1001)).summary.warnings).toContain(
		"Columns that the schema does not name are ignored: 1001.",
	);
	await expect(survey(1001, { g0: NUMBER, age: NUMBER })).rejects.toThrow(/"age" is missing\. /);
});

it("describes at most 10,000 columns, and any of them by name", { tags: "slow" }, async () => {
	const path = await saveTable("CSV", MAX_DESCRIBED_COLUMNS + 1);
	await expect(lookInto({ path })).rejects.toMatchObject(refusal("data.past_limit", /10,001 .* --columns/));
	expect((await lookInto({ path }, undefined, {}, [], ["g10000"])).cells.get("g10000")?.size).toBe(ROWS);
});

it("refuses too many columns to describe or train on before it scans the records", {
	tags: "slow",
}, async () => {
	const names = namesOf(MAX_DESCRIBED_COLUMNS + 2);
	const path = saved([names, ...Array(ROWS).fill(names.map(() => 1)), '1,"never closed'].join("\n"));
	await expect(lookInto({ path })).rejects.toMatchObject(refusal("data.past_limit", /10,002 /));
	await expect(new ScriptedNode().start({ label: "g0", epsilon: 2, file: { path } })).rejects.toMatchObject(
		refusal("data.past_limit", /10,001 /),
	);
	await expect(lookInto({ path }, undefined, {}, [], ["g1"])).rejects.toMatchObject({
		code: "data.malformed",
	});
});

it("finds the later keys of wide JSON records, and refuses too many in all", { tags: "slow" }, async () => {
	const record = (prefix: string, keys: number) =>
		JSON.stringify(Object.fromEntries(namesOf(keys).map((name) => [`${prefix}${name}`, 1])));
	const { names } = await tableIn(saved(`${record("", 300)}\n{"late": 1, "g7": 2}`));
	expect(names).toEqual([...namesOf(300), "late"]);

	await expect(tableIn(saved(`${record("", 300)}\n${record("x", MAX_COLUMNS - 299)}`))).rejects.toMatchObject(
		refusal("data.past_limit", /65,536 columns/),
	);
});

it("refuses a table that the machine cannot hold, and names a number of columns that it can", () => {
	expect(() => requireRoom("The file", 6554, 1e6, 1024)).toThrow(/at most 6,553 columns/);
	expect(() => requireRoom("The file", 6553, 1e6, 1024)).not.toThrow();
	expect(() => requireRoom("The file", MAX_COLUMNS, 20, 1024)).not.toThrow();
});

it("advises to raise engineMemoryMiB only where it applies", () => {
	const explain = (isUnconfigured: boolean, message = "Out of Memory Error: secret") =>
		explainOutOfMemory("The file", { threads: 1, memoryMiB: 64, isUnconfigured }, new Error(message));
	expect(explain(false)).toMatchObject(refusal("data.streaming_memory", /engineMemoryMiB \(64\).*Raise it/));
	expect(explain(true)?.message).not.toMatch(/engineMemoryMiB|secret/);
	expect(explain(false, "IO Error")).toBeUndefined();
});
