/** A reader of a how-to guide can tell that a command worked, because the guide shows what it prints. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { type CodeBlock, codeBlocks } from "../../scripts/markdown.ts";

const GUIDES = join(import.meta.dirname, "../../docs/how-to");

const isCommand = ({ language }: CodeBlock) => language === "sh" || language === "console";

/** Whether a `console` block has a line other than a command or an ellipsis. */
function hasPrintedLine({ language, text }: CodeBlock): boolean {
	const lines = text.replaceAll("\\\n", " ").split("\n");
	return language === "console" && lines.some((line) => !/^(\$ .*|\.\.\.|)$/.test(line));
}

/** Whether a page has commands, but no output in a `console` block or in a `text` block after the first command. */
function lacksOutput(page: string): boolean {
	const blocks = codeBlocks(page);
	const first = blocks.findIndex(isCommand);
	if (first === -1) return false;

	return !blocks.slice(first).some((block) => block.language === "text" || hasPrintedLine(block));
}

it("every guide with commands shows output", () => {
	const guides = readdirSync(GUIDES);
	expect(guides.length).toBeGreaterThan(30);
	expect(guides.filter((name) => lacksOutput(readFileSync(join(GUIDES, name), "utf8")))).toEqual([]);
});

const fenced = (language: string, text: string) => `\`\`\`${language}\n${text}\n\`\`\`\n`;

it.each([
	["a bare command", fenced("sh", "althing peers"), true],
	["a continued command and an ellipsis", fenced("console", "$ althing peers \\\n  --json\n..."), true],
	["text before the command", fenced("text", "a.csv") + fenced("sh", "althing peers"), true],
	["text after the command", fenced("sh", "althing peers") + fenced("text", "No peers."), false],
	["a transcript", fenced("console", "$ althing peers\nNo peers."), false],
	["no command", fenced("yaml", "name: a"), false],
])("judges a page with %s", (_, page, isLacking) => {
	expect(lacksOutput(page)).toBe(isLacking);
});
