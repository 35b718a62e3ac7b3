/** Text files in the code pages that Excel writes. Python's codecs encoded the words. */
import { describe, expect, it } from "vitest";
import { statedByFlags } from "#node/cli/data/formatOptions.ts";
import { textFormat } from "#node/data/files/textFormat.ts";
import { ENCODINGS } from "#src/data/encodingNames.ts";
import { NUMBER, schemaOf, scratch, tableIn } from "../files/tables.ts";

const { saved } = scratch();
const POLISH = "647a69656369ea6379";
/** Its second byte is that of a pipe. */
const KATAKANA_PO = "837c838a815b8376";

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
		[
			"windows-1250",
			"a3f3649f 426961b37973746f6b 706fb36fbf6e69637a79 9c6cb9736b6965",
			["Łódź", "Białystok", "położniczy", "śląskie"],
		],
		["windows-1251", "f2e5f0e0efe8ff f5e8f0f3f0e3e8ff", ["терапия", "хирургия"]],
		["windows-1253", "f0e1e8efebefe3dfe1 f7e5e9f1eff5f1e3e9eade", ["παθολογία", "χειρουργική"]],
		["windows-874", "cdd2c2d8c3a1c3c3c1 c8d1c5c2a1c3c3c1", ["อายุรกรรม", "ศัลยกรรม"]],
		["shift_jis", "93e089c8 8fac8e9989c8", ["内科", "小児科"]],
		["gb18030", "c4dabfc6 cde2bfc6 b6f9bfc6", ["内科", "外科", "儿科"]],
		["euc-kr", "b3bbb0fa bfdcb0fa bcd2bec6b0fa", ["내과", "외과", "소아과"]],
		[
			"windows-1252",
			"50e464696174726965 4772f6df65 b5672f6c 6db2 6eb031 c0206a65756e d8",
			["Pädiatrie", "Größe", "µg/l", "m²", "n°1", "À jeun", "Ø"],
		],
	])("is detected and named: %s", async (encoding, bytes, words) => {
		const { rows, warnings } = await tableIn(wardsIn(bytes).path);
		expect(rows.slice(0, words.length).map(([, ward]) => ward)).toEqual(words);
		expect(warnings.join().toLowerCase()).toContain(`assumed to be ${encoding}`);
	});

	it("is detected after many lines of ASCII", async () => {
		const file = wardsIn("f2e5f0e0efe8ff", { asciiRows: 30_000 });
		expect(await textFormat(file)).toMatchObject({ encoding: "windows-1251", isEncodingAssumed: true });
	});

	it("stays Windows-1252 with a warning, if that spells plausible words", async () => {
		expect(await textFormat(wardsIn(POLISH))).toMatchObject({
			encoding: "windows-1252",
			isEncodingAssumed: true,
		});
	});

	it.each(["STRAßE", "GRößE", "MäNNLICH", "NãO", "AñO", "½Tbl", "kg/m²KOF", "Þú", "çà"])(
		"stays Windows-1252 if its only such word is %s",
		async (word) => {
			const file = wardsIn(Buffer.from(word, "latin1").toString("hex"));
			expect((await textFormat(file)).encoding).toBe("windows-1252");
		},
	);

	it("is not settled by a start that several pages read alike", async () => {
		const sorted = `age,sex\n${"20,f\xe9rfi\n".repeat(200_000)}20,n\xf5\n`;
		const file = { path: saved(Buffer.from(sorted, "latin1")), gzip: false };
		const formatFor = (...values: string[]) =>
			textFormat(file, { description: schemaOf({ age: NUMBER, sex: { kind: "category", values } }) });
		expect((await formatFor("férfi", "nő")).encoding).toBe("windows-1250");
		expect(await formatFor("férfi", "?")).toMatchObject({ isEncodingAssumed: true });
	});

	it("stays Windows-1252 for a fraction with a unit", async () => {
		expect((await textFormat(wardsIn(Buffer.from("¼h", "latin1").toString("hex")))).encoding).toBe(
			"windows-1252",
		);
	});

	it("is settled by the words of a schema", async () => {
		const description = schemaOf({ age: NUMBER, ward: { kind: "category", values: ["dziecięcy"] } });
		expect(await tableIn(wardsIn(POLISH).path, { description })).toMatchObject({
			rows: expect.arrayContaining([["20", "dziecięcy"]]),
			warnings: [],
		});
	});

	it("is inherited from the dataset's earlier files", async () => {
		const inherited = { separator: ",", encoding: "windows-1250" } as const;
		expect((await textFormat(wardsIn(POLISH), { inherited })).encoding).toBe("windows-1250");
	});

	it("is refused in a file that also has words in UTF-8", async () => {
		const joined = wardsIn(`c4dabfc6 cde2bfc6 b6f9bfc6 ${Buffer.from("内科").toString("hex")}`);
		await expect(textFormat(joined)).rejects.toThrow("is not entirely in UTF-8");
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
