/** The page and the named styles of a Word document. Sizes of type are in half points, and lengths in twips (1/20 point). */
import { type IParagraphStyleOptions, type IRunOptions, type IStylesOptions, TextRun } from "docx";
import { MUTED } from "../../charts/colors.ts";
import { linesOf, type Text, TONES, toneOf } from "../blocks.ts";

/** A4 with margins of 2 cm. */
export const PAGE = {
	size: { width: 11_906, height: 16_838 },
	margin: { top: 1134, right: 1134, bottom: 1134, left: 1134, footer: 567 },
} as const;
export const TEXT_WIDTH_TWIPS = PAGE.size.width - PAGE.margin.left - PAGE.margin.right;
export const TABLE_HALF_POINTS = 18;

const heading = (size: number, outlineLevel: number) => ({
	run: { size, bold: true, color: "000000" },
	paragraph: { outlineLevel, keepNext: true, spacing: { before: 360, after: 120 } },
});

function style(name: string, options: Omit<IParagraphStyleOptions, "id">): IParagraphStyleOptions {
	return { id: name.replaceAll(" ", ""), name, basedOn: "Normal", quickFormat: true, ...options };
}

export const STYLES: IStylesOptions = {
	default: {
		document: { run: { font: "Arial", size: 20, language: { value: "en-US" } } },
		title: { run: { size: 40, bold: true }, paragraph: { spacing: { after: 80 } } },
		heading1: heading(26, 0),
		heading2: heading(22, 1),
		caption: {
			run: { size: 18, italics: false, color: "000000" },
			paragraph: { keepLines: true, spacing: { before: 60, after: 160 } },
		},
	},
	paragraphStyles: [
		style("Subtitle", { run: { size: 22, color: MUTED } }),
		style("Body Text", { paragraph: { spacing: { before: 80, after: 80, line: 264 } } }),
		style("Note", { run: { size: 17 }, paragraph: { spacing: { before: 100, after: 80 } } }),
		style("Table Caption", {
			basedOn: "Caption",
			run: { bold: true },
			paragraph: { keepNext: true, spacing: { before: 240, after: 80 } },
		}),
		style("Table Text", {
			run: { size: TABLE_HALF_POINTS },
			paragraph: { spacing: { before: 30, after: 30 } },
		}),
		style("Table Heading", { basedOn: "TableText", run: { bold: true }, paragraph: { alignment: "left" } }),
		style("Table Level", { basedOn: "TableText", paragraph: { indent: { left: 220 } } }),
		style("Footer", { run: { size: 16, color: MUTED } }),
	],
};

/** Returns untrusted text as one line. Word refuses a file with a character that XML forbids. */
export function plainText(text: string): string {
	return linesOf(text)
		.join(" ")
		.replace(/[\uFFFE\uFFFF]/g, " ");
}

/** Returns untrusted text with its line breaks and its tone. */
export function textRuns(text: Text, options: IRunOptions = {}): TextRun[] {
	const tone = toneOf(text);
	const color = tone && { color: TONES[tone].ink };
	// The library replaces some names in braces wherever they stand, so no run holds a whole one.
	return linesOf(text).flatMap((line, row) =>
		plainText(line)
			.split(/(?<=\{)/)
			.map(
				(piece, at) => new TextRun({ ...options, ...color, text: piece, break: row > 0 && at === 0 ? 1 : 0 }),
			),
	);
}
