/** Lays out text on PDF pages: breaks lines and pages, and tags each text with its structure element. */
import { INK, SHADE } from "../charts/colors.ts";
import { linesOf, type Text, TONES, toneOf } from "./blocks.ts";
import { codePointText, type Fonts, Glyphs, type Run } from "./textRuns.ts";

export interface Style {
	readonly font: "regular" | "bold";
	readonly sizePt: number;
	readonly paddingPt?: number;
	readonly paper?: string;
}

export interface Cell {
	readonly text: Text;
	readonly widthPt: number;
	readonly style: Style;
	/** The structure element that owns the text. Text without one is an artifact, which screen readers skip. */
	readonly element?: PDFKit.PDFStructureElement;
}

/** The text area of an A4 page. */
export const AREA = { leftPt: 48, topPt: 50, widthPt: 499, bottomPt: 785 } as const;
const LEADING = 1.35;
/** A row taller than this is split across pages. A shorter one moves to the next page whole. */
const UNBROKEN_PT = 220;
/** The height of the regular and the bold font above the baseline, in ems. */
export const ASCENT = 0.928;

export class Typesetter {
	readonly #pdf: PDFKit.PDFDocument;
	readonly #glyphs: Glyphs;
	/** The position of the next row, from the top of the page. */
	yPt: number = AREA.topPt;

	constructor(pdf: PDFKit.PDFDocument, fonts: Fonts) {
		this.#pdf = pdf;
		this.#glyphs = new Glyphs(fonts);
		for (const name of ["regular", "bold"] as const) pdf.registerFont(name, Buffer.from(fonts[name]));
		for (const [index, font] of this.#glyphs.fallbacks.entries()) {
			const bytes = Buffer.from(fonts.fallbacks![index]!);
			const isCollection = bytes.subarray(0, 4).toString() === "ttcf";
			pdf.registerFont(`fallback ${index}`, bytes, (isCollection && font.postscriptName) || undefined);
		}
	}

	/**
	 * Starts a new page unless `heightPt` remains on the current one.
	 * @returns whether a page was added
	 */
	makeRoom(heightPt: number): boolean {
		if (this.yPt + heightPt <= AREA.bottomPt) return false;
		this.#pdf.addPage();
		this.yPt = AREA.topPt;
		return true;
	}

	/** Returns the height that a row needs on the page where it begins. */
	roomPt(cells: readonly Cell[]): number {
		const heights = cells.map((cell) => heightPt(cell.style, this.lines(cell).length));
		return Math.min(UNBROKEN_PT, Math.max(...heights));
	}

	/**
	 * Draws cells side by side. All must have the same font size and padding.
	 * @param onNewPage draws the header above the row on a new page
	 */
	row(cells: readonly Cell[], onNewPage?: () => void): void {
		const { style } = cells[0]!;
		const lines = cells.map((cell) => this.lines(cell));
		const count = Math.max(...lines.map(({ length }) => length));
		for (let done = 0; done < count;) {
			if (this.makeRoom(Math.min(UNBROKEN_PT, heightPt(style, count - done)))) onNewPage?.();
			const fitting = Math.floor((AREA.bottomPt - this.yPt - heightPt(style, 0)) / (LEADING * style.sizePt));
			const taken = Math.min(count - done, Math.max(1, fitting));
			let xPt: number = AREA.leftPt;
			for (const [i, cell] of cells.entries()) {
				this.#cell(cell, lines[i]!.slice(done, done + taken), xPt, heightPt(style, taken));
				xPt += cell.widthPt;
			}
			this.yPt += heightPt(style, taken);
			done += taken;
		}
	}

	rule(color: string = SHADE, widthPt = 0.5): void {
		this.artifact(() => this.#pdf.rect(AREA.leftPt, this.yPt - widthPt, AREA.widthPt, widthPt).fill(color));
	}

	artifact(draw: () => void): void {
		this.#pdf.markContent("Artifact");
		draw();
		this.#pdf.endMarkedContent();
	}

	/** Wraps a cell's text between words, and inside any word that is wider than the cell. */
	lines({ text, widthPt, style }: Cell): string[] {
		const roomPt = widthPt - 2 * (style.paddingPt ?? 0);
		const fits = (part: string) => this.widthPt(part.trimEnd(), style) <= roomPt;
		return linesOf(text).flatMap((whole) => {
			const lines = [""];
			let usedPt = 0;
			for (const word of this.drawable(whole, codePointText).split(/(?<=[ \]])/))
				for (const piece of fits(word) ? [word] : word) {
					if (usedPt + this.widthPt(piece.trimEnd(), style) > roomPt && piece !== " ") {
						lines.push("");
						usedPt = 0;
					}
					lines[lines.length - 1] += piece;
					usedPt += this.widthPt(piece, style);
				}
			return lines;
		});
	}

	/** Draws one of {@link lines}. */
	write(line: string, xPt: number, yPt: number, style: Style, color: string = INK): void {
		this.#pdf.fillColor(color);
		let atPt = xPt;
		for (const run of this.#glyphs.runsOf(line)) {
			const pdf = this.#withFontOf(run, style);
			// Passing `features` shapes the run as a whole. Shaped word by word, Hebrew and Arabic would appear in
			// the wrong order.
			const options = { lineBreak: false, ...(run.isRightToLeft ? { features: [] } : {}) };
			if (run.fallback === undefined) pdf.text(run.text, atPt, yPt, options);
			else pdf.text(run.text, atPt, yPt + ASCENT * style.sizePt, { ...options, baseline: "alphabetic" });
			atPt += pdf.widthOfString(run.text, options);
		}
	}

	widthPt(line: string, style: Style): number {
		const runs = this.#glyphs.runsOf(line);
		return runs.reduce((sum, run) => sum + this.#withFontOf(run, style).widthOfString(run.text), 0);
	}

	/** Replaces the characters that the fonts lack. */
	drawable(text: string, replacementOf: (letter: string) => string): string {
		return text.replace(/[^ -~]/gu, (letter) => (this.#glyphs.has(letter) ? letter : replacementOf(letter)));
	}

	#withFontOf({ fallback }: Run, { font, sizePt }: Style): PDFKit.PDFDocument {
		return this.#pdf.font(fallback === undefined ? font : `fallback ${fallback}`).fontSize(sizePt);
	}

	#cell(
		{ text, widthPt, style, element }: Cell,
		lines: readonly string[],
		xPt: number,
		cellPt: number,
	): void {
		const tone = toneOf(text);
		const { ink, paper } = tone === undefined ? { ink: INK, paper: style.paper } : TONES[tone];
		if (paper !== undefined) this.artifact(() => this.#pdf.rect(xPt, this.yPt, widthPt, cellPt).fill(paper));
		const { sizePt, paddingPt = 0 } = style;
		const draw = () => {
			for (const [i, line] of lines.entries())
				this.write(line, xPt + paddingPt, this.yPt + paddingPt + (0.1 + i * LEADING) * sizePt, style, ink);
		};
		if (element === undefined) this.artifact(draw);
		else element.add(draw);
	}
}

function heightPt({ sizePt, paddingPt = 0 }: Style, lines: number): number {
	return lines * LEADING * sizePt + 2 * paddingPt;
}
