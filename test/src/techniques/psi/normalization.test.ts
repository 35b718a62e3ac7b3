/** Key normalization, which docs/how-to/psi.md#check-your-keys describes. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { MISSING_WORDS } from "#src/data/features/cellCodes.ts";
import { keysSchema, normalizedKey, readKey } from "#src/data/keys/keyForms.ts";
import { KEYS_AS_WRITTEN } from "#src/techniques/psi/keyRecords.ts";

const formOf = (field: object) => keysSchema.parse({ fields: [field] });
const reader = (field: object) => (key: string) => normalizedKey(key, formOf(field));
const text = reader({ kind: "text" });
const holds = <T extends [unknown, ...unknown[]]>(property: fc.Property<T>) =>
	fc.assert(property, { seed: 28, numRuns: 400 });

describe("the default normalization", () => {
	it.each([
		["101", "101.0", "101.00", "101,0", " 101 ", "+101", "#101", "'101", "1.01E+02", "１０１", "١٠١"],
		["100000", "1e+05", "1.0E5"],
		["12345678901234567890", "12345678901234567890.0"],
		["-5", "-5.0", "−5"],
		["AB-123", "ab123", "AB 123", "AB_123", "AB/123"],
		["101", "101\t", "\t101", "'101.0", "１０１．０"],
		["5551234567", "(555) 123-4567", "555-123-4567", "555.123.4567"],
		["19751201", "1975-12-01", "1975/12/01"],
		["+49 (30) 1234", "49 30 1234"],
		["123-45-6789", "123456789", "123 45 6789", "123–45–6789", "123 - 45 - 6789"],
		["Łukasz Żak", "LUKASZ ZAK"],
		["Søren Ørsted", "Soren Orsted"],
		["Đorđe Ærø", "DORDE AERO"],
		["O'Brien, Ann", "O’BRIEN ANN", "OBrien Ann"],
		["Οδυσσέας Παππάς", "ΟΔΥΣΣΕΑΣ ΠΑΠΠΑΣ", "οδυσσεασπαππασ"],
		["Пётр", "ПЕТР", "Пе\u0301тр"],
		["Андрей", "Андреи\u0306"],
		["ガトウ", "ｶﾞﾄｳ", "カ\u3099トウ"],
		["Ann;101", "ANN | 101.0", "Ann\u001f101", "Ann\t101"],
		["Ann.Lee@example.org", "ann.lee@EXAMPLE.org"],
		["550e8400-e29b-41d4-a716-446655440000", "550E8400E29B41D4A716446655440000"],
	])("reads %s in all its spellings", (first, ...others) => {
		expect(text(first)).toBeDefined();
		expect(others.map(text)).toEqual(others.map(() => text(first)));
	});

	it.each([
		["101.0", "1010"],
		["1.5", "15", "1-5", "1,5", "1/5", "1.50", ".15", "-15", "15-"],
		["1-23", "12-3", "123"],
		["1", "1.000", "1,000", "01", "10"],
		["1E5", "1E-5", "100000"],
		["123-45-6789", "12-345-6789", "1234-5-6789"],
		["A_5", "A_-5"],
		["1_5", "1_-5"],
		["a;b\u001fc", "a\u001fb;c", "a|b\u001fc", "a\u001fb\u001fc"],
		["10²", "102"],
		["Ann O'Brien;1.12.1975", "Ann O'Brien;11.2.1975"],
		["Ann;Abel", "Anna;Bel", "Ann_Abel", "Anna_Bel", "Ann,Abel", "Anna,Bel", "Ann Abel"],
		["A;1;2", "A1;;2", "A;12;"],
		["AB-C1", "A-BC1", "ABC1"],
		["A1_B", "A_1B", "A1B"],
		["A+", "A-", "A"],
		["ann.lee@example.org", "annlee@example.org", "ann_lee@example.org"],
		["कमल", "कामिल", "कोमल"],
		["ガトウ", "カトウ"],
		["มานี", "มาน"],
		["Андрей", "Андреи"],
		["Їва", "Іва"],
		["Ѓорѓи", "Горги"],
		["\ue000田", "\ue001田"],
	])("tells %s from what resembles it", (...keys) => {
		const normal = keys.map(text);
		expect(normal).not.toContain(undefined);
		expect(new Set(normal).size).toBe(keys.length);
	});

	it("reads every integer, with or without a decimal zero, as its digits", async () => {
		const integers = fc.oneof(
			fc.bigInt({ min: -(2n ** 53n) + 1n, max: 2n ** 53n - 1n }),
			fc.bigInt({ min: 10n ** 16n }),
		);
		await holds(
			fc.property(integers, (integer) => {
				expect([text(`${integer}`), text(`${integer}.0`)]).toEqual([`${integer}`, `${integer}`]);
			}),
		);
	});

	it("never reads a number in scientific notation as another integer", async () => {
		await holds(
			fc.property(
				fc.bigInt({ min: 100n, max: 10n ** 20n }),
				fc.integer({ min: 1, max: 16 }),
				(integer, decimals) => {
					const digits = Math.min(decimals, `${integer}`.length - 1);
					expect([undefined, `${integer}`]).toContain(
						text(Number(integer).toExponential(digits).toUpperCase()),
					);
				},
			),
		);
	});

	it("keeps groups of digits, their sign and their separators", async () => {
		const groups = fc.array(fc.stringMatching(/^[0-9]{0,2}[1-9]$/), { minLength: 1, maxLength: 4 });
		await holds(
			fc.property(
				fc.constantFrom("", "-"),
				groups,
				fc.constantFrom(..."-./:,"),
				(sign, digits, separator) => {
					const key = sign + digits.join(separator);
					expect(text(key)).toBe(key);
				},
			),
		);
	});

	it("keeps the boundaries of joined fields", async () => {
		const fields = fc.array(fc.stringMatching(/^[b-d1-3]{1,3}$/), { minLength: 2, maxLength: 4 });
		await holds(
			fc.property(fields, fc.constantFrom(";", "|", " ; ", "\u001f"), (values, joiner) => {
				expect(text(values.join(joiner))?.split(";")).toEqual(values);
			}),
		);
	});

	it("keeps every letter and mark of other scripts, and reads both Unicode forms alike", async () => {
		const letters = fc.string({ unit: fc.constantFrom(..."कमलािीो्カガパトウมานี่김민مَحُשָׁйїў"), minLength: 1 });
		await holds(
			fc.property(letters, (rest) => {
				const name = `क${rest}`;
				expect([text(name), text(name.normalize("NFD"))]).toEqual([
					name.normalize("NFC"),
					name.normalize("NFC"),
				]);
			}),
		);
	});

	it("reads ASCII, which takes a shorter path, like any other text", async () => {
		await holds(
			fc.property(fc.string(), (key) => {
				expect(text(`x${key}x\u200b`)).toBe(text(`x${key}x`));
			}),
		);
	});
});

describe("keys that match nobody", () => {
	const forms = [
		formOf({ kind: "text" }),
		formOf({ kind: "digits" }),
		formOf({ kind: "id" }),
		KEYS_AS_WRITTEN,
	];

	it.each([
		[
			"missing",
			[
				"",
				" ",
				"NA",
				"Na",
				"NULL",
				"Null",
				"n/a",
				"N/A",
				"nan",
				"NaN",
				"None",
				"NA NA",
				"nan_nan",
				"<NA>",
				"#N/A",
				"\\N",
				"-",
				"???",
				"(NA)",
				"[null]",
				"'NA'",
				"ＮＡ",
				"-inf",
			],
		],
		[
			"shortened",
			[
				"1.10101E+17",
				"'1.10101E+17",
				"1,10101E+17",
				"1.23457E+11",
				"1E+17",
				"1.2345678901234568e+17",
				"9007199254740992.0",
			],
		],
		["unreadable", ["M\ufffdller 1"]],
	])("are %s under every form", (problem, keys) => {
		for (const form of forms)
			expect(keys.flatMap((key) => readKey(key, form))).toEqual(keys.map(() => ({ problem })));
	});

	it("include every word that is a missing value in other columns", () => {
		expect([...MISSING_WORDS].filter((word) => text(word) !== undefined)).toEqual([]);
	});

	it("include joined fields of which one is a missing-value word, or only one is left", () => {
		for (const key of ["NA;3.4.1980", ";3.4.1980", "Ann;Lee;NULL", "Ann;1.10101E+17"])
			expect(text(key)).toBeUndefined();
		expect(text("Ann;;Lee")).toBe("ann;;lee");
	});

	it.each(["text", "family_name", "name"])("do not include the names Null and Na in a %s field", (kind) => {
		const form = keysSchema.parse({ separator: ";", fields: [{ kind }, { kind: "date" }] });
		const isRead = (name: string) => normalizedKey(`${name};3.4.1980`, form) !== undefined;
		expect(["Null", "Na", "Nan", "NULL", "NA", "nan", "None"].filter(isRead)).toEqual(["Null", "Na", "Nan"]);
	});

	it("include the placeholders that a job lists, in any spelling", () => {
		expect(["0", "0.0", "-99", "99"].map(reader({ kind: "text", missing: [0, -99] }))).toEqual([
			undefined,
			undefined,
			undefined,
			"99",
		]);
		expect(reader({ kind: "date", missing: ["1900-01-01"] })("1.1.1900")).toBeUndefined();
	});
});

describe("options", () => {
	it("ignore leading zeros on request, but not those of a fraction", () => {
		const keys = ["00123", "AB-007", "000", "1.05", "100", "00123.0"];
		expect(keys.map(reader({ kind: "text", ignoreLeadingZeros: true }))).toEqual([
			"123",
			"ab7",
			"0",
			"1.05",
			"100",
			"123",
		]);
		expect(reader({ kind: "digits", ignoreLeadingZeros: true })("00 123")).toBe("123");
		expect(reader({ kind: "digits" })("00 123")).toBe("00123");
	});

	it("remove listed differences between digits too, but leave a number its value", () => {
		const loose = reader({ kind: "text", ignore: ["case", "accents", "spaces", "punctuation"] });
		expect(["123-45 6789", "101.0", "1.5", "-5"].map(loose)).toEqual(["123456789", "101", "1.5", "-5"]);
		expect(reader({ kind: "text", ignore: ["spaces"] })("DE89 3704-0")).toBe("DE893704-0");
		expect(["101.0", "+49 (30) 12-34", "٤٩"].map(reader({ kind: "digits" }))).toEqual([
			"101",
			"49301234",
			"49",
		]);
		expect(loose("1\u001f23")).not.toBe(loose("12\u001f3"));
		expect(normalizedKey("101.0", KEYS_AS_WRITTEN)).toBe("101");
	});

	it("read every date in each notation, and no impossible one", async () => {
		const [dayFirst, monthFirst] = [reader({ kind: "date" }), reader({ kind: "date", order: "month_first" })];
		const days = fc.date({ min: new Date("1800-01-01"), max: new Date("2199-12-31"), noInvalidDate: true });
		await holds(
			fc.property(days, (day) => {
				const iso = day.toISOString().slice(0, 10);
				const [y, m, d] = iso.split("-") as [string, string, string];
				for (const key of [
					iso,
					y + m + d,
					`${y + m + d}.0`,
					`${y + m + d}1230`,
					d + m + y,
					`${+d}.${+m}.${y}`,
				])
					expect(dayFirst(key)).toBe(iso);
				expect([monthFirst(m + d + y), monthFirst(y + m + d)]).toEqual([iso, iso]);
			}),
		);
		for (const key of ["19800431", "19801304", "800403", "12345678"]) expect(dayFirst(key)).toBeUndefined();
	});
});
