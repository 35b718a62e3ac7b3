/** One table as people and programs save it, and what is wrong with others: every file is read by the same rules. */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { DuckDBInstance } from "@duckdb/node-api";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { openLockedEngine } from "#node/data/sources/engine/lockedEngine.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { passOver } from "#src/data/batches/streamedPass.ts";
import { catalog } from "#src/data/catalog.ts";
import { codeOf } from "#src/data/features/cellCodes.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import type { SplitDataset } from "#src/data/split/partition.ts";
import { doubtful } from "#src/data/survey/recordSurvey.ts";
import { sampleSize } from "../../sampleSize.ts";
import { seededWords } from "../../src/data/seededWords.ts";
import { partsIn, partsOf, recordsIn, SETTINGS, surveyed, unread } from "./reading.ts";

const splitKey = new Uint8Array(32).fill(7);

let folder: string;
beforeAll(() => {
	folder = mkdtempSync(join(tmpdir(), "althing-files-"));
});
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, content: string | Uint8Array): string {
	const path = join(folder, name);
	writeFileSync(path, content);
	return path;
}

async function sql(query: string): Promise<void> {
	const instance = await DuckDBInstance.create(":memory:", { threads: "1" });
	const connection = await instance.connect();
	await connection.run(query);
	connection.closeSync();
	instance.closeSync();
}

async function failure(run: () => Promise<unknown>): Promise<{ code: string; message: string }> {
	try {
		await run();
	} catch (error) {
		return error as { code: string; message: string };
	}
	throw new Error("nothing was thrown");
}

const patients = datasetSchemaShape.parse({
	name: "patients",
	label: { kind: "class", column: "diagnosis", classes: ["healthy", "Grippe ähnlich"] },
	features: {
		scale: "unit",
		columns: {
			age: { kind: "number", bounds: [0, 120] },
			größe: { kind: "number", bounds: [0, 250] },
			cost: { kind: "number", bounds: [0, 200_000], missing: 0 },
			sex: { kind: "category", values: ["f", "m"] },
			smokes: { kind: "yes-no" },
			visit: { kind: "date", bounds: ["2000-01-01", "2030-12-31"] },
		},
	},
});
const HEADER = ["age", "größe", "cost", "sex", "smokes", "visit", "diagnosis"];
const ROWS = [
	["54", "171.5", "1250.25", "f", "yes", "2024-01-31", "healthy"],
	["61", "188.25", "20500.75", "m", "no", "2024-02-03", "Grippe ähnlich"],
	["47", "164", "", "f", "no", "2023-12-24", "healthy"],
	["70", "193.5", "120000", "x", "yes", "2022-07-01", "Grippe ähnlich"],
	["33", "158.75", "900", "m", "no", "2021-11-30", "healthy"],
];

function text(rows: readonly (readonly string[])[] = [HEADER, ...ROWS], separator = ",", lineEnd = "\n") {
	return rows.map((row) => row.join(separator) + lineEnd).join("");
}

const commas = [HEADER, ...ROWS].map((row) => row.map((cell) => cell.replace(/^(\d+)\.(\d+)$/, "$1,$2")));
const grouped = commas.map((row) => row.map((cell) => cell.replace(/^(\d+)(\d{3})(,\d+)?$/, "$1.$2$3")));
const changed = (change: (row: readonly string[]) => readonly string[]) =>
	text([HEADER, ...ROWS].map(change));
const utf16 = (content: string) => Buffer.from(content, "utf16le");
const windows = (content: string) => Buffer.from(content, "latin1");

