import { buffer } from "node:stream/consumers";
import { PNG } from "pngjs";
import { SaxesParser } from "saxes";
import { describe, expect, it } from "vitest";
import { fromBufferPromise } from "yauzl";
import { mockReport } from "#node/cli/jobs/mockReport.ts";
import { readFonts } from "#node/workers/pdfFonts.ts";
import { dashed } from "#src/charts/figure.ts";
import { element, rectangle, svgDocument, text } from "#src/charts/svg.ts";
import { svgTree } from "#src/charts/svgTree.ts";
import { type Block, paragraph } from "#src/documents/blocks.ts";
import { Glyphs } from "#src/documents/textRuns.ts";
import { docxOf } from "#src/documents/word/docx.ts";
import { pngOf } from "#src/documents/word/pngFigure.ts";

const FONTS = await readFonts();

function documentOf(title: string, ...blocks: Block[]) {
	return {
		title,
		subtitle: title,
		at: "2026-01-01",
		identifier: "i",
		isPaper: true as const,
		sections: [{ title, blocks }],
	};
}

function figureOf(title: string): Block {
	return { kind: "figure", title, caption: title, svg: svgDocument(title, 720, 20, [text(0, 12, title)]) };
}

/** Returns the archive's files by name. Throws if one is not well-formed XML. */
async function unpack(docx: Uint8Array): Promise<Record<string, Buffer>> {
	const archive = await fromBufferPromise(Buffer.from(docx));
	const files: Record<string, Buffer> = {};
	for await (const entry of archive.eachEntry()) {
		const content = await buffer(await archive.openReadStreamPromise(entry));
		if (/\.(xml|rels|svg)$/.test(entry.fileName))
			new SaxesParser({ xmlns: true }).write(String(content)).close();
		files[entry.fileName] = content;
	}
	return files;
}

function textsIn(xml: unknown, tag: string): string[] {
	const [parser, texts] = [new SaxesParser(), [] as string[]];
	let current = "";
	parser.on("opentag", ({ name }) => {
		if (name === tag) current = "";
		if (name === "w:br") current += "\n";
	});
	parser.on("text", (piece) => {
		current += piece;
	});
	parser.on("closetag", ({ name }) => name === tag && texts.push(current));
	parser.write(String(xml)).close();
	return texts;
}

describe("a Word document", () => {
	it("has headings, and tables of text whose header repeats", async () => {
		const [columns, rows] = [
			["Variable", "All\n(n = 20)"],
			[
				["Stage", ""],
				["II", "12 (60.0)"],
			],
		];
		const table: Block = { kind: "results", title: "Patients", columns, rows, indented: [1] };
		const xml = String(
			(await unpack((await docxOf(documentOf("T", table), FONTS)).bytes))["word/document.xml"],
		);

		expect(textsIn(xml, "w:tc")).toEqual([...columns, ...rows.flat()]);
		expect(
			xml
				.split("<w:tr>")
				.slice(1)
				.map((row) => row.includes("<w:tblHeader/>")),
		).toEqual([true, false, false]);
		expect(xml).toMatch(/"Heading1".*"TableCaption".*Stage.*"TableLevel".*>II</);
	});

	it("has each figure as SVG, and as a bitmap of 17 cm at 300 dpi", async () => {
		const files = await unpack((await docxOf(documentOf("T", figureOf("Curve")), FONTS)).bytes);
		expect(String(files["word/media/image1.svg"])).toContain("Curve");
		expect(PNG.sync.read(files["word/media/image1.png"]!).width).toBe(2008);
		// No page can end between the picture and its caption.
		expect(String(files["word/document.xml"])).toMatch(/<\/w:drawing>((?!<\/w:p>).)*>Curve</);
	});

	it.each([
		['</w:t><w:fldSimple w:instr="DATE"/>&amp;]]>$&', undefined],
		["{default-bullet-numbering-0}", undefined],
		["CURRENT", undefined],
		["内科 Больница מחלקה قسم 🏥", undefined],
		["a\0b\u000bc\u001bd\ud800e\uffffg\u202eh", "a b c d e g h"],
	])("keeps %j as text", async (given, shown = given) => {
		const table: Block = { kind: "results", title: given, columns: [given], rows: [[given]] };
		const files = await unpack(
			(await docxOf(documentOf(given, paragraph(given), table, figureOf(given)), FONTS)).bytes,
		);
		expect(textsIn(files["word/document.xml"], "w:p").filter((one) => one === shown)).toHaveLength(7);
	});

	it("warns only of the characters that a figure lacks", async () => {
		expect((await docxOf(documentOf("T", figureOf("内科")), FONTS)).warning).toMatch(/lack 2 .*--font/);
		expect((await docxOf(documentOf("内科", figureOf("Больница")), FONTS)).warning).toBeUndefined();
	});

	it("marks a mock result on its tables and on every page", async () => {
		const table: Block = { kind: "results", title: "Characteristics", columns: ["Group"], rows: [["All"]] };
		const base64 = Buffer.from(JSON.stringify(documentOf("T", table))).toString("base64");
		const client = { call: async () => ({ base64 }) } as never;
		const files = await unpack(await mockReport(client, { id: "job" } as never, "docx"));
		expect(textsIn(files["word/document.xml"], "w:p").join("\n")).toMatch(
			/^MOCK RESULT.*^MOCK: Characteristics/ms,
		);
		expect(textsIn(files["word/footer1.xml"], "w:p")[0]).toMatch(/^MOCK: /);
	});
});

