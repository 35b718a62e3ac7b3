/** Markdown building blocks for the generated reference. */
import { capitalized } from "../../src/jobs/results/presentation.ts";

export const code = (text: string) => `\`${text}\``;

export const codes = (texts: readonly string[]) => texts.map(code).join(", ");

/** Escapes angle brackets outside code spans, which Markdown would read as HTML. */
function prose(text: string): string {
	return text.replace(/`[^`]*`|</g, (match) => (match === "<" ? "&lt;" : match)).replaceAll("\n", " ");
}

/** Turns a help phrase into a sentence. */
export function sentence(text: string): string {
	return prose(text.replace(/^[a-z]+(?=(?:-[a-z]+)*[ ,]|$)/, capitalized).replace(/(?<=[^.])$/, "."));
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
	const line = (cells: readonly string[]) =>
		`| ${cells.map((cell) => prose(cell).replaceAll("|", "\\|")).join(" | ")} |`;
	return [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line)].join("\n");
}

/** Joins blocks with blank lines, and skips empty ones. */
export const paragraphs = (blocks: readonly string[]) => blocks.filter((block) => block !== "").join("\n\n");

/** The generators of one page, by the name in their markers. */
export type Parts = Readonly<Record<string, () => string>>;

/** Returns the comments that enclose a generated part. */
export const markers = (name: string) =>
	[`<!-- generated: ${name} (npm run docs) -->`, `<!-- end: ${name} -->`] as const;
