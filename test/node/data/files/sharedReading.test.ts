import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { scannedBytes } from "#node/data/files/encodingChoice.ts";
import { likelyHeader } from "#node/data/files/header.ts";
import { holdNumbers } from "#node/data/files/statistics/labelChoice.ts";
import { isBeyondLimit } from "#src/data/features/numberTexts.ts";
import { temporaryFolder } from "#test/scripts/temporaryFolder.ts";

describe("results beyond a limit", () => {
	const findHeader = (first: string) =>
		likelyHeader([[first], ...Array.from({ length: 30 }, (_, row) => [String(3 * row + 20)])], new Set());

	it("does not include an age group in the first row", () => {
		expect(isBeyondLimit("65+")).toBe(true);
		expect(findHeader("65+")).toBe(0);
		expect(findHeader("≥65")).toBeUndefined();
	});

	it("includes a value label that continues with words", () => {
		expect(isBeyondLimit("> 89 years")).toBe(false);
		const holds = (label: string) =>
			holdNumbers([
				["1", "88"],
				["2", label],
			]);
		expect(holds("> 89 years")).toBe(true);
		expect(holds("very old")).toBe(false);
	});
});

describe("scannedBytes", () => {
	async function scanShiftJis(bytes: readonly number[]): Promise<string> {
		const path = join(temporaryFolder(), "rows.csv");
		await writeFile(path, Buffer.from(bytes));
		const chunks = scannedBytes({ path, gzip: false }, "shift_jis");
		return Buffer.concat(await Array.fromAsync(chunks)).toString();
	}

	it("decodes a character whose second byte is a backslash in ASCII", async () => {
		expect(await scanShiftJis([0x95, 0x5c, 0x2c, 0x31])).toBe("表,1");
	});

	it.each([
		["within the text", [0x95, 0x2c, 0x31]],
		["at its end", [0x31, 0x2c, 0x95]],
	])("refuses half a character %s", async (_, bytes) => {
		await expect(scanShiftJis(bytes)).rejects.toMatchObject({ code: "data.malformed" });
	});
});
