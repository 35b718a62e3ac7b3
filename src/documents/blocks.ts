/**
 * A format-independent document model. HTML, PDF and Word are rendered from the same blocks, so their
 * content is identical.
 */

/**
 * The status that a text is marked with. The words must convey it too, so that no meaning depends on color.
 */
export type Tone = "passed" | "failed" | "gap" | "unknown" | "muted";

/** Each has a contrast of at least 4.5 to 1 (WCAG 2.2, 1.4.3). */
export const TONES: Readonly<Record<Tone, { readonly ink: string; readonly paper: string }>> = {
	passed: { ink: "#0b6247", paper: "#e3f4ed" },
	failed: { ink: "#a4200f", paper: "#fde8e4" },
	gap: { ink: "#855000", paper: "#fff3d6" },
	unknown: { ink: "#46566a", paper: "#edf1f6" },
	muted: { ink: "#616e7c", paper: "#ffffff" },
};

/** Untrusted text. A line feed starts a new line. */
export type Text = string | { readonly text: string; readonly tone: Tone };

export interface Table {
	readonly kind: "table";
	/** The title and relative width of each column. */
	readonly columns: readonly (readonly [string, number])[];
	/** The first cell of a row is its header. */
	readonly rows: readonly (readonly Text[])[];
}

export interface BarChart {
	readonly kind: "bars";
	readonly title: string;
	readonly bars: readonly {
		readonly label: string;
		/** The fraction of the full length, from 0 to 1. */
		readonly share: number;
		/** The value displayed beside the bar. */
		readonly text: string;
		readonly color: string;
	}[];
}

/** A table of results as a paper prints it: with a title, few rules, and columns as wide as their content. */
export interface ResultsTable {
	readonly kind: "results";
	readonly title: string;
	readonly columns: readonly string[];
	/** The first cell of a row is its header. */
	readonly rows: readonly (readonly string[])[];
	/** The indices of the rows that belong to a row above them. */
	readonly indented?: readonly number[] | undefined;
}

export interface FigureBlock {
	readonly kind: "figure";
	readonly title: string;
	readonly caption: string;
	/** Trusted markup, from src/charts. */
	readonly svg: string;
}

export type Field = readonly [label: string, value: Text];

export type Block =
	| { readonly kind: "heading"; readonly text: string }
	| { readonly kind: "paragraph"; readonly text: Text }
	| { readonly kind: "fields"; readonly fields: readonly Field[] }
	| Table
	| BarChart
	| ResultsTable
	| FigureBlock;

export interface Section {
	readonly title: string;
	readonly blocks: readonly Block[];
}

export interface Document {
	readonly title: string;
	readonly subtitle: string;
	/** The file's date, as an ISO time. */
	readonly at: string;
	/** A machine-readable ASCII identifier, stored in the file's metadata. */
	readonly identifier: string;
	/** Sets it as a paper: its sections have no numbers, and HTML gets the styles of figures and tables of results. */
	readonly isPaper?: true;
	readonly sections: readonly Section[];
}

/** Returns the heading of the section at an index. */
export function sectionHeading({ isPaper, sections }: Document, at: number): string {
	return isPaper ? sections[at]!.title : `${at + 1}. ${sections[at]!.title}`;
}

export function heading(text: string): Block {
	return { kind: "heading", text };
}

export function paragraph(text: Text): Block {
	return { kind: "paragraph", text };
}

export function fields(...given: readonly Field[]): Block {
	return { kind: "fields", fields: given };
}

/** @param whenEmpty the text shown instead of an empty table */
export function table(columns: Table["columns"], rows: Table["rows"], whenEmpty = "None."): Block {
	return rows.length === 0 ? paragraph(whenEmpty) : { kind: "table", columns, rows };
}

/** Splits text into lines, without control characters or bidirectional controls. */
export function linesOf(text: Text): string[] {
	return (typeof text === "string" ? text : text.text)
		.split("\n")
		.map((line) => line.replace(/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, " "));
}

export function toneOf(text: Text): Tone | undefined {
	return typeof text === "string" ? undefined : text.tone;
}

/** Returns a chart's full content as alternative text for screen readers. */
export function alternativeText({ title, bars }: BarChart): string {
	return `${title}. ${bars.map(({ label, text }) => `${label}: ${text}`).join("; ")}.`;
}

/** Whether a block is a note on the table before it. */
export function isNote(block: Block | undefined): block is Extract<Block, { kind: "paragraph" }> {
	return block?.kind === "paragraph" && toneOf(block.text) === "muted";
}
