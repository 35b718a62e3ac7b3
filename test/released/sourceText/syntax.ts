/** Reads the syntax trees of the product's sources, for the tests that look for English text in them. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseAst } from "rolldown/parseAst";

const SOURCE_FOLDERS = "{bin,crypto,node,protocols,sdk,src,web}";

// biome-ignore lint/suspicious/noExplicitAny: each type of node has its own fields
export type SyntaxNode = Readonly<Record<string, any>>;

/** Lists the product's files that match a glob below its top-level folders, sorted and with forward slashes. */
export function listSources(root: string, pattern: string): string[] {
	return globSync(`${SOURCE_FOLDERS}/${pattern}`, { cwd: root })
		.map((file) => file.replaceAll("\\", "/"))
		.sort();
}

/** Whether a file writes signed text, or reads the text that an earlier release stored. */
export function hasFixedText(file: string): boolean {
	return file.includes("/released/") || file.startsWith("src/jobs/stored/");
}

export function parseSource(root: string, file: string): SyntaxNode {
	return parseAst(readFileSync(join(root, file), "utf8"), { lang: file.endsWith("x") ? "tsx" : "ts" });
}

/** Calls `visit` for a node and its descendants. If `visit` returns false, that node's descendants are skipped. */
export function walk(node: unknown, visit: (node: SyntaxNode) => boolean): void {
	if (typeof node !== "object" || node === null) return;
	if ("type" in node && !visit(node)) return;
	for (const child of Object.values(node)) walk(child, visit);
}

/** Returns the text of a string literal, or of a template's part between two expressions. */
export function readText(node: SyntaxNode): string | undefined {
	if (node.type === "TemplateElement") return node.value.cooked;
	return node.type === "Literal" && typeof node.value === "string" ? node.value : undefined;
}
