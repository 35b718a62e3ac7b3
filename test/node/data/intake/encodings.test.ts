/** Text files in the encodings that Excel writes. Python's codecs encoded the words. */
import { describe, expect, it } from "vitest";
import { statedByFlags } from "#node/cli/data/formatOptions.ts";
import { statedAs, textFormat } from "#node/data/files/textFormat.ts";
import { recognized } from "#node/data/sources/location.ts";
import { ENCODINGS } from "#src/data/encodingNames.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { scratch, tableIn } from "../files/tables.ts";

const { saved } = scratch();
const POLISH = "647a69656369ea6379";
const RUSSIAN = "f2e5f0e0efe8ff";
const CAFE_IN_UTF8 = "636166c3a9";
/** More rows than one chunk holds. */
const LATE = 110_000;
/** Its second byte is that of a pipe. */
const KATAKANA_PO = "837c838a815b8376";

const toHex = (word: string) => Buffer.from(word, "latin1").toString("hex");

function wardsIn(words: string, { separator = ",", asciiRows = 0 } = {}) {
	const cells = words.split(" ").map((word) => Buffer.from(word, "hex").toString("latin1"));
	const rows = Array.from(
		{ length: 200 },
		(_, i) => `${20 + (i % 67)}${separator}${cells[i % cells.length]}\n`,
	);
	const text = `age${separator}ward\n${`20${separator}surgery\n`.repeat(asciiRows)}${rows.join("")}`;
	return { path: saved(Buffer.from(text, "latin1")), gzip: false };
}

