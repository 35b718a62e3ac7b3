/** A document as tagged PDF (ISO 32000-1, 14.8), with an outline and embedded fonts. The same document gives the same bytes. */

import { buffer } from "node:stream/consumers";
import PDFDocument from "pdfkit";
import { GRID, INK, MUTED, SERIES } from "../charts/colors.ts";
import { svgTree } from "../charts/svgTree.ts";
import {
	alternativeText,
	type BarChart,
	type Block,
	type Document,
	type FigureBlock,
	isNote,
	type ResultsTable,
	sectionHeading,
	type Table,
	type Text,
	toneOf,
} from "./blocks.ts";
import { columnWidths } from "./columnWidths.ts";
import { drawSvg } from "./pdfFigure.ts";
import { type Fonts, Glyphs } from "./textRuns.ts";
import { AREA, type Cell, type Style, Typesetter } from "./typesetter.ts";

const STYLES = {
	title: { font: "bold", sizePt: 20 },
	subtitle: { font: "regular", sizePt: 11 },
	section: { font: "bold", sizePt: 13.5 },
	heading: { font: "bold", sizePt: 10 },
	body: { font: "regular", sizePt: 9 },
	marked: { font: "regular", sizePt: 9, paddingPt: 3 },
	caption: { font: "bold", sizePt: 9 },
	cell: { font: "regular", sizePt: 8, paddingPt: 3 },
	label: { font: "bold", sizePt: 8, paddingPt: 3 },
	columnTitle: { font: "bold", sizePt: 8, paddingPt: 3, paper: GRID },
	result: { font: "regular", sizePt: 8, paddingPt: 2 },
	figureNote: { font: "regular", sizePt: 8 },
	footer: { font: "regular", sizePt: 7.5 },
} as const satisfies Record<string, Style>;

/** The space required for a heading and the start of its content. */
const HEADED_PT = 120;
/** Leaves room for a heading above a figure and a caption below it. */
const [MAX_FIGURE_PT, CAPTION_PT] = [600, 50];
const INDENT = "\u00a0".repeat(4);

/** Returns the warning that the document's PDF opens with, if the fonts lack some of its characters. */
export function fontWarning(document: Document, fonts: Fonts): string | undefined {
	return new Glyphs(fonts).warningAbout(JSON.stringify(document));
}

/** @throws AlthingError `usage.bad_font` */
export async function pdfOf(document: Document, fonts: Fonts): Promise<Uint8Array> {
	const pdf = new PDFDocument({
		size: "A4",
		margin: 0,
		pdfVersion: "1.7",
		tagged: true,
		lang: "en",
		displayTitle: true,
		bufferPages: true,
		// The standard fonts only cover Latin-1, and their files are not bundled.
		font: "",
		// Compressed output differs between zlib builds, which would make the file irreproducible.
		compress: false,
		info: {
			Title: document.title,
			Creator: "Althing",
			Keywords: document.identifier,
			CreationDate: new Date(document.at),
		},
	});
	new Pages(pdf, fonts).set(document, fontWarning(document, fonts));
	pdf.end();
	return buffer(pdf);
}

class Pages {
	readonly #pdf: PDFKit.PDFDocument;
	readonly #setter: Typesetter;
	readonly #root: PDFKit.PDFStructureElement;

