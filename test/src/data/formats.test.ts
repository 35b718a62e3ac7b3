/** How the formats of columns are decided, and when a file is refused instead. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ANY_DATE, ANY_NUMBER, codeOf } from "#src/data/features/cellCodes.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { decideFormats } from "#src/data/formats/decideFormats.ts";
import type { Convention } from "#src/data/formats/formatChoice.ts";
import { DateEvidence, NumberEvidence } from "#src/data/formats/formatEvidence.ts";
import { standInFor } from "#src/data/formats/standIns.ts";
import { formatsIn, overriding, sharedSchema } from "#src/data/formats/statedFormats.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";

const NUMBER = ANY_NUMBER;
const LENIENT: FeatureColumn = {
	name: "",
	kind: "number",
	bounds: [0, 1],
	missing: 0,
	unreadable: "missing",
};
const DATE: FeatureColumn = { name: "", kind: "date", bounds: ["1950-01-01", "2030-12-31"] };

interface Options {
	readonly convention?: Convention;
	readonly stated?: StatedFormats;
}

/** Reads columns named c0, c1, ... of one kind; without a kind, as numbers or dates of a file that has no schema. */
async function read(
	as: FeatureColumn | undefined,
	cells: readonly (readonly string[])[],
	{ convention = "none", stated = {} }: Options = {},
) {
	const columns = cells.map((_, place) => ({ place, name: `c${place}`, as }));
	const { formats, warnings } = await decideFormats({
		source: "The file",
		texts: {
			columns: columns.map(({ name }) => ({ name, holds: "texts" })),
			async *chunks(places) {
				yield places.map((place) => cells[place]!);
			},
		},
		columns,
		stated,
		pointConvention: convention,
	});
	const formatOf = (place: number) => formats.find(({ column }) => column === `c${place}`);
	const readerOf = (place: number) => {
		const [first, day] = [as ?? NUMBER, ANY_DATE].map((column) => codeOf(column, formatOf(place)));
		return (text: string) => (as !== undefined || Number.isFinite(first!(text)) ? first!(text) : day!(text));
	};
	return { values: cells.map((texts, place) => texts.map(readerOf(place))), warnings };
}

