/** What a cell means: numbers, dates, categories and missing values. Expected days are Python's `date.toordinal`. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { categoryIndex } from "#src/data/features/categories.ts";
import { codeOf } from "#src/data/features/cellCodes.ts";
import { type ColumnFormat, dateFormatSchema } from "#src/data/features/columnFormat.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { numberIn } from "#src/data/features/numberTexts.ts";

const UNREADABLE = Number.POSITIVE_INFINITY;
const NUMBER = { name: "a", kind: "number", bounds: [0, 1] } satisfies FeatureColumn;
const DATE = { name: "a", kind: "date", bounds: ["1950-01-01", "2030-12-31"] } satisfies FeatureColumn;
const APRIL_3_1980 = 3745;
const MARCH_4_1980 = 3715;

describe("a number", () => {
	it.each<[string, number | undefined, number | undefined]>([
		["1,200", 1200, 1.2],
		["1.200", 1.2, 1200],
		["0,850", undefined, 0.85],
		["012,345", undefined, 12.345],
		["1,234,567.5", 1234567.5, undefined],
		["1.234.567,5", undefined, 1234567.5],
		["1'234.5", 1234.5, undefined],
		["1\u202f234", 1234, 1234],
		["1 234,567", undefined, 1234.567],
		["\u22127", -7, -7],
		["+.5e1", 5, undefined],
		["1,5E-03", undefined, 0.0015],
		["5.", 5, undefined],
		["１２３", 123, 123],
		["－１２．５", -12.5, undefined],
		["１，２３４", 1234, 1.234],
	])("%s is %s with a point and %s with a comma", (text, point, comma) => {
		expect([numberIn(text, "point"), numberIn(text, "comma")]).toEqual([point, comma]);
	});

	it.each([
		"0x1F",
		"0b11",
		"0o7",
		"1_000",
		"Infinity",
		"1e39",
		"1e",
		"e5",
		"-",
		".",
		"<0.5",
		"1,23,456",
		"5%",
		"５％",
		"10²",
		"①",
	])("is not %s", (text) =>
		expect([numberIn(text, "point"), numberIn(text, "comma")]).toEqual([undefined, undefined]),
	);

	it("has no comma where the mark is unknown", () => {
		expect(["1.200", "1,200", "1,5"].map((text) => numberIn(text))).toEqual([1.2, undefined, undefined]);
	});

	it("is read as Intl writes it", async () => {
		const locales = fc.constantFrom(["en-US", "point"], ["de-DE", "comma"], ["fr-FR", "comma"]);
		await fc.assert(
			fc.property(fc.integer(), locales, (thousandths, [locale, mark]) => {
				const value = thousandths / 1000;
				expect(numberIn(value.toLocaleString(locale), mark as "point" | "comma")).toBe(value);
			}),
			{ seed: 28 },
		);
	});
});

describe("a date", () => {
	it.each([
		"1980-04-03",
		"1980/4/3",
		"1980-04-03T23:30:00+02:00",
		"03.04.1980",
		"3.4.80",
		"19800403",
		"03apr1980",
		"03APR1980:14:30:00",
		"03-Apr-80",
		"3 April 1980",
		"Apr 3, 1980",
		"1980-Apr-03",
	])("needs no format as %s", (text) => expect(codeOf(DATE)(text)).toBe(APRIL_3_1980));

	it.each(["03/04/1980", "3/4/80 10:00", "03-04-1980", "03041980"])("needs an order as %s", (text) => {
		const read = (format: ColumnFormat) => codeOf(DATE, format)(text);
		expect([read({}), read({ dateFormat: "dmy" }), read({ dateFormat: "mdy" })]).toEqual([
			UNREADABLE,
			APRIL_3_1980,
			MARCH_4_1980,
		]);
	});

	it.each(["1980-02-30", "29.02.1900", "1980-13-01", "03foo1980", "3.4.980", "1980", "19800432"])(
		"is not %s",
		(text) => expect(codeOf(DATE, { dateFormat: "dmy" })(text)).toBe(UNREADABLE),
	);

	it("gets the one century that the bounds allow", () => {
		const read = codeOf(DATE, { dateFormat: "dmy" });
		expect(["1/1/50", "31/12/30", "31/12/49", "1/1/31"].map(read)).toEqual([
			-7305,
			22279,
			UNREADABLE,
			UNREADABLE,
		]);
		const wide = codeOf({ ...DATE, bounds: ["1920-01-01", "2030-12-31"] }, { dateFormat: "ymd" });
		expect(["80/04/03", "25/04/03"].map(wide)).toEqual([APRIL_3_1980, UNREADABLE]);
	});

	it("has its order stated by letters or by a pattern", () => {
		const orders = ["dmy", "DD/MM/YYYY", "%m/%d/%y", "%d%b%Y", "YYYY-MM-DD HH:mm", "day-first", "DD/YYYY"];
		expect(orders.map((text) => dateFormatSchema.safeParse(text).data)).toEqual([
			...["dmy", "dmy", "mdy", "dmy", "ymd"],
			...[undefined, undefined],
		]);
	});
});

describe("a category", () => {
	it.each<[string[], string, number]>([
		[["F", "M"], "f", 0],
		[["true", "false"], "FALSE", 1],
		[["3", "4"], "4.0", 1],
		[["3.0", "4.0"], "4", 1],
		[["250.10"], "250.1", 0],
		[["250.1"], "250,10", 0],
		[["0.5"], ".5", 0],
		[["F", "f"], "f", 1],
		[["4", "4.0"], "4.0", 1],
		[["250.1", "250.10"], "250.10", 1],
		[["Ab", "aB"], "ab", -1],
		[["01", "02"], "1", -1],
		[["1", "2"], "01", -1],
		[["4"], "40", -1],
		[["1", "1000"], "1,000", -1],
		[["1.2"], "1.2.0", -1],
	])("of %j is %s at index %i", (values, text, index) => expect(categoryIndex(values)(text)).toBe(index));

	it("that is listed is always itself", async () => {
		const texts = fc.uniqueArray(fc.stringMatching(/^[aA01.,]{1,4}$/), { minLength: 1, maxLength: 30 });
		await fc.assert(
			fc.property(
				texts,
				(values) => void expect(values.map(categoryIndex(values))).toEqual([...values.keys()]),
			),
			{ seed: 28 },
		);
	});

	it("is the rule for yes and no too", () => {
		const read = codeOf({ name: "a", kind: "yes-no" });
		expect(["1.0", "0,0", "TRUE", "n", "2", "NA"].map(read)).toEqual([1, 0, 1, 0, UNREADABLE, Number.NaN]);
		expect(codeOf({ name: "a", kind: "yes-no", yes: ["Ja"], no: ["Nein"] })("JA")).toBe(1);
	});
});

describe("a missing value", () => {
	it("is a code of the schema or of the file, however its number is written", () => {
		const read = codeOf(
			{ ...NUMBER, missingValues: ["-99", "9"] },
			{ decimal: "comma", missingValues: ["k.A."] },
		);
		for (const text of ["-99", "-99,00", "-99.0", "K.A.", "NA", " "]) expect(read(text)).toBeNaN();
		expect(["99", "-99,5", "9.000"].map(read)).toEqual([99, -99.5, 9000]);
	});

	it("is a date or a text that is none", () => {
		const read = codeOf({ ...DATE, missingValues: ["1900-01-01", "99/99/9999"] }, { dateFormat: "dmy" });
		expect(["01/01/1900", "99/99/9999", "3/4/1980"].map(read)).toEqual([
			Number.NaN,
			Number.NaN,
			APRIL_3_1980,
		]);
	});

	it("takes no listed value with it that is spelled otherwise", () => {
		const ion = codeOf({ name: "a", kind: "category", values: ["K", "Na", "9"], missingValues: ["NA", "9"] });
		expect(["Na", "NA", "9.0", "k"].map(ion)).toEqual([1, Number.NaN, Number.NaN, 0]);
		const answer = codeOf({ name: "a", kind: "yes-no", missing: "no", missingValues: ["0"] });
		expect(["yes", "no", "0", "0.0"].map(answer)).toEqual([1, 0, Number.NaN, Number.NaN]);
	});

	it("is no listed category", () => {
		const read = codeOf({ name: "a", kind: "category", values: ["None", "mild"] });
		expect(["none", "NA", "severe"].map(read)).toEqual([0, Number.NaN, -1]);
	});
});