const WRITTEN: readonly (readonly [how: string, content: string | Uint8Array])[] = [
	["with a byte-order mark", `\ufeff${text()}`],
	["packed", gzipSync(text())],
	["with semicolons", text(undefined, ";")],
	["with tabs", text(undefined, "\t")],
	["with a word on its separator", `sep=;\r\n${text(undefined, ";", "\r\n")}`],
	["with decimal commas", text(commas, ";", "\r\n")],
	["with grouped digits", text(grouped, ";")],
	["with Windows line ends", text(undefined, ",", "\r\n")],
	["with old Mac line ends", text(undefined, ",", "\r")],
	["with a header that ends otherwise than the records", text([HEADER], ",", "\r\n") + text(ROWS)],
	["with records that end otherwise than the header", text([HEADER]) + text(ROWS, ",", "\r\n")],
	["in UTF-16", utf16(`\ufeff${text()}`)],
	["in UTF-16, the other way round", utf16(`\ufeff${text()}`).swap16()],
	["in UTF-16, packed", gzipSync(utf16(`\ufeff${text(undefined, "\t", "\r\n")}`))],
	["in Windows-1252", windows(text())],
	["with quotes around every cell", changed((row) => row.map((cell) => `"${cell}"`))],
	["with blanks around cells", changed((row) => row.map((cell) => ` ${cell} `))],
	["with a title above", `Export of 2024,,,,,,\n,,,,,,\n${text()}`],
	["with a title that has no separators", `Export of 2024\r\n\r\n${text(undefined, ",", "\r\n")}`],
	["with an empty last column", changed((row) => [...row, ""])],
	["with separators alone below", `${text()},,,,,,\n,,,,,,\n`],
	["with empty lines", `\n\n${text([HEADER])}\n${text(ROWS)}\n\n`],
	["with a line of blanks", `${text([HEADER])}   \n${text(ROWS)}`],
	["without a last line end", text().trimEnd()],
	["with its columns in another order", changed((row) => row.toReversed())],
	["with its names in capitals", text([HEADER.map((name) => name.toUpperCase()), ...ROWS])],
	["with letters of two characters", text().normalize("NFD")],
	[
		"with dates of spreadsheets",
		changed((row) => row.map((cell) => cell.replace(/^(\d{4})-(\d\d)-(\d\d)$/, "$3.$2.$1"))),
	],
	[
		"with days first",
		changed((row) => row.map((cell) => cell.replace(/^(\d{4})-(\d\d)-(\d\d)$/, "$3/$2/$1"))),
	],
	["with a word for nothing", changed((row) => row.map((cell) => cell || "NA"))],
	[
		"as JSON Lines",
		ROWS.map((row) =>
			JSON.stringify(Object.fromEntries(row.map((cell, i) => [HEADER[i], cell || null]))),
		).join("\n"),
	],
];