describe("the decimal mark", () => {
	it.each<[string, string[][], Options, number[][]]>([
		["a leading zero", [["1,200", "0,850"]], {}, [[1.2, 0.85]]],
		["groups", [["1,200", "1,200,000"]], {}, [[1200, 1200000]]],
		["a comma-separated file", [["1.234"]], { convention: "weak" }, [[1.234]]],
		["another column", [["1.234"], ["0,5"]], {}, [[1234], [0.5]]],
		["the operator", [["1,200"]], { stated: { decimal: "comma" } }, [[1.2]]],
		[
			"a code that is no evidence",
			[["0,5", "-9.9"]],
			{ stated: { missingValues: ["-9.9"] } },
			[[0.5, Number.NaN]],
		],
	])("follows from %s", async (_, cells, options, values) => {
		expect((await read(NUMBER, cells, options)).values).toEqual(values);
	});

	it("is each column's own only if no cell is ambiguous, or the operator states it", async () => {
		const cells = [
			["0,5", "12,25", "1,200"],
			["0.5", "12.25", "1,200"],
		];
		const plain = cells.map((column) => column.slice(0, 2));
		expect((await read(NUMBER, plain)).values).toEqual([
			[0.5, 12.25],
			[0.5, 12.25],
		]);
		await expect(read(NUMBER, cells)).rejects.toThrow("--decimal COLUMN=comma");
		const { values } = await read(NUMBER, cells, { stated: { formats: { c0: { decimal: "comma" } } } });
		expect(values.map((column) => column[2])).toEqual([1.2, 1200]);
	});

	it("comes with a warning where one record or another column shows it", async () => {
		expect((await read(NUMBER, [["1,200", "401.9"]])).warnings).toEqual([
			expect.stringMatching(/"c0" .* decimal point, but only one of its values .*\(record 2\).*--decimal/),
		]);
		expect((await read(NUMBER, [["1,200"], ["0,5"]])).warnings).toEqual([
			expect.stringMatching(/"c0" .* decimal comma, as other columns are/),
		]);
	});

	it.each<[string[][], Options, string, RegExp]>([
		[[["7", "1,200"]], { convention: "weak" }, "data.ambiguous_numbers", /"c0".*record 2.*--decimal/],
		[[["1.200"]], {}, "data.ambiguous_numbers", /"c0"/],
		[[["1,200"], ["0,5"], ["0.5"]], {}, "data.ambiguous_numbers", /"c0"/],
		[[["1.200", "0,5"]], { convention: "weak" }, "data.ambiguous_numbers", /"c0"/],
		[[["1.200", "0,5", "2,5"]], { convention: "weak" }, "data.ambiguous_numbers", /--decimal/],
		[[["0.5", "0,5", "2.5"]], {}, "data.not_numeric", /"c0" mixes formats.*record 2/],
		[[["0.5"]], { stated: { decimal: "comma" } }, "data.not_numeric", /stated to have.*comma/],
		[[["1"]], { stated: { formats: { c9: { decimal: "comma" } } } }, "data.bad_format", /"c9"/],
		[[["1"]], { stated: { formats: { C0: { dateFormat: "dmy" } } } }, "data.bad_format", /columns of dates/],
	])("is not guessed in %j", async (cells, options, code, message) => {
		await expect(read(NUMBER, cells, options)).rejects.toMatchObject({
			code,
			message: expect.stringMatching(message),
		});
	});

	it("lets stray cells count as missing only if it is stated", async () => {
		const cells = [["0,5", ...Array<string>(100).fill("0.5")]];
		await expect(read(LENIENT, cells)).rejects.toThrow(/mixes formats.*--decimal/);
		const { values } = await read(LENIENT, cells, { stated: { decimal: "point" } });
		expect(values[0]!.slice(0, 2)).toEqual([Number.NaN, 0.5]);
	});

	it("is not shown by codes among texts, in a file without a schema", async () => {
		const cells = [
			["1,200", "1,201", "1,202"],
			["I10", "401.9", "250.1"],
		];
		await expect(read(undefined, cells)).rejects.toMatchObject({ code: "data.ambiguous_numbers" });
	});
});

it("learns as much from a number's stand-in as from the number", async () => {
	const shownBy = (cell: string) => {
		const evidence = new NumberEvidence({ ...NUMBER, missingValues: ["none of these"] });
		evidence.add(cell, 1);
		const { against, ambiguous, isPlain, values, texts } = evidence;
		return { against, ambiguous, isPlain, values, texts };
	};
	let replaced = 0;
	await fc.assert(
		fc.property(fc.stringMatching(/^-?[01]{0,5}(?:9{15})?[.,]?[05]{0,4}[e ]?$/), (cell) => {
			const standIn = standInFor(Buffer.from(`1${cell}1`), 1, 1 + cell.length);
			if (standIn === undefined) return;
			replaced++;
			expect(shownBy(standIn)).toEqual(shownBy(cell));
		}),
		{ seed: 28, numRuns: 2000 },
	);
	expect(replaced).toBeGreaterThan(100);
});

it("replaces no number that is a date in a column without a schema", () => {
	const shownBy = (cell: string, format: { missingValues?: string[] }) => {
		const evidence = new DateEvidence(undefined, format);
		evidence.add(cell, 1);
		return evidence.part();
	};
	const cells = ["19800304", "19800304.0", "1980030", "198003041", "-1980", "3.1980", "25.069", "1980.03"];
	for (const cell of cells) {
		const standIn = standInFor(Buffer.from(cell), 0, cell.length) ?? cell;
		// A column with codes takes no shortcut.
		expect(shownBy(standIn, {}), cell).toEqual(shownBy(cell, { missingValues: ["none of these"] }));
	}
	expect(shownBy("19800304", {}).values).toBe(1);
});

