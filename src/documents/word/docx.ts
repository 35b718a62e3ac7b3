/**
 * A document for Word (ECMA-376), with named styles and tables that an author can edit. Each figure is in it twice: as
 * SVG, and as PNG for the programs that show no SVG.
 */
import {
	Footer,
	ImageRun,
	Packer,
	PageNumber,
	Paragraph,
	type Table,
	TextRun,
	Document as WordDocument,
} from "docx";
import { svgTree } from "../../charts/svgTree.ts";
import {
	type Block,
	type Document,
	type FigureBlock,
	isNote,
	sectionHeading,
	type Text,
	TONES,
	toneOf,
} from "../blocks.ts";
import { type Fonts, Glyphs } from "../textRuns.ts";
import { pngOf } from "./pngFigure.ts";
import { PAGE, plainText, STYLES, TEXT_WIDTH_TWIPS, textRuns } from "./styles.ts";
import { resultsTable, wordTable } from "./tables.ts";

/** Word measures pictures at 96 pixels per inch, and journals ask for 300. */
const [WORD_DPI, BITMAP_DPI] = [96, 300];
const TEXT_WIDTH_PX = (TEXT_WIDTH_TWIPS * WORD_DPI) / 1440;
/** Leaves room for a heading above a figure and a caption below it. */
const MAX_FIGURE_HEIGHT_PX = 780;

/** Returns a warning if the fonts lack a character of a figure. All other text uses the reader's fonts. */
function figureWarning({ sections }: Document, glyphs: Glyphs): string | undefined {
	const charts = sections.flatMap(({ blocks }) =>
		blocks.flatMap((one) => (one.kind === "figure" ? one.svg : [])),
	);
	const { length } = glyphs.lackedIn(charts.join(""));
	if (length === 0) return undefined;
	return `The report's fonts lack ${length} of the characters in its figures. A word processor without SVG shows \uFFFD for them. Give \`althing job report\` a font that has them with --font.`;
}

/**
 * @param fonts for the figures' bitmaps
 * @throws AlthingError `usage.bad_font`
 */
export async function docxOf(
	document: Document,
	fonts: Fonts,
): Promise<{ bytes: Uint8Array; warning: string | undefined }> {
	const { title, subtitle, identifier, sections } = document;
	const glyphs = new Glyphs(fonts);
	const warning = figureWarning(document, glyphs);

	const children = [
		styled("Title", title),
		styled("Subtitle", subtitle),
		...(warning === undefined ? [] : [bodyText({ text: warning, tone: "gap" })]),
		...sections.flatMap(({ blocks }, at) => [
			styled("Heading1", sectionHeading(document, at)),
			...blocks.flatMap((block, place) => partsOf(block, blocks[place + 1], glyphs)),
		]),
	];
	const footer = new Paragraph({
		style: "Footer",
		children: [
			...textRuns(`${title} · ${subtitle} · Page `),
			new TextRun({ children: [PageNumber.CURRENT] }),
		],
	});

	const bytes = await Packer.toBuffer(
		new WordDocument({
			title: plainText(title),
			creator: "Althing",
			lastModifiedBy: "Althing",
			keywords: identifier,
			styles: STYLES,
			sections: [
				{ properties: { page: PAGE }, footers: { default: new Footer({ children: [footer] }) }, children },
			],
		}),
	);
	return { bytes, warning };
}

function partsOf(block: Block, next: Block | undefined, glyphs: Glyphs): (Paragraph | Table)[] {
	switch (block.kind) {
		case "heading":
			return [styled("Heading2", block.text)];
		case "paragraph":
			return [bodyText(block.text, next?.kind === "figure" || next?.kind === "results")];
		case "fields":
			return [wordTable({ widths: [27, 73], rows: block.fields })];
		case "table": {
			const { columns, rows } = block;
			return [
				wordTable({
					widths: columns.map(([, width]) => width),
					titles: columns.map(([title]) => title),
					rows,
				}),
			];
		}
		case "bars": {
			const rows = block.bars.map(({ label, text }) => [label, text]);
			return [styled("TableCaption", block.title), wordTable({ widths: [1, 1], rows })];
		}
		case "results":
			return [styled("TableCaption", block.title), resultsTable(block, isNote(next))];
		case "figure":
			return figureParts(block, glyphs);
	}
}

function styled(style: string, text: Text): Paragraph {
	return new Paragraph({ style, children: textRuns(text) });
}

function bodyText(text: Text, keepNext = false): Paragraph {
	const tone = toneOf(text);
	if (tone === "muted") return styled("Note", text);
	const marked = tone && { shading: { type: "clear" as const, fill: TONES[tone].paper } };
	return new Paragraph({ style: "BodyText", keepNext, ...marked, children: textRuns(text) });
}

function figureParts({ title, caption, svg }: FigureBlock, glyphs: Glyphs): Paragraph[] {
	const chart = svgTree(svg);
	const [widthPx, heightPx] = [Number(chart.attributes.width), Number(chart.attributes.height)];
	const scale = Math.min(TEXT_WIDTH_PX / widthPx, MAX_FIGURE_HEIGHT_PX / heightPx);

	const picture = new ImageRun({
		type: "svg",
		data: Buffer.from(svg),
		fallback: { type: "png", data: pngOf(chart, glyphs, (scale * BITMAP_DPI) / WORD_DPI) },
		transformation: { width: Math.floor(scale * widthPx), height: Math.floor(scale * heightPx) },
		altText: { name: plainText(title), description: plainText(`${title} ${caption}`) },
	});
	// They share a paragraph, because LibreOffice may break the page between two despite "keep with next".
	return [
		new Paragraph({
			style: "Caption",
			children: [
				picture,
				new TextRun({ break: 1 }),
				...textRuns(title, { bold: true }),
				...textRuns(` ${caption}`),
			],
		}),
	];
}
