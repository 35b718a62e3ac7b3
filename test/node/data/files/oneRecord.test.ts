/** One record may get a text file refused, but never changes how the other records are read. */
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { AlthingError } from "../../../../crypto/error.ts";
import { type TextFormat, textFormat } from "../../../../node/data/files/textFormat.ts";
import { NUMBER, refusal, schemaOf, scratch } from "./tables.ts";

const { saved } = scratch();
const HEADER = ["note", "dose, mg", "seen", "age"];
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
		["with --layout", [HEADER], { layout: ["literal-quotes"] }],
		["below a title", [["Visits"], [], HEADER], {}],
		["with row names", [HEADER.slice(1)], { description }],
	])("changes nothing else %s", async (_, above, expectation) => {
		const format = await formatOf([...above, stray, ...others], expectation);
		expect(format).toMatchObject({
			literalQuotes: true,
			records: count,
			decimal: ",",
			slashDates: "day-first",
		});
		expect(readingOf(format)).toEqual(readingOf(await formatOf([...above, first, ...others], expectation)));
	});

	it("changes nothing else without a header", async () => {
		const format = await formatOf([first.with(2, '"1/03/2020'), ...others]);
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

it("needs two filled last cells to find quoted row names", async () => {
	const rows = (filled: number) => [
		["age", "dose"],
		...records(9).map(([name], i) => [`"${name}"`, 20, i < filled ? 1 : ""]),
	];
	await expect(formatOf(rows(1), {}, ",")).rejects.toMatchObject(
		refusal("data.no_header", /--layout row-names/),
	);
	expect((await formatOf(rows(2), {}, ",")).header).toBe("short");
});

it.each(["\t", ";", "|"])("no added line changes the columns between %j", async (separator) => {
	const rows = records(40);
	const cell = fc.oneof(
		fc.constantFrom(...rows[20]!),
		fc.string({ unit: fc.constantFrom(...'""a1,;| #'), maxLength: 4 }),
	);
	const line = fc.array(cell, { minLength: 4, maxLength: 4 });
	const property = fc.asyncProperty(line, fc.nat(3), fc.boolean(), async (added, at, hasSchema) => {
		const expectation = hasSchema ? { description } : {};
		const format = await formatOf([HEADER, ...rows.toSpliced(at, 0, added)], expectation, separator).catch(
			(error) => {
				expect(error).toBeInstanceOf(AlthingError);
			},
		);
		if (format === undefined) return;
		expect(format).toMatchObject({ separator, headerRow: 0, columns: HEADER, decimal: "," });
		expect(format.records).toBeGreaterThanOrEqual(rows.length);
	});
	await fc.assert(property, { seed: 1, numRuns: 200 });
});