describe("a figure's bitmap", () => {
	const glyphs = new Glyphs(FONTS);
	const stroked = { fill: "none", stroke: "#000", "stroke-width": 2 };

	/** Returns the area of the ink and its center, in the chart's pixels. */
	function inkOf(shape: string) {
		const { data } = PNG.sync.read(pngOf(svgTree(svgDocument("", 40, 40, [shape])), glyphs, 2));
		const areas = Array.from({ length: 80 * 80 }, (_, at) => (1 - data[4 * at]! / 255) / 4);
		const sum = (weight: (at: number) => number) =>
			areas.reduce((all, area, at) => all + area * weight(at), 0);
		const area = sum(() => 1);
		return [area, sum((at) => (at % 80) + 0.5) / 2 / area, sum((at) => Math.floor(at / 80) + 0.5) / 2 / area];
	}

	it.each([
		["a clipped rectangle", rectangle({ x: -5, y: 30, width: 15.2, height: 50 }, "#000"), [102, 5.1, 35]],
		["a circle", element("circle", { cx: 10, cy: 20, r: 3, fill: "rgb(0,0,0)" }), [9 * Math.PI, 10, 20]],
		[
			"a band",
			element("polygon", { points: "0,0 30,0 0,30", fill: "#000000", "fill-opacity": 0.2 }),
			[90, 10, 10],
		],
		["a line with a joint", element("polyline", { points: "0,9 5,9 5,9 20,9", ...stroked }), [40, 10, 9]],
		["dashes", dashed([5, 0], [5, 18], "#000"), [12, 5, 9]],
		["marks", element("path", { d: "M5 1v7M15 1v7", ...stroked }), [28, 10, 4.5]],
		[
			"a turned shape",
			element("rect", { x: 20, y: 20, width: 10, height: 2, fill: "#000", transform: "rotate(-90 20 20)" }),
			[20, 21, 15],
		],
	])("has the area and center of %s", (_, shape, [expectedArea, ...expectedCenter]) => {
		const [area, ...center] = inkOf(shape);
		expect(area! / expectedArea!).toBeCloseTo(1, 1);
		expect(center).toEqual(expectedCenter.map((value) => expect.closeTo(value, 0)));
	});

	it("centers a text above its baseline", () => {
		const [, x, y] = inkOf(text(20, 30, "HOH", { anchor: "middle", color: "#000" }));
		expect([x, y]).toEqual([expect.closeTo(20, 0), expect.closeTo(26, 0)]);
	});

	it("is refused for a path that it would draw wrongly", () => {
		expect(() => inkOf(element("path", { d: "M0 0L5 5", ...stroked }))).toThrow("vertical marks");
	});
});