describe("the order of a date", () => {
	it.each<[string[][], number]>([
		[[["03/04/1980", "25/12/1981"]], 3745],
		[[["4/3/80", "12/25/81"]], 3745],
		[[["80/04/03"]], 3745],
		[[["03.04.1980"]], 3745],
		[[["03.04.20"]], 18355],
		[[["04/03/1980"], ["12/25/1981"]], 3745],
		[[["01/01/1970"]], 0],
	])("follows from %j", async (cells, day) => expect((await read(DATE, cells)).values[0]![0]).toBe(day));

	it.each<[string[], string, RegExp]>([
		[["04/01/1980", "12/01/1981"], "data.ambiguous_dates", /"c0".*records 1, 2.*--date-format/],
		[["25/12/20"], "data.ambiguous_dates", /order of day, month and year/],
		[["03.04.1980", "12.25.1980", "12.26.1980"], "data.ambiguous_dates", /--date-format/],
		[["25/12/1980", "12/25/1980"], "data.not_numeric", /mixes formats/],
		[["25/12/80", "25/12/40"], "data.ambiguous_dates", /no century.*record 2.*four-digit years/],
	])("is not guessed in %j", async (cells, code, message) => {
		await expect(read(DATE, [cells])).rejects.toMatchObject({
			code,
			message: expect.stringMatching(message),
		});
	});
});

it("counts a two-digit year without a century as missing where the schema says so", async () => {
	const lenient: FeatureColumn = { ...DATE, missing: "1990-01-01", unreadable: "missing" };
	expect(await read(lenient, [["25/12/80", "25/12/40"]])).toEqual({
		values: [[4011, Number.NaN]],
		warnings: [expect.stringMatching(/1 dates that count as missing.*record 2/)],
	});
});

describe("a column without a schema", () => {
	const TEXT = Number.POSITIVE_INFINITY;

	it("is refused if nothing shows the order of its dates, until the operator states it", async () => {
		const cells = [["03/04/1980", "03/04/1980"]];
		await expect(read(undefined, cells)).rejects.toThrow("--date-format");
		expect((await read(undefined, cells, { stated: { dateFormat: "dmy" } })).values).toEqual([[3745, 3745]]);
	});

	it("takes the order that one record shows, with a warning", async () => {
		expect(await read(undefined, [["03/04/1980", "03/04/1980", "25/12/1980"]])).toEqual({
			values: [[3745, 3745, 4011]],
			warnings: [expect.stringMatching(/day first, but only one of its values .*\(record 3\)/)],
		});
	});

	it.each<[string[], StatedFormats, number]>([
		[["1,200"], { decimal: "comma" }, 1.2],
		[["0,5", "0.5"], { decimal: "comma" }, 0.5],
		[["03/04/1980 called"], { dateFormat: "dmy" }, 3745],
		[["25/12/1980", "12/25/1980"], { dateFormat: "dmy" }, 4011],
	])("needs a stated format for %j, however many texts it has", async (cells, stated, first) => {
		const column = [...cells, ..."abcdefghijk"];
		await expect(read(undefined, [column])).rejects.toThrow(stated.decimal ? "--decimal" : "--date-format");
		expect((await read(undefined, [column], { stated })).values[0]![0]).toBe(first);
	});

	it("is read in the stated order of dates, although a column of notes has one in another", async () => {
		const cells = [
			["4/3/1980", "12/25/1980", "12/26/1980"],
			["25/12/1980", "seen", "called"],
		];
		await expect(read(undefined, cells)).rejects.toThrow("--date-format");
		const { values } = await read(undefined, cells, { stated: { dateFormat: "mdy" } });
		expect([values[0]![0], values[1]]).toEqual([3745, [TEXT, TEXT, TEXT]]);
	});

	it("keeps its numbers beside any number of texts", async () => {
		expect((await read(undefined, [["0,5", ..."abcdefghijk"]])).values[0]![0]).toBe(0.5);
		expect((await read(undefined, [["0,5", "2,5", "a", "b"]])).values).toEqual([[0.5, 2.5, TEXT, TEXT]]);
		expect((await read(undefined, [["0.5", "2.5", "a", "b"]])).values).toEqual([[0.5, 2.5, TEXT, TEXT]]);
	});
});

