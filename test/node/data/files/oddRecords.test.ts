/** A stray quote, an odd cell or a title does not get the other records misread. */
import { describe, expect, it } from "vitest";
import { type TextFormat, textFormat } from "#node/data/files/textFormat.ts";
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import { NUMBER, refusal, schemaOf, scratch } from "./tables.ts";

const { saved } = scratch();
const HEADER = ["note", "dose, mg", "seen", "age"];
const LITERAL = { layout: ["literal-quotes"] };
const description = schemaOf({ "dose, mg": NUMBER, age: NUMBER }, { ignore: ["note", "seen"] });
const records = (count: number) =>
	Array.from({ length: count }, (_, i) => [
		`n${i}`,
		`${i % 90},5`,
		`${1 + (i % 28)}/03/2020`,
		`${20 + (i % 60)}`,
	]);
const formatOf = (rows: readonly (readonly unknown[])[], expectation = {}, separator = "\t") =>
	textFormat(
		{ path: saved(rows.map((row) => `${row.join(separator)}\n`).join("")), gzip: false },
		expectation,
	);
const readingOf = ({ literalQuotes: _, bytes: __, ...reading }: TextFormat) => reading;

describe.each([400, 12_000])("an unclosed quote in the first of %i records between tabs", (count) => {
	const [first = [], ...others] = records(count);
	const stray = first.with(0, '"dizzy');

	it.each([
		["without a schema", [HEADER], {}],
		["with a schema", [HEADER], { description }],
		["below a title", [["Visits"], [], HEADER], {}],
		["with row names", [HEADER.slice(1)], { description }],
	])("needs --layout, and changes nothing else %s", async (_, above, expectation) => {
		const rows = [...above, stray, ...others];
		await expect(formatOf(rows, expectation)).rejects.toThrow("--layout literal-quotes");
		const format = await formatOf(rows, { ...expectation, ...LITERAL });
		expect(format).toMatchObject({
			literalQuotes: true,
			records: count,
			decimal: ",",
			slashDates: "day-first",
		});
		expect(readingOf(format)).toEqual(readingOf(await formatOf([...above, first, ...others], expectation)));
	});

	it("changes nothing else without a header", async () => {
		const format = await formatOf([first.with(2, '"1/03/2020'), ...others], LITERAL);
		expect(format).toMatchObject({ separator: "\t", header: "none", records: count, cells: 4, decimal: "," });
	});
});

it("keeps the quoting of a quoted header above a cell whose lines look like records", async () => {
	const rows = records(30).with(3, ["n3", "3,5", "4/03/2020", '"4\nand\tso\ton\there"']);
	const format = await formatOf([HEADER.map((name) => `"${name}"`), ...rows]);
	expect(format).toMatchObject({ columns: HEADER, records: 30, doubtfulLines: [5] });
	expect(format.literalQuotes).toBeUndefined();
});

it("splits decimal commas without a header at their semicolons, with or without a whole number", async () => {
	const rows = records(400).map(([, dose]) => [dose, dose, 1]);
	for (const all of [rows, rows.with(7, [3, "2,5", 1])])
		expect(await formatOf(all, {}, ";")).toMatchObject({ separator: ";", cells: 3, records: 400 });
});

const lines = (line: (i: number) => string) => Array.from({ length: 400 }, (_, i) => [line(i)]);

it.each([
	["a comma in a name", [["id;sex;ward;weight, kg"], ...lines((i) => `P${i};F;Ward A;${i},5`)], ";", 4],
	["no header", lines((i) => `P${i};F;Ward A;${i},5`), ";", 4],
	["one whole number", [...lines((i) => `P${i};F;Ward A;${i},5`), ["P;F;Ward A;70"]], ";", 4],
	["commas in texts", lines((i) => `Doe${i}, Jo;W${i % 3}`), ";", 2],
	["one text without a comma", [["Madonna;W1"], ...lines((i) => `Doe${i}, Jo;W${i % 3}`)], ";", 2],
	["a title with a comma", [["Ward 4, May"], ["id;age;kg"], ...lines((i) => `${i};44;${i},5`)], ";", 3],
	[
		"a title with a comma above tabs",
		[["May 3, 2024"], ["name\tage"], ...lines((i) => `Kurz, Ann\t${i}`)],
		"\t",
		2,
	],
	["pairs of numbers", lines((i) => `${i},0|1,150,0`), ",", 4],
	["a list among words", lines((i) => `f,red;big,north,${i % 2 ? "yes" : "no"}`), ",", 4],
	["long lists below a header", [["id,tags"], ...lines((i) => `${i},a|b|c|d`)], ",", 2],
	["a comma without a blank in texts", lines((i) => `DOE,JO;${20 + (i % 60)};${i % 2}`), ";", 3],
	["a list in each record", lines((i) => `${i},a|b,${i % 2}`), ",", 3],
])("finds the separator beside %s", async (_, rows, separator, cells) => {
	expect(await formatOf(rows)).toMatchObject({ separator, cells });
});

