/** A text has one encoding, wherever its letters are. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { recognized } from "#node/data/sources/location.ts";

const folder = mkdtempSync(join(tmpdir(), "althing-encodings-"));
afterAll(() => rmSync(folder, { recursive: true }));

const utf8 = (text: string) => Buffer.from(text);
const latin1 = (text: string) => Buffer.from(text, "latin1");
/** Longer than one chunk of the scan. */
const FILLER = utf8("2,surgery\n".repeat(110_000));

async function encodingOf(rows: Buffer[], encoding?: "windows-1252") {
	const path = join(folder, "stays.csv");
	writeFileSync(path, Buffer.concat([utf8("bed,ward\n"), ...rows]));
	return (await recognized({ path, stated: { encoding } })).format?.encoding;
}

it.each([
	["a last letter without a line break", [utf8("1,Pädiatrie\n"), latin1("3,café")]],
	["UTF-8 long after Windows-1252", [latin1("1,Pädiatrie\n"), FILLER, utf8("3,café\n")]],
	["Windows-1252 long after UTF-8", [utf8("1,Pädiatrie\n"), FILLER, latin1("3,café\n")]],
	["a replacement character", [utf8("1,P\ufffddiatrie\n"), latin1("3,café\n")]],
])("refuses two encodings: %s", async (_, rows) => {
	await expect(encodingOf(rows)).rejects.toThrow("--encoding windows-1252");
});

it("reads one encoding, wherever its letters are", async () => {
	expect(await encodingOf([FILLER, latin1("3,café")])).toBe("windows-1252");
	expect(await encodingOf([FILLER, utf8("3,café")])).toBe("utf-8");
});

it("takes the operator's word, unless all of the text is UTF-8", async () => {
	const mixed = latin1("1,Ä Ã©\n");
	await expect(encodingOf([mixed])).rejects.toMatchObject({ code: "data.malformed" });
	expect(await encodingOf([mixed], "windows-1252")).toBe("windows-1252");
	expect(await encodingOf([latin1("1,gro\xdf\x85\n")], "windows-1252")).toBe("windows-1252");
	await expect(encodingOf([utf8("3,café\n")], "windows-1252")).rejects.toThrow("is in UTF-8");
});

it.each(["\x84gro\xdf\x93", "\xab\xa0caf\xe9\xa0\xbb"])(
	"takes no end of a word for UTF-8: %j",
	async (word) => {
		expect(await encodingOf([latin1("1,Pädiatrie\n"), FILLER, latin1(`3,${word}\n`)])).toBe("windows-1252");
	},
);
