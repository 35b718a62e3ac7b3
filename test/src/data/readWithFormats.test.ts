/** Reading cells in the pass that decides their formats gives the results of two passes. */
import { expect, it } from "vitest";
import type { SourceTexts } from "#src/data/columns.ts";
import type { ColumnFormat } from "#src/data/features/columnFormat.ts";
import { decideFormats } from "#src/data/formats/decideFormats.ts";
import { readWithFormats } from "#src/data/formats/readWithFormats.ts";
import { replaceByStandIn, standInFor } from "#src/data/formats/standIns.ts";

type Table = Record<string, string[]>;
const CHUNK_ROWS = 2;

function open(table: Table, holds: "texts" | "numbers" = "texts") {
	const cells = Object.values(table);
	const passes: (readonly number[])[] = [];
	const texts: SourceTexts = {
		columns: Object.keys(table).map((name) => ({ name, holds })),
		async *chunks(places) {
			passes.push(places);
			for (let row = 0; row < cells[0]!.length; row += CHUNK_ROWS)
				yield places.map((place) => cells[place]!.slice(row, row + CHUNK_ROWS));
		},
	};
	const columns = texts.columns.map(({ name }, place) => ({ name, place, as: undefined }));
	return {
		passes,
		request: { source: "The table", texts, columns, stated: {}, pointConvention: "weak" as const },
	};
}

async function read(table: Table, holds?: "numbers") {
	const { passes, request } = open(table, holds);
	const seen: Record<string, { format: ColumnFormat | undefined; cells: string[] }> = {};
	const decision = await readWithFormats(request, (column, format) => {
		const cells: string[] = [];
		seen[column] = { format, cells };
		return (chunk, first) => void cells.splice(first, 0, ...chunk);
	});
	return { decision, seen, passes };
}

const SEX = ["f", "m", "", "f", "m"];

it.each<[string, Table, number[][]]>([
	["the first records show every format", { sex: SEX, dose: ["1.5", "12", "NA", "1.250", "-3"] }, [[0, 1]]],
	["a later record shows a decimal comma", { sex: SEX, dose: ["3", "12", "", "1,25", "1,5"] }, [[0, 1], [1]]],
	[
		"a later record settles the order of dates",
		{ seen: ["01/02/2020", "03/04/2020", "", "05/06/2020", "02/13/2020"], sex: SEX },
		[[0, 1], [0]],
	],
])("reads every cell under its final format if %s", async (_, table, expectedPasses) => {
	const expected = await decideFormats(open(table).request);
	const { decision, seen, passes } = await read(table);

	expect(decision).toEqual(expected);
	expect(passes).toEqual(expectedPasses);
	for (const [name, cells] of Object.entries(table)) {
		const { column, ...format } = expected.formats.find(({ column }) => column === name) ?? {};
		expect(seen[name]).toEqual({ format: column && format, cells });
	}
});

it("reads typed columns, which raise no question", async () => {
	const dose = ["1.5", "2", "3"];
	expect(await read({ dose }, "numbers")).toMatchObject({ seen: { dose: { cells: dose } }, passes: [[0]] });
});

it("refuses a column whose decimal mark stays open, in the same words", async () => {
	const table = { dose: ["1.250", "12", "", "7", "1,5"] };
	const expected = await decideFormats(open(table).request).catch((error: unknown) => error);

	expect(expected).toMatchObject({ code: "data.ambiguous_numbers" });
	await expect(read(table)).rejects.toEqual(expected);
});

it("gives a string the stand-in of its bytes", () => {
	// Each follows a longer cell, whose bytes must not show through. The low byte of U+0131 is the digit 1.
	const cells = [
		"-123456.25",
		"",
		"-",
		"7",
		"1.234",
		"0.234",
		"1.",
		"19800304",
		"1,5",
		"ı",
		"1e3",
		"1".repeat(70),
	];
	for (const cell of cells) {
		const bytes = Buffer.from(cell);
		expect(replaceByStandIn(cell)).toBe(standInFor(bytes, 0, bytes.length) ?? cell);
	}
});