describe("one table", () => {
	let splitColumnsDigest: string;
	let expected: SplitDataset;
	beforeAll(async () => {
		const plain = unread(file("plain.csv", text()));
		const { features, labels } = await recordsIn(plain, patients);
		expect([...features.subarray(0, 6)]).toEqual([54, 171.5, 1250.25, 0, 1, 19753]);
		expect([...labels]).toEqual([0, 1, 0, 1, 0]);
		const found = await surveyed(plain, patients, splitKey);
		expected = await partsOf(found, patients, splitKey);
		splitColumnsDigest = found.splitColumnsDigest;
		expect(Math.min(expected.train.rows, expected.heldOut.rows)).toBeGreaterThan(0);
	});

	it.each(WRITTEN)("gives the same records, in the same parts, %s", { tags: "slow" }, async (_, content) => {
		const found = await surveyed(unread(file("other.csv", content)), patients, splitKey);
		expect(await partsOf(found, patients, splitKey)).toEqual(expected);
		expect(found.splitColumnsDigest).toBe(splitColumnsDigest);
	});

	it("is a Parquet file whatever its name", async () => {
		const plain = file("plain.csv", text());
		const path = join(folder, "table.pq");
		const types = "types = {'age': 'INTEGER', 'smokes': 'VARCHAR'}";
		await sql(`COPY (SELECT * FROM read_csv('${plain}', ${types})) TO '${path}' (FORMAT parquet)`);
		expect(await recordsIn(unread(path), patients)).toEqual(await recordsIn(unread(plain), patients));
		expect(await partsIn(unread(path), patients, splitKey)).toEqual(
			await partsIn(unread(plain), patients, splitKey),
		);
	});

	it("is the file of that name and no other, in whatever folder", async () => {
		const within = join(folder, "year=2024 [a]", "it's");
		mkdirSync(within, { recursive: true });
		for (const end of ["csv", "jsonl", "parquet"]) {
			// The engine takes paths for patterns, and folders for columns.
			const [path, other] = [join(within, `st*r?.${end}`), join(within, `starr.${end}`)];
			const rows = ROWS.map((row) =>
				JSON.stringify(Object.fromEntries(row.map((cell, i) => [HEADER[i], cell]))),
			);
			if (end === "parquet") {
				writeFileSync(join(folder, "plain.csv"), text());
				await sql(
					`COPY (SELECT * FROM read_csv('${join(folder, "plain.csv")}', all_varchar = true)) TO '${join(folder, "plain.parquet")}' (FORMAT parquet)`,
				);
				copyFileSync(join(folder, "plain.parquet"), path);
			} else writeFileSync(path, end === "csv" ? text() : rows.join("\n"));
			copyFileSync(path, other);
			expect((await surveyed(unread(path), patients)).summary.rows).toBe(ROWS.length);
		}
	});

	it("keeps a line break within a header out of its name, however lines end", async () => {
		for (const lineEnd of ["\n", "\r\n"]) {
			const path = file(
				"broken.csv",
				`"age\n(years)",y${lineEnd}${text(
					[
						["1", "a"],
						["2", "b"],
					],
					",",
					lineEnd,
				)}`,
			);
			const description: DatasetSchema = {
				name: "ages",
				label: { kind: "class", column: "y", classes: ["a", "b"] },
				features: { count: 1, bounds: [0, 120], scale: "unit" },
			};
			const { columns, summary } = await surveyed(unread(path), description);
			expect({ columns, rows: summary.rows }).toEqual({ columns: ["age (years)"], rows: 2 });
		}
	});

	it("deals long texts alike whether anything is made of them or not", async () => {
		const texts = [
			"Grippe ähnlich, ach",
			" Grippe a\u0308hnlich, ach",
			"a long text of letters",
			"2024-01-31 10:00:00",
			"1234567.891011",
			"no",
		];
		const path = unread(
			file(
				"notes.csv",
				text([["x", "kind", "note"], ...texts.map((note, i) => [String(i), "a", `"${note}"`])]),
			),
		);
		const one = { scale: "unit", columns: { x: { kind: "number", bounds: [0, 9] } } };
		const ignored = datasetSchemaShape.parse({ ...small, features: one, ignore: ["note"] });
		const columns = { ...one.columns, note: { kind: "category", values: [texts[2]] } };
		const described = datasetSchemaShape.parse({ ...small, features: { ...one, columns } });
		const rawOf = async (description: DatasetSchema) => {
			const source = await openLocation(path, description, SETTINGS, { raw: true });
			for await (const { raw, rows } of source.chunks()) {
				await source.close();
				return raw!.map((column) => [...column.subarray(0, rows)]);
			}
			throw new Error("no records");
		};
		const raw = await rawOf(ignored);
		expect(raw).toEqual(await rawOf(described));
		expect(raw[1]![0]).toBe(raw[1]![1]);
		expect(raw[1]!.slice(3, 5)).toEqual([19753, Math.fround(1234567.891011)]);
		expect(new Set(raw[1]).size).toBe(5);
	});

	it("deals no record anew when it is described anew", { tags: "slow" }, async () => {
		const path = unread(file("plain.csv", text()));
		const narrow = datasetSchemaShape.parse({
			name: "narrow",
			label: { kind: "number", column: "age", bounds: [0, 99] },
			features: { scale: "symmetric", columns: { größe: { kind: "number", bounds: [100, 200] } } },
			ignore: ["cost", "sex", "smokes", "visit", "diagnosis"],
		});
		for (const seed of [1, 2, 3, 4]) {
			const key = new Uint8Array(32).fill(seed);
			const before = await partsIn(path, patients, key);
			const after = await partsIn(path, narrow, key);
			const ages = Array.from(
				before.train.labels,
				(_, row) => before.train.features[row * before.train.columns.length]! * 120,
			);
			expect(Array.from(after.train.labels, (label) => Math.round((label + 1) * 49.5))).toEqual(
				ages.map(Math.round),
			);
		}
	});
});