it("takes no record with a surplus cell for the header", async () => {
	const rows = lines((i) => `N${i};W${i % 3};${20 + (i % 60)};no;`).toSpliced(30, 0, ["Doe; Jane;W1;47;yes"]);
	const { columns, records } = await formatOf([["name;ward;age;ill;"], ...rows]);
	expect([columns.slice(0, 4), records]).toEqual([["name", "ward", "age", "ill"], 401]);
});

it.each([0, 1, 20, 60])("takes no title for the header above a last column with %i cells", async (filled) => {
	const rows = lines((i) => `${20 + (i % 60)},${"fm"[i % 2]},${i < filled ? "call back" : ""}`);
	expect(await formatOf([["Exported by,LabSys,"], ["age,sex,note"], ...rows])).toMatchObject({
		headerRow: 1,
		records: 400,
	});
});

it("names a headerless file's last column alike whether or not a record fills it", async () => {
	const rows = lines((i) => `${i},${20 + (i % 60)},${i % 2},`);
	for (const all of [rows, [...rows, ["999,44,1,died"]]]) {
		const header = await withUndescribedFile(
			{ path: saved(all.join("\n")) },
			{},
			async (file) => file.header,
		);
		expect(header).toEqual(["V1", "V2", "V3", "V4"]);
	}
});

it("refuses a record that is cut off within a quote which a later one closes", async () => {
	const rows = lines((i) => `${i},${i === 300 ? 'cut 5"' : "ok"},${20 + (i % 60)},${i % 9}`);
	await expect(
		formatOf([["id,note,age,dose"], ...rows.toSpliced(9, 0, ['999,"dizzy, then'])]),
	).rejects.toMatchObject(refusal("data.malformed", /line 11 opens a cell that closes in line 303/));
});

it("finds tabs beside a comma in every line, if the records end with a tab", async () => {
	const rows = records(40).map((row) => [...row, ""]);
	expect(await formatOf([HEADER, ...rows])).toMatchObject({ separator: "\t", columns: HEADER });
});

it("splits lines without a header into as many cells as the schema has", async () => {
	const lists = { colors: ["red;big;new"], ward: ["W1"] };
	const columns = Object.entries(lists).map(([name, values]) => [name, { kind: "category", values }]);
	const expectation = { description: schemaOf(Object.fromEntries(columns)) };
	expect(
		await formatOf(
			lines(() => "red;big;new,W1"),
			expectation,
		),
	).toMatchObject({ separator: "," });
});

describe.each([
	["decimal commas", [], (i: number) => `${i},5;${i},25`],
	["a comma in a name", [["name, first;ward"]], (i: number) => `Doe${i}, Jo;W${i % 3}`],
	["lists", [], (i: number) => `${i},a|b,${i % 2}`],
])("one more record among %s", (_, header, line) => {
	it.each(["1,2", "1;2", "1,2,3", "1|2", "a,b,c|d;e", "7", "1,2;3;4"])(
		"is refused or changes no separator: %s",
		async (odd) => {
			const { separator } = await formatOf([...header, ...lines(line)]);
			for (const place of [0, 200]) {
				const outcome = await formatOf([...header, ...lines(line).toSpliced(place, 0, [odd])]).then(
					(format) => format.separator,
					(error) => error.code,
				);
				expect([separator, "data.malformed", "data.no_header"]).toContain(outcome);
			}
		},
	);
});