describe("a code page", () => {
	it.each([
		["windows-1251", "f2e5f0e0efe8ff f5e8f0f3f0e3e8ff", ["терапия", "хирургия"]],
		["windows-1253", "f0e1e8efebefe3dfe1 f7e5e9f1eff5f1e3e9eade", ["παθολογία", "χειρουργική"]],
		["windows-874", "cdd2c2d8c3a1c3c3c1 c8d1c5c2a1c3c3c1", ["อายุรกรรม", "ศัลยกรรม"]],
		["shift_jis", "93e089c8 8fac8e9989c8", ["内科", "小児科"]],
		["gbk", "c4dabfc6 cde2bfc6 b6f9bfc6", ["内科", "外科", "儿科"]],
		["euc-kr", "b3bbb0fa bfdcb0fa bcd2bec6b0fa", ["내과", "외과", "소아과"]],
	] as const)("is refused until it is stated: %s", async (encoding, bytes, words) => {
		const { path } = wardsIn(bytes);
		await expect(tableIn(path)).rejects.toThrow(/--encoding/);
		const { rows } = await tableIn(path, { stated: { encoding } });
		expect(rows.slice(0, words.length).map(([, ward]) => ward)).toEqual(words);
	});

	it.each([
		[
			"windows-1252",
			"50e464696174726965 4772f6df65 b5672f6c 6db2 6eb031 c0206a65756e d8",
			["Pädiatrie", "Größe", "µg/l", "m²", "n°1", "À jeun", "Ø"],
		],
		["windows-1252", "a3313030303096a33230303030", ["£10000–£20000"]],
		["windows-1252", "6d69677261f161 6e65756d6f6eed61 73ed", ["migraña", "neumonía", "sí"]],
		["windows-1252", "63617269eb73 70617469eb6e74", ["cariës", "patiënt"]],
		["windows-1252", "31322080", ["12 €"]],
		["windows-1252", "80", ["€"]],
		["windows-1252", "8467726fdf93", ["„groß“"]],
		["windows-1252", "aba0636166e9a0bb", ["«\u00a0café\u00a0»"]],
		["windows-1252", "9377656c6c94 4f92427269656e", ["“well”", "O’Brien"]],
	])("is assumed and named: %s", async (encoding, bytes, words) => {
		const { rows, warnings } = await tableIn(wardsIn(bytes).path);
		expect(rows.slice(0, words.length).map(([, ward]) => ward)).toEqual(words);
		expect(warnings.join().toLowerCase()).toContain(`assumed to be ${encoding}`);
	});

	it.each(
		[
			["µg/l", "µmol/l", "°C", "37 °C", "±", "±2", "£30", "m²", "¼h", "½Tbl", "kg/m²KOF"],
			["sì", "Forlì", "Tromsø", "Ø", "Müller", "São Paulo", "año", "Þú", "çà"],
			["STRAßE", "GRößE", "MäNNLICH", "NãO", "AñO"],
		].flat(),
	)("is Windows-1252 if its only such word is %s", async (word) => {
		for (const separator of [",", ";", "\t", "|"])
			expect((await textFormat(wardsIn(toHex(word), { separator }))).encoding).toBe("windows-1252");
	});

	it("is Windows-1252 for laboratory units that are also valid Big5", async () => {
		const file = wardsIn(["µg/l", "/µl", "µm", "µU/ml", "°C"].map(toHex).join(" "));
		expect((await textFormat(file)).encoding).toBe("windows-1252");
	});

	it("must be stated for Central European text, which is assumed to be Windows-1252", async () => {
		const file = wardsIn(POLISH);
		expect(await textFormat(file)).toMatchObject({ encoding: "windows-1252", isEncodingAssumed: true });
		expect((await textFormat(file, { encoding: "windows-1250" })).encoding).toBe("windows-1250");
	});

	it("is not assumed if it lacks a letter of the schema's categories", async () => {
		const file = wardsIn(POLISH);
		const listing = (ward: string) =>
			datasetSchemaShape.parse({
				name: "oddziały",
				features: {
					scale: "none",
					columns: { ward: { kind: "category", values: [ward, "surgery"], description: "Oddział" } },
				},
			});
		const description = listing("dziecięcy");
		await expect(textFormat(file, { description })).rejects.toThrow(/lacks the letter "ę".*--encoding/);
		for (const encoding of ["windows-1250", "windows-1252"] as const)
			expect((await textFormat(file, { description, encoding })).encoding).toBe(encoding);
		expect((await textFormat(file, { description: listing("Pädiatrie ≥2") })).encoding).toBe("windows-1252");
	});

	it("is offered as the remedy, because a file need not use every category", async () => {
		const columns = { ward: { kind: "category", values: ["Köln", "Łódź"] } };
		const description = datasetSchemaShape.parse({ name: "wards", features: { scale: "none", columns } });
		const file = wardsIn(toHex("Köln"));
		await expect(textFormat(file, { description })).rejects.toThrow("pass --encoding windows-1252.");
		expect((await textFormat(file, { description, encoding: "windows-1252" })).records).toBe(200);
	});

	it("is assumed if its micro sign matches the Greek mu of a column's name", async () => {
		const columns = { "creatinine \u03bcmol/l": { kind: "number", bounds: [0, 900] } };
		const description = datasetSchemaShape.parse({ name: "labs", features: { scale: "none", columns } });
		const path = saved(Buffer.from("age,creatinine \xb5mol/l\n20,80\n21,95\n", "latin1"));
		expect((await textFormat({ path, gzip: false }, { description })).encoding).toBe("windows-1252");
	});

	it("is suggested after many lines of ASCII", async () => {
		const file = wardsIn(RUSSIAN, { asciiRows: LATE });
		await expect(textFormat(file)).rejects.toThrow("pass --encoding windows-1251");
	});

	it("is not changed by one more record", async () => {
		const lines = "age,ward\n20,café\n";
		const readWith = (line: string) =>
			textFormat({ path: saved(Buffer.from(lines + line, "latin1")), gzip: false });
		const russian = Buffer.from(`${RUSSIAN}20f5e8f0f3f0e3e8ff`, "hex").toString("latin1");
		expect((await readWith("")).encoding).toBe("windows-1252");
		await expect(readWith(`21,${russian}\n`)).rejects.toThrow(/--encoding/);
	});

	it("is detected from a last letter without a line break", async () => {
		const path = saved(Buffer.from("age,ward\n20,surgery\n21,café", "latin1"));
		expect((await textFormat({ path, gzip: false })).encoding).toBe("windows-1252");
	});

	it("is overridden by the operator, without a warning", async () => {
		const format = await textFormat(wardsIn(POLISH), { encoding: "windows-1257" });
		expect(format.encoding).toBe("windows-1257");
		expect(format.isEncodingAssumed).toBeUndefined();
	});

	it("is inherited from the dataset's earlier files", async () => {
		const inherited = { separator: ",", encoding: "windows-1257" } as const;
		expect((await textFormat(wardsIn(POLISH), { inherited })).encoding).toBe("windows-1257");
		expect((await textFormat(wardsIn(RUSSIAN), { inherited })).encoding).toBe("windows-1257");
		expect((await textFormat(wardsIn(CAFE_IN_UTF8), { inherited })).encoding).toBe("utf-8");
	});

	it("may hold a separator's byte in a letter", async () => {
		const format = await textFormat(wardsIn(KATAKANA_PO, { separator: "|" }), { encoding: "shift_jis" });
		expect(format).toMatchObject({ separator: "|", columns: ["age", "ward"], records: 200 });
		expect(format.isEncodingAssumed).toBeUndefined();
	});

	it.each(["utf-8", "shift_jis"] as const)(
		"is refused if the bytes are not the stated %s",
		async (encoding) => {
			await expect(textFormat(wardsIn("61ff61"), { encoding })).rejects.toThrow(
				/not (UTF-8|SHIFT_JIS).*--encoding/,
			);
		},
	);
});