	constructor(pdf: PDFKit.PDFDocument, fonts: Fonts) {
		this.#pdf = pdf;
		this.#setter = new Typesetter(pdf, fonts);
		this.#root = pdf.struct("Document");
		pdf.addStructure(this.#root);
	}

	set(document: Document, warning: string | undefined): void {
		const { title, subtitle, sections } = document;
		const setter = this.#setter;
		this.#text("H1", title, STYLES.title);
		this.#text("P", { text: subtitle, tone: "muted" }, STYLES.subtitle);
		if (warning !== undefined) this.#text("P", { text: warning, tone: "gap" }, STYLES.marked);
		for (const [i, section] of sections.entries()) {
			const numbered = sectionHeading(document, i);
			setter.yPt += 12;
			// A heading and its opening paragraphs stay with the figure that follows them.
			const first = section.blocks.find(({ kind }) => kind !== "paragraph");
			const figurePt = first?.kind === "figure" ? this.#measureFigurePt(first) : 0;
			setter.makeRoom(Math.max(1.6 * HEADED_PT, figurePt + 0.7 * HEADED_PT));
			this.#pdf.outline.addItem(numbered);
			this.#text("H2", numbered, STYLES.section);
			setter.rule(SERIES[0], 1.2);
			setter.yPt += 6;
			for (const [at, block] of section.blocks.entries()) this.#block(block, section.blocks[at + 1]);
		}
		this.#footers(`${title} · ${subtitle}`);
	}

	#block(block: Block, next: Block | undefined): void {
		if (block.kind === "heading") {
			this.#setter.yPt += 6;
			this.#setter.makeRoom(HEADED_PT);
			this.#text("H3", block.text, STYLES.heading);
		} else if (block.kind === "paragraph") {
			const isMarked = (toneOf(block.text) ?? "muted") !== "muted";
			this.#text("P", block.text, isMarked ? STYLES.marked : STYLES.body);
		} else if (block.kind === "bars") this.#chart(block);
		else if (block.kind === "figure") this.#figure(block);
		else if (block.kind === "results")
			this.#results(block, isNote(next) ? this.#measurePt(next.text, STYLES.body) : 0);
		else if (block.kind === "fields") this.#table([27, 73], block.fields);
		else
			this.#table(
				block.columns.map(([, width]) => width),
				block.rows,
				block.columns.map(([title]) => title),
			);
	}

	#text(tag: string, text: Text, style: Style): void {
		this.#setter.row([{ text, style, widthPt: AREA.widthPt, element: this.#child(this.#root, tag) }]);
		this.#setter.yPt += 4;
	}

	#measurePt(text: Text, style: Style): number {
		return this.#setter.roomPt([{ text, style, widthPt: AREA.widthPt }]);
	}

	/** Returns the height of a figure with its title and caption. */
	#measureFigurePt(figure: FigureBlock): number {
		const captionPt =
			this.#measurePt(figure.title, STYLES.caption) + this.#measurePt(figure.caption, STYLES.figureNote);
		return layoutOf(figure).heightPt + Math.max(CAPTION_PT, captionPt + 8);
	}

	#table(widths: readonly number[], rows: Table["rows"], titles?: readonly string[]): void {
		const setter = this.#setter;
		const unitPt = AREA.widthPt / widths.reduce((sum, width) => sum + width, 0);
		const cellsOf = (row: readonly Text[], first: Style, others = first): Cell[] =>
			row.map((text, i) => ({ text, widthPt: widths[i]! * unitPt, style: i === 0 ? first : others }));
		const table = this.#child(this.#root, "Table");
		const head = titles && cellsOf(titles, STYLES.columnTitle);
		const body = rows.map((row) => cellsOf(row, head ? STYLES.cell : STYLES.label, STYLES.cell));
		if (head !== undefined) {
			setter.makeRoom(setter.roomPt(head) + setter.roomPt(body[0] ?? head));
			const row = this.#child(table, "TR");
			setter.row(head.map((cell) => ({ ...cell, element: this.#child(row, "TH", { scope: "Column" }) })));
		}
		for (const cells of body) {
			setter.row(this.#taggedRow(table, cells), () => head && setter.row(head));
			setter.rule();
		}
		setter.yPt += 8;
	}

	/** @param notePt the height of the note that follows the table, or 0 */
	#results(table: ResultsTable, notePt: number): void {
		const setter = this.#setter;
		const widths = columnWidths(table);
		const unitPt = AREA.widthPt / widths.reduce((sum, width) => sum + width, 0);
		const cellsOf = (row: readonly string[], style: Style): Cell[] =>
			row.map((text, i) => ({ text, widthPt: widths[i]! * unitPt, style }));
		const head = cellsOf(table.columns, { ...STYLES.result, font: "bold" });
		const drawHead = (cells: readonly Cell[]) => {
			setter.rule(INK, 0.9);
			setter.row(cells);
			setter.rule(INK);
		};
		setter.yPt += 4;
		// A short table stays on one page, with its note.
		setter.makeRoom(Math.min(2.5 * HEADED_PT, 50 + 15 * table.rows.length + notePt));
		this.#text("P", table.title, STYLES.caption);
		const element = this.#child(this.#root, "Table");
		const titles = this.#child(element, "TR");
		drawHead(head.map((cell) => ({ ...cell, element: this.#child(titles, "TH", { scope: "Column" }) })));
		const indented = new Set(table.indented);
		const body = table.rows.map(([label = "", ...values], at) =>
			cellsOf([indented.has(at) ? INDENT + label : label, ...values], STYLES.result),
		);
		for (const [at, cells] of body.entries()) {
			// A heading stays with the first row under it.
			const isHeading = !indented.has(at) && indented.has(at + 1);
			if (isHeading && setter.makeRoom(setter.roomPt(cells) + setter.roomPt(body[at + 1]!))) drawHead(head);
			const isAboveNote = notePt > 0 && at === body.length - 1;
			if (isAboveNote && setter.makeRoom(setter.roomPt(cells) + 8 + notePt)) drawHead(head);
			setter.row(this.#taggedRow(element, cells), () => drawHead(head));
		}
		setter.rule(INK, 0.9);
		setter.yPt += 8;
	}

	#taggedRow(table: PDFKit.PDFStructureElement, cells: readonly Cell[]): Cell[] {
		const row = this.#child(table, "TR");
		return cells.map((cell, i) => ({
			...cell,
			element: i === 0 ? this.#child(row, "TH", { scope: "Row" }) : this.#child(row, "TD"),
		}));
	}

	#figure(figure: FigureBlock): void {
		const [pdf, setter] = [this.#pdf, this.#setter];
		const { tree, scale, heightPt } = layoutOf(figure);
		setter.yPt += 4;
		setter.makeRoom(this.#measureFigurePt(figure));
		const bbox = [AREA.leftPt, setter.yPt, AREA.leftPt + AREA.widthPt, setter.yPt + heightPt];
		this.#child(this.#root, "Figure", { alt: `${figure.title} ${figure.caption}`, bbox }).add(() => {
			pdf.save().translate(AREA.leftPt, setter.yPt).scale(scale);
			drawSvg(pdf, setter, tree);
			pdf.restore();
		});
		setter.yPt += heightPt + 4;
		this.#text("P", figure.title, STYLES.caption);
		setter.yPt -= 3;
		this.#text("P", figure.caption, STYLES.figureNote);
		setter.yPt += 4;
	}

	/** Draws a chart on a single page, which has room for 40 bars. */
	#chart(chart: BarChart): void {
		const setter = this.#setter;
		const [labelPt, barPt, rowPt] = [150, 250, 15];
		const heightPt = chart.bars.length * rowPt;
		setter.yPt += 4;
		setter.makeRoom(heightPt + 2 * rowPt);
		this.#text("P", chart.title, STYLES.caption);
		const bbox = [AREA.leftPt, setter.yPt, AREA.leftPt + AREA.widthPt, setter.yPt + heightPt];
		this.#child(this.#root, "Figure", { alt: alternativeText(chart), bbox }).add(() => {
			for (const { label, share, text, color } of chart.bars) {
				const [xPt, yPt] = [AREA.leftPt + labelPt, setter.yPt];
				setter.write(this.#oneLine(label, labelPt, STYLES.cell), AREA.leftPt, yPt + 1, STYLES.cell);
				this.#pdf.rect(xPt, yPt, barPt, rowPt - 4).fill(GRID);
				if (share > 0) this.#pdf.rect(xPt, yPt, share * barPt, rowPt - 4).fill(color);
				setter.write(text, xPt + barPt + 6, yPt + 1, STYLES.cell);
				setter.yPt += rowPt;
			}
		});
		setter.yPt += 8;
	}

	#footers(text: string): void {
		const { count } = this.#pdf.bufferedPageRange();
		const [textPt, yPt] = [AREA.widthPt - 55, AREA.bottomPt + 20];
		const line = this.#oneLine(text, textPt - 20, STYLES.footer);
		for (let page = 0; page < count; page++) {
			this.#pdf.switchToPage(page);
			this.#setter.artifact(() => {
				this.#setter.write(line, AREA.leftPt, yPt, STYLES.footer, MUTED);
				this.#setter.write(`Page ${page + 1} of ${count}`, AREA.leftPt + textPt, yPt, STYLES.footer, MUTED);
			});
		}
	}

	#oneLine(text: string, widthPt: number, style: Style): string {
		const [first = "", ...others] = this.#setter.lines({ text, widthPt, style });
		return others.length === 0 ? first : `${first.trimEnd()}…`;
	}

	#child(parent: PDFKit.PDFStructureElement, tag: string, options: object = {}): PDFKit.PDFStructureElement {
		const child = this.#pdf.struct(tag, options);
		parent.add(child);
		return child;
	}
}

/** Scales a figure to the width of the text, or less if it would not fit on a page. */
function layoutOf({ svg }: FigureBlock) {
	const tree = svgTree(svg);
	const [widthPx, heightPx] = [Number(tree.attributes.width), Number(tree.attributes.height)];
	const scale = Math.min(AREA.widthPt / widthPx, MAX_FIGURE_PT / heightPx);
	return { tree, scale, heightPt: scale * heightPx };
}
