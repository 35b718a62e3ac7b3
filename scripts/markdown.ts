/** Reads the project's Markdown: code blocks, headings and links. The docs site and the tests of the manual share it. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

export interface CodeBlock {
	readonly language: string;
	readonly text: string;
}

const FENCED = /^( *)```(\w*)\n(.*?)^\1```$/gms;
/** Matches code too, so that text that only looks like a link is skipped. */
const CODE_OR_LINK = /^ *```.*?^ *```|`[^`\n]*`|\]\(([^)\s]+)\)/gms;

/** Returns the fenced blocks in order, without the indentation that a list item gives them. */
export function codeBlocks(markdown: string): CodeBlock[] {
	return [...markdown.matchAll(FENCED)].map(([, indent = "", language = "", text = ""]) => ({
		language,
		text: text.replace(new RegExp(`^${indent}`, "gm"), ""),
	}));
}

/** Returns the anchor that code hosts give to a heading. */
export function slug(heading: string): string {
	return heading
		.toLowerCase()
		.replace(/[^\p{L}\p{N} _-]/gu, "")
		.replaceAll(" ", "-");
}

export function headings(markdown: string): string[] {
	return [...markdown.replace(FENCED, "").matchAll(/^#+ (.+)$/gm)].map(([, heading = ""]) => heading);
}

/** Replaces the target of every relative link and image. */
export function mapLinks(markdown: string, change: (target: string) => string): string {
	return markdown.replace(CODE_OR_LINK, (match, target?: string) =>
		target === undefined || /^[a-z]+:/.test(target) ? match : `](${change(target)})`,
	);
}

export function relativeLinks(markdown: string): string[] {
	const targets: string[] = [];
	mapLinks(markdown, (target) => {
		targets.push(target);
		return target;
	});
	return targets;
}

/** Returns the file and the anchor to which a link in the file `from` leads. */
export function resolveLink(from: string, target: string): { path: string; anchor: string | undefined } {
	const [file = "", anchor] = target.split("#");
	return { path: file === "" ? from : join(dirname(from), file), anchor };
}

/** Returns the links of a file that lead to a missing file or heading. */
export function deadLinks(file: string): string[] {
	return relativeLinks(readFileSync(file, "utf8")).filter((target) => {
		const { path, anchor } = resolveLink(file, target);
		if (!existsSync(path)) return true;
		return anchor !== undefined && !headings(readFileSync(path, "utf8")).map(slug).includes(anchor);
	});
}
