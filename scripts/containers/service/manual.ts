/** Takes the trial's commands from the manual, so that the documented steps are the ones that are tested. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { codeBlocks } from "../../markdown.ts";

/**
 * Returns the shell blocks between a heading and the next one.
 * @param page a file in docs/how-to
 * @param placeholders the text for each word that stands for the reader's own value
 */
export function readCommands(
	page: string,
	heading: string,
	placeholders: Record<string, string> = {},
): string[] {
	const text = readFileSync(join(import.meta.dirname, "../../../docs/how-to", page), "utf8");
	const section = text.split(/^#{2,} /m).find((part) => part.startsWith(`${heading}\n`)) ?? "";
	const blocks = codeBlocks(section).filter(({ language }) => language === "sh");
	assert.ok(blocks.length > 0, `${page} has no commands under "${heading}"`);
	return blocks.map((block) => block.text.replace(/\b[A-Z_]+\b/g, (word) => placeholders[word] ?? word));
}