const small: DatasetSchema = {
	name: "small",
	label: { kind: "class", column: "kind", classes: ["a", "b", "it's"] },
	features: { count: 2, bounds: [-10, 10], scale: "symmetric" },
};

describe("a file that cannot be used", () => {
	it.each([
		["nothing at all", "", "data.empty", /no records/],
		["a header alone", "x,y,kind\n", "data.empty", /no records/],
		["no header", "1,2,a\n3,4,secret\n5,6,a\n", "data.no_header", /looks like a record/],
		[
			"a ragged row",
			"x,y,kind\n1,2\n3,4,a\n5,a\n",
			"data.malformed",
			/2 lines have a different number of cells.*line 2, 4/,
		],
		["a cell too many", "x,y,kind\n1,2,a,secret\n", "data.malformed", /line 2 has a different number/],
		["an open quote", 'x,y,kind\n1,2,"secret\n3,4,a\n', "data.malformed", /line 2 begins a quoted cell/],
		["text behind a quote", 'x,y,kind\n1,"2"secret,a\n', "data.malformed", /line 2 has text after/],
		[
			"two encodings",
			Buffer.concat([Buffer.from("\ufeffx,y,kind\n1,2,ä\n"), windows("1,2,ä\n")]),
			"data.malformed",
			/bytes that are not UTF-8/,
		],
		["no label column", "x,y,z\n1,2,a\n", "data.missing_label_column", /"kind"/],
		["a column named twice", "x,x,kind\n1,2,a\n", "data.duplicate_column", /"x" twice/],
		["too many columns", "x,y,z,kind\n1,2,3,a\n", "data.wrong_feature_count", /3 feature columns/],
		["numbers that mean two things", "x;y;kind\n1.234;2;a\n", "data.ambiguous_numbers", /--decimal/],
		["a ZIP archive cut short", "PK\x03\x04secret", "data.unreadable", /ZIP archive, but is damaged/],
		["a gzip file cut short", gzipSync(text()).subarray(0, -9), "data.unreadable", /cut short/],
		["broken JSON", '{"x": 1, "y": 2, "kind": "a"}\n{"x": secret\n', "data.malformed", /JSON Lines/],
	])("is told what it is: %s", async (_, content, code, message) => {
		const path = file("bad.csv", content);
		const error = await failure(() => surveyed(unread(path), small));
		expect(error.code).toBe(code);
		expect(error.message).toMatch(message);
		expect(error.message).not.toContain("secret");
		expect(error).not.toHaveProperty("cause.message", expect.stringContaining("secret"));
	});

	it("is told all that is wrong with its cells at once", async () => {
		const path = file("cells.csv", "x,y,kind\n1,,a\n?,2,secret\n3,secret,b\n4,inf,\n5,1e39,a\n");
		const error = await failure(() => surveyed(unread(path), small));
		expect(error.code).toBe("data.not_numeric");
		expect(error.message).toMatch(/"x": 1 of 5 cells are missing/);
		expect(error.message).toMatch(
			/"y": 3 of 5 cells are not numbers \(\w+ \d, \d, \d\), 1 of 5 cells are missing/,
		);
		expect(error.message).toMatch(/"kind": 1 of 5 labels are not among the public classes/);
		expect(error.message).not.toContain("secret");
	});

	it("is told which columns hold texts", async () => {
		const path = file("texts.csv", "x,y,kind\nf,A,a\nm,B,b\n");
		const { message } = await failure(() => surveyed(unread(path), small));
		expect(message).toMatch(
			/"x": all cells that are not missing contain text instead of numbers.*"y": all cells that are not missing contain text instead of numbers.*categories/,
		);
	});

	it("is not taken for one with a header that is a record", async () => {
		const path = file("names.csv", "Ada Secret,surgery\nBo,medicine\nCy,paediatrics\n");
		const error = await failure(() => surveyed(unread(path), patients));
		expect(error.code).toBe("data.wrong_columns");
		expect(error.message).toMatch(/first line is a header/);
		expect(JSON.stringify(error) + error.message).not.toMatch(/Secret|surgery/);
	});

	it("is not there", async () => {
		const error = await failure(() => surveyed(unread(join(folder, "none.csv")), small));
		expect(error).toMatchObject({ code: "data.unreadable", message: expect.stringContaining("ENOENT") });
	});
});

