import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { fileKind } from "#node/data/files/fileKind.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { recordsIn, SETTINGS, surveyed, unread } from "../reading.ts";
import { DATE, fixture, refusal, schemaOf, scratch } from "./tables.ts";

const { saved } = scratch();

describe("zoned timestamps", () => {
	const zoned = schemaOf({ berlin: DATE, denver: DATE, offset: DATE });
	const daysIn = async (name: string) =>
		Array.from((await recordsIn(unread(fixture(name)), zoned)).features, (day) =>
			new Date(day * 86_400_000).toISOString().slice(0, 10),
		);

	it.each(["zoned.csv", "zoned-arrow.parquet", "zoned-pandas.parquet", "zoned-int96.parquet"])(
		"have their local day in %s",
		async (name) => {
			expect(await daysIn(name)).toEqual([...Array(3).fill("1980-04-03"), ...Array(3).fill("1991-07-01")]);
			expect((await surveyed(unread(fixture(name)), zoned)).summary.warnings ?? []).toEqual([]);
		},
	);

	it.each(["zoned-unknown.parquet", "zoned-spark.parquet"])(
		"have their day in UTC, with a warning, in %s",
		async (name) => {
			expect((await daysIn(name)).slice(0, 3)).toEqual(["1980-04-02", "1980-04-04", "1980-04-02"]);
			const berlin = schemaOf({ berlin: DATE }, { ignore: ["denver", "offset"] });
			expect((await surveyed(unread(fixture(name)), berlin)).summary.warnings).toEqual([
				expect.stringMatching(/"berlin".*UTC/),
			]);
		},
	);

	it("keep the codes that stored splits rest on, whatever the zone", async () => {
		const rawIn = async (name: string) => {
			const source = await openLocation(unread(fixture(name)), zoned, SETTINGS, { raw: true });
			const codes = [];
			for await (const { raw = [], rows } of source.chunks())
				codes.push(raw.map((column) => column.slice(0, rows)));
			await source.close();
			return codes;
		};
		expect(await rawIn("zoned-arrow.parquet")).toEqual(await rawIn("zoned-unknown.parquet"));
	});
});

describe("typed columns", () => {
	const json = [
		'{"dose": 0.1, "icd": 401.90, "ward": "b", "ill": true, "codes": [1, 2], "address": {"zip": "01234"}}',
		'{"dose": 0.2, "icd": 250.10, "ward": "a", "ill": false, "codes": [], "address": null}',
	].join("\n");
	const category = (...values: string[]) => ({ kind: "category", values });
	const columns = {
		dose: category("0.1", "0.2"),
		icd: category("250.10", "401.90"),
		ward: category("a", "b"),
	};

	it.each([
		["Parquet", ["f", "t"]],
		["Parquet", ["False", "True"]],
		["Parquet", ["0", "1"]],
		["JSON", ["false", "true"]],
	])("of %s are categories, and booleans the classes %j", async (format, classes) => {
		const label = { kind: "class", column: "ill", classes };
		const path = format === "JSON" ? saved(json) : fixture("typed.parquet");
		const { features, labels } = await recordsIn(
			unread(path),
			schemaOf(columns, { label, ignore: ["codes", "address"] }),
		);
		expect([[...features], [...labels]]).toEqual([
			[0, 1, 1, 1, 0, 0],
			[1, 0],
		]);
	});
});

describe("other formats", () => {
	it.each([
		["visits.por", /SPSS portable.*\.sav/],
		["visits.feather", /Feather.*read_feather/],
	])("%s is named with its conversion", async (name, message) => {
		await expect(fileKind(fixture(name))).rejects.toMatchObject(refusal("data.wrong_format", message));
	});

	const random = seededRandomForTests(1);
	it.each([
		[/SAS catalog.*beside/, Buffer.from(`${"00".repeat(12)}c2ea8163b31411cfbd920800`, "hex")],
		[/\.xls.*soffice/, Buffer.from("d0cf11e0a1b11ae1", "hex")],
		[/\.ods.*soffice/, "PK\x03\x04\x14mimetypeapplication/vnd.oasis.opendocument.spreadsheet"],
		[/\.rds.*readRDS/, gzipSync("X\n\0\0\0\x03")],
		[/JSON with comments.*Remove/, '# exported today\n# by Ann\n{"a": 1, "b": 2}\n{"a": 3, "b": 4}\n'],
		[/JSON with comments/, '\ufeff// visits\r\n\r\n[\r\n  {\r\n"a": 1}]'],
		[/JSON with comments/, `/* visits */\n{"a": "${"x".repeat(5000)}"}\n`],
		[/Markdown code block.*Remove/, '```jsonl\n{"a": 1}\n{"a": 2}\n```\n'],
		[/binary file of unknown format/, Uint8Array.from({ length: 999 }, () => 256 * random())],
	])("%s is named by its first bytes", async (message, content) => {
		await expect(fileKind(saved(content))).rejects.toMatchObject(refusal("data.wrong_format", message));
	});

	it("are not what a header that begins like one makes of a text", async () => {
		for (const text of [
			"PAR1,PAR2\n1,2\n",
			"X\n1\n",
			'#doc,n\n{"a": 1},2\n',
			'#doc\tb\n{"a": 1}\t{"b": 2}\n',
		])
			expect((await fileKind(saved(text))).kind).toBe("text");
	});
});