describe("two files that are both accepted", () => {
	const NUMBERS = ["", "7", "1.234", "1,234", "0.5", "0,5", "1.234,5"];
	const DATES = ["", "1980-04-03", "03/04/1980", "03.04.1980", "25/12/1980", "12/25/1980", "12.25.1980"];

	it.each([
		["numbers", NUMBER, NUMBERS],
		["numbers that may be missing", LENIENT, NUMBERS],
		["dates", DATE, DATES],
		["numbers without a schema", undefined, NUMBERS],
		["dates without a schema", undefined, DATES],
		["numbers among texts", undefined, [...NUMBERS, "a", "b", "c"]],
		["dates among texts", undefined, [...DATES, "a", "b", "c"]],
	] as const)("read the %s that they have in common alike", async (_, as, cells) => {
		const rows = (maxLength: number) => {
			const cell = fc.constantFrom<string>(...cells);
			return fc.array(fc.tuple(cell, cell), { minLength: 1, maxLength });
		};
		// One person can have most of the rows.
		const person = fc
			.tuple(rows(3), fc.constantFrom(1, 50))
			.map(([own, times]) => Array(times).fill(own).flat());
		const settings = fc.record({
			convention: fc.constantFrom("none", "weak", "firm"),
			stated: fc.constantFrom<StatedFormats>({}, {}, cells.includes("7") ? { decimal: "comma" } : {}),
		});
		let compared = 0;
		await fc.assert(
			fc.asyncProperty(rows(4), person, settings, async (common, added, options) => {
				const [without, withPerson] = await Promise.all(
					[common, [...common, ...added]].map((file) =>
						read(as, [file.map(([a]) => a), file.map(([, b]) => b)], options).catch(() => undefined),
					),
				);
				if (without === undefined || withPerson === undefined) return;
				// A cell that contradicts a stated format is refused when the records are read.
				if (as !== undefined && as !== LENIENT && withPerson.values.flat().includes(Number.POSITIVE_INFINITY))
					return;
				compared++;
				expect(withPerson.values.map((column) => column.slice(0, common.length))).toEqual(without.values);
			}),
			{ seed: 113, numRuns: 3000 },
		);
		expect(compared).toBeGreaterThan(100);
	});
});

describe("a schema", () => {
	const schema = (number: object, date: object) =>
		datasetSchemaShape.parse({
			name: "visits",
			label: { kind: "number", column: "cost", bounds: [0, 9], ...number },
			features: {
				scale: "unit",
				columns: {
					value: { kind: "number", bounds: [0, 9], missingValues: -99, ...number },
					day: { kind: "date", bounds: ["1950-01-01", "2030-12-31"], ...date },
				},
			},
		});
	const local = schema({ decimal: "comma" }, { dateFormat: "DD/MM/YYYY" });

	it("is the same for organizations that write numbers and dates differently", () => {
		expect(JSON.stringify(sharedSchema(local))).toBe(JSON.stringify(schema({}, {})));
	});

	it("yields to what the operator states", () => {
		expect(
			overriding(formatsIn(local), { decimal: "point", formats: { COST: { decimal: "comma" } } }),
		).toEqual({
			decimal: "point",
			formats: { value: { decimal: "point" }, day: { dateFormat: "dmy" }, cost: { decimal: "comma" } },
		});
	});
});