describe("a survey", () => {
	it("counts what the operator should know of, and finds what nothing can be learned from", async () => {
		const path = file(
			"grams.csv",
			"x,y,kind\n71500,1,a\n88250,30,a\n64000,50,b\n93500,,b\n".replace(",,", ",7,"),
		);
		const { summary } = await surveyed(unread(path), small);
		expect(summary.columns.map(({ name, outside }) => [name, outside])).toEqual([
			["x", 4],
			["y", 2],
			["kind", 0],
		]);
		expect(summary.unseenClasses).toEqual(["it's"]);
		expect(doubtful(summary)).toEqual(['all values of "x" are outside its public bounds']);
		const edge = file("edge.csv", "x,y,kind\n10,1,a\n11,3,a\n99,5,b\n");
		expect(doubtful((await surveyed(unread(edge), small)).summary)).toEqual([
			'the public bounds make all values of "x" the same',
		]);
	});
});

describe("cells", () => {
	it("are the float64 that JavaScript reads from their texts", async () => {
		const number = fc.double({ min: -3e38, max: 3e38, noNaN: true });
		await fc.assert(
			fc.property(fc.array(number, { minLength: 1, maxLength: 40 }), async (cells) => {
				const path = file("any.csv", `x,y,kind\n${cells.map((x) => `${x},0.5,a`).join("\n")}\n`);
				const { features } = await recordsIn(unread(path), small);
				expect(features.filter((_, i) => i % 2 === 0)).toEqual(
					Float64Array.from(cells, (x) => Number(String(x))),
				);
			}),
			{ numRuns: sampleSize(30), seed: 4711 },
		);
	});

	it("mean what they mean in a row to be predicted", async () => {
		const cells = [
			"1",
			"-.5e1",
			" 7 ",
			"yes",
			"No",
			"T",
			"0",
			"f",
			"m",
			"2024-02-29",
			"2023-02-29",
			"2024-02-29 10:00",
			"x y",
		];
		const columns = columnsOf(patients.features);
		const path = file(
			"meanings.csv",
			text([HEADER, ...cells.map((cell) => HEADER.map((name) => (name === "diagnosis" ? "healthy" : cell)))]),
		);
		const { features } = await recordsIn(unread(path), patients);
		for (const [row, cell] of cells.entries())
			for (const [i, column] of columns.entries())
				expect([cell, column.name, features[row * columns.length + i]]).toEqual([
					cell,
					column.name,
					codeOf(column)(cell),
				]);
	});

	it("name records, each by another key", async () => {
		const keyed: DatasetSchema = {
			name: "keyed",
			label: { kind: "none" },
			key: "patient",
			features: { count: 2, bounds: [0, 9], scale: "unit" },
		};
		const read = (content: string) => recordsIn(unread(file("keyed.csv", content)), keyed);
		expect(await read("a,patient,b\n1,p-7,2\n3,007,4\n")).toMatchObject({
			columns: ["a", "b"],
			keys: ["p-7", "007"],
		});
		expect((await read("a,patient,b\n1,,2\n1,NA,2\n1,NA,2\n")).keys).toEqual(["", "NA", "NA"]);
		const twice = await failure(() => read("a,patient,b\n1,secret,2\n3,secret,4\n"));
		expect(twice.code).toBe("data.duplicate_key");
		expect(twice.message).not.toContain("secret");
	});
});

