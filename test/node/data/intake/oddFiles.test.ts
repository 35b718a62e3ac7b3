/** One file of a folder that differs from the others is named. */
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { Site } from "../deliveries/site.ts";
import { numbers } from "../deliveries/visits.ts";
import { shareReaders } from "../sharedReaders.ts";

shareReaders();

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

let count = 0;

/** Returns a file whose rows have ids of their own. */
const table = (header: string, cells: readonly string[], separator = ",") =>
	[`id${separator}${header}`, ...cells.map((cell) => `r${count++}${separator}${cell}`), ""].join("\n");

async function warningsOf(files: Record<string, string>, columns: object, more = {}, schema = {}) {
	const name = `folder-${count++}`;
	for (const [file, text] of Object.entries(files)) await site.write(`${name}/${file}`, text);
	const features = { scale: "unit", columns };
	const description = { name, label: { kind: "none" }, features, ignore: ["id"], ...schema };
	await site.datasets.add({ name, path: site.path(name), description, ...more });
	await vi.waitUntil(async () => !(await site.datasets.show({ name })).reading, { timeout: 100_000 });

	const { warnings = [] } = await site.datasets.show({ name }, { caller: { role: "admin" } } as never);
	return warnings.filter((warning) => !warning.includes("budget"));
}

describe("a format that only other files show", () => {
	const LIMIT = { limit: { kind: "number", bounds: [0, 20_000] } };
	const SEEN = { seen: { kind: "date", bounds: ["2020-01-01", "2030-01-01"] } };
	const limits = (separator: string) => ({
		"1.csv": table("limit", ["3606.0", "4100.0"], separator),
		"2.csv": table("limit", ["3.606", "4.100"], separator),
		"3.csv": table("limit", ["3606", "4100"], separator),
	});
	const days = (mark: string, months = 1) =>
		Object.fromEntries(
			numbers(0, 28 * months).map((i) => {
				const date = [(i % 28) + 1, Math.floor(i / 28) + 1, 2024].join(mark);
				return [`${100 + i}.csv`, table("seen", [date, date])];
			}),
		);

	it("names the file, the column and the flag", async () => {
		expect(await warningsOf(limits(";"), LIMIT)).toEqual([
			expect.stringMatching(/^Column "limit" .* a decimal point.* in 2\.csv do not show it.* --decimal /),
		]);
	});

	it("is named in a folder of persons", async () => {
		const warnings = await warningsOf(limits(";"), LIMIT, {}, { person: "id", ignore: undefined });
		expect(warnings.join()).toContain("in 2.csv do not show it");
	});

	it("gives daily files one warning", async () => {
		// On the first of January, the order makes no difference.
		expect(await warningsOf(days("/", 6), SEEN)).toEqual([
			expect.stringMatching(/day first.* in 101\.csv, .*110\.csv and 56 more do not.* --date-format /),
		]);
	});

	it("is no warning once it is stated", async () => {
		expect(await warningsOf(limits(";"), LIMIT, { decimal: "point" })).toEqual([]);
		expect(await warningsOf(days("/"), SEEN, { dateFormat: "dmy" })).toEqual([]);
	});

	it("is no warning if it is the convention", async () => {
		expect(await warningsOf(limits(","), LIMIT)).toEqual([]);
		expect(await warningsOf(days("."), SEEN)).toEqual([]);
	});

	it("is refused if it contradicts the convention, until it is stated", async () => {
		const files = { ...limits(","), "1.csv": table("limit", ['"3606,5"', '"4100,5"']) };
		await expect(warningsOf(files, LIMIT)).rejects.toThrow(/2\.csv.*--decimal comma/);
		expect(await warningsOf(files, LIMIT, { decimal: "comma" })).toEqual([]);
	});
});

describe("a file with many doubtful cells", () => {
	const COLUMNS = {
		humidity: { kind: "number", bounds: [0, 1], missing: 0.5 },
		sky: { kind: "category", values: ["clear", "rain"] },
	};
	/** Returns a file whose first rows are `odd`. */
	const month = (odd = "", oddRows = 0, rows = 200, usual = "0.5,clear") =>
		table(
			"humidity,sky",
			numbers(0, rows).map((i) => (i < oddRows ? odd : usual)),
		);
	const year = (last: string, other = () => month()) =>
		Object.fromEntries(numbers(1, 12).map((i) => [`${100 + i}.csv`, i === 12 ? last : other()]));

	it.each([
		["50,clear", 'are out of bounds, and are clamped except in exact studies: "humidity" in 112.csv (100%).'],
		["0.5,1", 'are not listed categories: "sky" in 112.csv (100%).'],
		[",clear", 'are empty: "humidity" in 112.csv (100%).'],
	])("is named for rows of %s", async (row, text) => {
		expect(await warningsOf(year(month(row, 200)), COLUMNS)).toEqual([expect.stringContaining(text)]);
	});

	it("is named from the limits on", async () => {
		const files = {
			"a.csv": month("50,clear", 19),
			"b.csv": month("50,clear", 20),
			"c.csv": month(",clear", 49),
			"d.csv": month(",clear", 50),
			"e.csv": month("0.5,1", 9, 9),
			"f.csv": month("0.5,1", 10, 10),
		};
		expect(await warningsOf(files, COLUMNS)).toEqual([
			expect.stringContaining(': "humidity" in d.csv (25%).'),
			expect.stringContaining(': "humidity" in b.csv (10%).'),
			expect.stringContaining(': "sky" in f.csv (100%).'),
		]);
	});

	it("is named if its few values are all wrong", async () => {
		const sparse = (value: number) => month(`${value},clear`, 10, 200, ",clear");
		expect(await warningsOf({ "a.csv": sparse(0.5), "b.csv": sparse(50) }, COLUMNS)).toEqual([
			expect.stringContaining('Many cells are empty: "humidity" (95%).'),
			expect.stringContaining('clamped except in exact studies: "humidity" in b.csv (5%).'),
		]);
	});

	it("must stand out from a folder that is warned of", async () => {
		const files = year(month(",clear", 200), () => month(",clear", 80));
		expect(await warningsOf(files, COLUMNS)).toEqual([
			expect.stringContaining('Many cells are empty: "humidity" (45%).'),
			expect.stringContaining(': "humidity" in 112.csv (100%).'),
		]);
	});

	it("is one of at most ten, the worst first", async () => {
		const files = year(month("50,clear", 200), () => month("50,clear", 20));
		const warnings = await warningsOf({ ...files, "large.csv": month("", 0, 3000) }, COLUMNS);
		expect(warnings).toEqual([
			expect.stringMatching(/: "humidity" in 112\.csv .*109\.csv \(10%\) and 2 more/),
		]);
	});
});

