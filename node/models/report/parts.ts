/** The pieces from which a model's card and its report are both made, and their form in each. */
import type { Figure } from "#src/charts/figure.ts";
import { type Block, paragraph, type Section, table } from "#src/documents/blocks.ts";
import { fittedTables } from "#src/documents/columnWidths.ts";
import type { PrintedTable } from "#src/jobs/results/presentation.ts";
import { escapeMarkdown, markdownTable } from "#src/learning/formats/modelCard.ts";

/** All text is untrusted, except that of `markdown`. A string is a paragraph. */
export type Part =
	| string
	| { readonly kind: "heading" | "warning" | "note"; readonly text: string }
	| { readonly kind: "list"; readonly items: readonly string[] }
	/** A table of text. `widths` are relative. */
	| {
			readonly kind: "table";
			readonly columns: readonly string[];
			readonly widths: readonly number[];
			readonly rows: readonly (readonly string[])[];
	  }
	| ({ readonly kind: "results" } & PrintedTable)
	/** A card shows them only if they were exported with it, as the one picture `file`. */
	| { readonly kind: "figures"; readonly figures: readonly Figure[]; readonly file?: string | undefined }
	/** Lines that only a card has. */
	| { readonly kind: "markdown"; readonly lines: readonly string[] };

export interface ReportSection {
	readonly title: string;
	readonly parts: readonly Part[];
}

export function createHeading(text: string): Part {
	return { kind: "heading", text };
}

export function createWarning(text: string): Part {
	return { kind: "warning", text };
}

/** Returns one paragraph of the sentences that are present, or nothing if there is none. */
export function joinSentences(...sentences: readonly (string | false | undefined)[]): string[] {
	const text = sentences.filter(Boolean).join(" ");
	return text === "" ? [] : [text];
}

export function writeMarkdown(title: string, sections: readonly ReportSection[]): string {
	const paragraphs = sections.flatMap((section) => [
		`## ${escapeMarkdown(section.title)}`,
		...section.parts.flatMap(writePart),
	]);
	return `${[`# ${escapeMarkdown(title)}`, ...paragraphs].join("\n\n")}\n`;
}

/** Also escapes what would make a list, a rule or code at the start of a line. Only our commands stay code. */
function escapeLine(text: string): string {
	return escapeMarkdown(text)
		.trim()
		.replace(/\\`(althing [a-z -]+)\\`/g, "`$1`")
		.replace(/^[-+=~]/, "\\$&")
		.replace(/^(\d+)([.)](?: |$))/, "$1\\$2");
}

function writePart(part: Part): string[] {
	if (typeof part === "string") return [escapeLine(part)];
	switch (part.kind) {
		case "heading":
			return [`### ${escapeMarkdown(part.text)}`];
		case "warning":
			return [`**Warning:** ${escapeMarkdown(part.text)}`];
		case "note":
			return [escapeLine(part.text)];
		case "list":
			return part.items.length === 0 ? [] : [part.items.map((item) => `- ${escapeLine(item)}`).join("\n")];
		case "table":
			return [markdownTable(part.columns, part.rows).join("\n")];
		case "results":
			return [`${escapeLine(part.title)}:`, markdownTable(part.columns, part.rows).join("\n")];
		case "figures": {
			const titles = part.figures.map(({ title }) => title).join("; ");
			return part.file === undefined ? [] : [`![${escapeMarkdown(titles)}](${part.file})`];
		}
		case "markdown":
			return part.lines.length === 0 ? [] : [part.lines.join("\n")];
	}
}

/** Returns the sections of a document, with numbered tables and figures. */
export function convertToSections(sections: readonly ReportSection[]): Section[] {
	let [tables, figures] = [0, 0];
	function convert(part: Part): Block[] {
		if (typeof part === "string") return [paragraph(part.replace(/`(althing [a-z -]+)`/g, '"$1"'))];
		switch (part.kind) {
			case "heading":
				return [{ kind: "heading", text: part.text }];
			case "warning":
				return [paragraph({ text: `Warning: ${part.text}`, tone: "gap" })];
			case "note":
				return [paragraph({ text: part.text, tone: "muted" })];
			case "list":
				return part.items.map((item) => paragraph(`• ${item}`));
			case "table":
				return [
					table(
						part.columns.map((title, at) => [title, part.widths[at]!]),
						part.rows,
					),
				];
			case "results":
				return fittedTables({ ...part, title: `Table ${++tables}. ${part.title}` });
			case "figures":
				return part.figures.map(({ title, caption, svg }) => ({
					kind: "figure",
					title: `Figure ${++figures}. ${title}.`,
					caption,
					svg,
				}));
			case "markdown":
				return [];
		}
	}
	return sections.map(({ title, parts }) => ({ title, blocks: parts.flatMap(convert) }));
}
