import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { expect, it } from "vitest";
import { readFonts } from "#node/workers/pdfFonts.ts";
import { paragraph } from "#src/documents/blocks.ts";
import { fontWarning, pdfOf } from "#src/documents/pdf.ts";
import { Glyphs } from "#src/documents/textRuns.ts";

const FONTS = await readFonts();
/** It has the Fraktur letters, which the report's own fonts lack. */
const MATH = readFileSync(
	createRequire(import.meta.url).resolve("dejavu-fonts-ttf/ttf/DejaVuMathTeXGyre.ttf"),
);

function documentOf(text: string) {
	const sections = [{ title: "A", blocks: [paragraph(text)] }];
	return { title: "T", subtitle: "S", at: "2026-01-01", identifier: "i", sections };
}

it("warns of the characters that no font has", () => {
	expect(fontWarning(documentOf("内科 and 外科"), FONTS)).toMatch(/lack 3 of .*\[U\+5185\].*--font/);
	expect(fontWarning(documentOf("Łódź ≥ Больница"), FONTS)).toBeUndefined();
});

it("draws them with a font that has them", async () => {
	const [document, fonts] = [documentOf("ward 𝔄"), { ...FONTS, fallbacks: [MATH] }];
	expect(fontWarning(document, FONTS)).toBeDefined();
	expect(fontWarning(document, fonts)).toBeUndefined();
	expect(Buffer.from(await pdfOf(document, fonts)).toString("latin1")).toContain("<d835dd04>");
});

it("refuses a file that is no font", async () => {
	const made = pdfOf(documentOf("a"), { ...FONTS, fallbacks: [Buffer.from("no font at all")] });
	await expect(made).rejects.toMatchObject({ code: "usage.bad_font" });
});

it("keeps a number in its place in a Hebrew phrase", () => {
	const runs = new Glyphs(FONTS).runsOf("ward מחלקה 12 דרום (n = 3)");
	expect(runs.map(({ text }) => text)).toEqual(["ward ", " דרום", "12", "מחלקה ", " (n = 3)"]);
});