describe("Unicode", () => {
	const TEXT = "age,ward\n20,терапия\n";
	const read = async (bytes: Buffer, encoding?: "utf-16le" | "windows-1252") =>
		(await recognized({ path: saved(bytes), stated: { encoding } })).format;

	it("is detected in UTF-8 after many lines of ASCII", async () => {
		expect((await textFormat(wardsIn(CAFE_IN_UTF8, { asciiRows: LATE }))).encoding).toBe("utf-8");
	});

	it("is refused in UTF-8 if a code page follows much later", async () => {
		const late = Buffer.from(`${"20,surgery\n".repeat(2 * LATE)}21,café\n`, "latin1");
		await expect(read(Buffer.concat([Buffer.from(TEXT), late]))).rejects.toThrow(/not UTF-8.*--encoding/);
	});

	it("is refused in UTF-8 if one record in a code page comes much earlier", async () => {
		const early = Buffer.from(`age,ward\n21,café\n${"20,surgery\n".repeat(3 * LATE)}`, "latin1");
		await expect(read(Buffer.concat([early, Buffer.from("22,терапия")]))).rejects.toThrow(
			/not UTF-8.*--encoding/,
		);
	});

	it.each([1, 2, 200])("is refused in UTF-8 beside %i lines in a code page", async (lines) => {
		const mixed = Buffer.concat([Buffer.from(TEXT), Buffer.from("21,café\n".repeat(lines), "latin1")]);
		await expect(read(mixed)).rejects.toThrow(/not UTF-8.*--encoding/);
		expect(await read(mixed, "windows-1252")).toMatchObject({ records: lines + 1 });
	});

	it("follows a byte order mark, whatever is stated", async () => {
		expect(await read(Buffer.from(`\ufeff${TEXT}`), "windows-1252")).toMatchObject({ encoding: "utf-8" });
		const bigEndian = Buffer.from(`\ufeff${TEXT}`, "utf16le").swap16();
		expect(await read(bigEndian, "utf-16le")).toMatchObject({ encoding: "utf-16be" });
	});

	it("must be stated for UTF-16 without a byte order mark", async () => {
		const bytes = Buffer.from(TEXT, "utf16le");
		await expect(read(bytes)).rejects.toThrow("--encoding utf-16le");
		const format = (await read(bytes, "utf-16le"))!;
		expect(format).toMatchObject({ columns: ["age", "ward"], records: 1 });
		expect(statedAs(format).encoding).toBe("utf-16le");
	});
});

describe("--encoding", () => {
	it("takes every encoding by its name", async () => {
		for (const encoding of ENCODINGS) {
			expect((await statedByFlags({ encoding })).encoding).toBe(encoding);
			expect(new TextDecoder(encoding).encoding).toBe(encoding);
		}
	});

	it.each([
		["CP1250", "windows-1250"],
		["cp932", "shift_jis"],
		["latin1", "windows-1252"],
	])("takes the label %s", async (encoding, name) => {
		expect((await statedByFlags({ encoding })).encoding).toBe(name);
	});

	it("refuses another word", async () => {
		await expect(statedByFlags({ encoding: "ansi" })).rejects.toThrow("--encoding must name an encoding");
	});
});