describe("a file that is left out", () => {
	const AGE = { age: { kind: "number", bounds: [0, 120] } };
	const ages = () => table("age", ["30", "40"]);

	it("is named if it begins with an underscore and ends like the data", async () => {
		const markers = ["_SUCCESS", "_metadata", "._08.csv", ".08.csv.crc", "_08.csv.crc", "_log.json"];
		const files = { "08.csv": ages(), ...Object.fromEntries(markers.map((name) => [name, "x"])) };
		expect(await warningsOf(files, AGE)).toEqual([]);
		expect(await warningsOf({ "08.csv": ages(), "_09.csv": ages(), "b/_10.CSV": ages() }, AGE)).toEqual([
			"Files whose names begin with _ are left out: _09.csv, b/_10.CSV. If they hold records, rename them.",
		]);
	});

	it("is named if it is the only new one", async () => {
		const files = { "08.csv": ages() };
		const name = `folder-${count}`;
		await warningsOf(files, AGE);
		await site.write(`${name}/_09.csv`, ages());
		await expect(site.extend(name)).rejects.toThrow(/No new file .* begin with _ are left out: _09\.csv\./);
	});

	it("is named if it has no records, without its partition's value", async () => {
		const files = { "ward=a/1.csv": "", "ward=b/1.csv": ages(), "ward=c/1.csv": "id,age\n" };
		expect(await warningsOf(files, AGE, {}, { ignore: ["id", "ward"] })).toEqual([
			"Files that have no records are left out: ward=*/1.csv (file 1), ward=*/1.csv (file 3).",
		]);
	});
});

describe("copies within one file", () => {
	const AGE = { age: { kind: "number", bounds: [0, 120] } };
	const ages = (rows: number) => numbers(0, rows).map((i) => `${(i * 7) % 90}`);
	const appended = (text: string, rows: number, times = 1) =>
		text +
		`${text
			.split("\n")
			.slice(1, rows + 1)
			.join("\n")}\n`.repeat(times);

	it.each([
		[600, 1, 600],
		[600, 2, 1200],
		[150, 1, 150],
	])("are counted if %i of 600 rows are appended %i times", async (rows, times, copies) => {
		const files = { "1.csv": appended(table("age", ages(600)), rows, times) };
		expect(await warningsOf(files, AGE, {}, { person: false })).toContainEqual(
			expect.stringMatching(`^${copies} rows repeat an earlier one .* count twice`),
		);
	});

	it("are not what chance makes of a table without ids", async () => {
		const random = seededRandomForTests(1);
		const rows = numbers(0, 2000).map(() => `${Math.floor(12_000 * random()) / 100}\n`);
		expect(await warningsOf({ "1.csv": `age\n${rows.join("")}` }, AGE)).toEqual([]);
	});

	it("are not two times of one day", async () => {
		const days = numbers(0, 300).map((i) => new Date(Date.UTC(2020, 0, 1 + i)).toISOString().slice(0, 10));
		const rows = days.flatMap((day, i) => [`${day} 08:00,${i % 90}\n`, `${day} 20:00,${i % 90}\n`]);
		expect(await warningsOf({ "1.csv": `at,age\n${rows.join("")}` }, AGE, {}, { ignore: ["at"] })).toEqual(
			[],
		);
	});
});

describe("a refusal", () => {
	const NUMBERS = { age: { kind: "number", bounds: [0, 120] }, dose: { kind: "number", bounds: [0, 9] } };
	const doses = () => table("age,dose", ["30,1", "40,2"]);

	it("tells a repeated header", () =>
		expect(warningsOf({ "1.csv": doses() + doses() }, NUMBERS)).rejects.toThrow("If they repeat the header"));

	it("tells a document from a table", () =>
		expect(warningsOf({ "1.csv": doses(), "README.txt": "About\nthe export\n" }, NUMBERS)).rejects.toThrow(
			/README\.txt.* move it out/i,
		));
});