describe("a large file", () => {
	it("is Parquet, whose row groups come in any order, each record once and by its own number", async () => {
		const rows = 9000;
		const path = join(folder, "numbered.parquet");
		await sql(
			`COPY (SELECT range / 16384 AS x, 0 AS y, 'a' AS kind FROM range(${rows}) ORDER BY range) TO '${path}' (FORMAT parquet, ROW_GROUP_SIZE 2048)`,
		);
		const source = await openLocation(unread(path), small, SETTINGS);
		const parts = (await source.parts?.())!;
		expect(parts.map((part) => part.rows)).toEqual([2048, 2048, 2048, 2048, 808]);
		for await (const { first, columns } of source.chunks(parts.toReversed()))
			expect(columns[0]![0]! * 16384).toBe(first);
		const order: number[] = [];
		await passOver({
			source,
			description: small,
			splitKey,
			heldOutFraction: 0,
			knownRows: rows,
			partsBy: seededWords(3),
			every: [
				{
					part: "train",
					rows: 1000,
					take: ({ features, rows: taken }) => {
						for (let i = 0; i < taken; i++) order.push(features[2 * i]!);
					},
				},
			],
		});
		await source.close();
		expect(order).toHaveLength(rows);
		expect(order).not.toEqual(order.toSorted((a, b) => a - b));
		expect(new Set(order).size).toBe(rows);
	});

	it("is a text longer than any buffer, with line breaks in its cells", { tags: "slow" }, async () => {
		const rows = 80_000;
		const note = "much more than a line, ".repeat(20);
		const lines = Array.from(
			{ length: rows },
			(_, i) => `${i % 9},"${i % 13 === 0 ? "\n" : ""}a","${note}${i}"\r\n`,
		);
		const path = file("long.csv", `x,kind,note\r\n${lines.join("")}`);
		const description = datasetSchemaShape.parse({
			...small,
			features: { scale: "unit", columns: { x: { kind: "number", bounds: [0, 9] } } },
			ignore: ["note"],
		});
		const { summary } = await surveyed(unread(path), description);
		expect(summary.rows).toBe(rows);
	});

	it("gives the records that its packed form gives", { tags: "slow" }, async () => {
		const digits = "data/digits-8x8.csv.gz";
		const { description } = catalog.get("digits-8x8")!;
		const plain = file("digits.csv", gunzipSync(readFileSync(digits)));
		expect(await partsIn(unread(plain), description, splitKey)).toEqual(
			await partsIn(unread(digits), description, splitKey),
		);
	});
});

describe("the locked engine", () => {
	it("reads the registered path and nothing else, writes nothing, loads nothing, stays locked", {
		tags: "slow",
	}, async () => {
		const path = file("allowed.csv", "x\n1\n");
		file("other.csv", "x\n2\n");
		const { connection, close } = await openLockedEngine([path], { threads: 1, memoryMiB: 256 });
		const run = async (statement: string) => (await connection.run(statement)).getRows();
		expect(await run(`SELECT x FROM read_csv('${path}')`)).toHaveLength(1);
		for (const statement of [
			"SELECT * FROM read_csv('/etc/passwd')",
			`SELECT * FROM read_csv('${folder}/other.csv')`,
			`SELECT * FROM read_csv('${path}/../other.csv')`,
			`SELECT * FROM read_csv('${folder}/*.csv')`,
			"SELECT * FROM glob('/tmp/*')",
			"SELECT * FROM read_parquet('https://127.0.0.1/x.parquet')",
			`COPY (SELECT 1) TO '${folder}/out.csv'`,
			`EXPORT DATABASE '${folder}/out'`,
			`ATTACH '${folder}/out.db'`,
			"INSTALL httpfs",
			"LOAD httpfs",
			"SET enable_external_access = true",
			"SET allowed_paths = ['/etc/passwd']",
			"SET threads = 8",
			"RESET lock_configuration",
			"CREATE PERSISTENT SECRET s (TYPE s3)",
			"CREATE TABLE t AS SELECT range FROM range(100000000) ORDER BY random()",
		]) {
			await expect(run(statement), statement).rejects.toThrow(
				/Permission Error|Invalid Input Error|Invalid Configuration Error|Out of Memory Error/,
			);
		}
		close();
	});
});
