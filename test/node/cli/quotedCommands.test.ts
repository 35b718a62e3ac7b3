/** The commands and flags that messages quote exist. test/daemon/remedies runs the most common ones. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { expect, it } from "vitest";
import { everyCommand } from "#node/cli/common/commandTree.ts";
import { buildProgram } from "#node/cli/main.ts";
import { USAGE } from "#testnet/options.ts";
import {
	hasFixedText,
	parseSource,
	readText,
	type SyntaxNode,
	walk,
} from "../../released/sourceText/syntax.ts";

const ROOT = join(import.meta.dirname, "../../..");
const FLAG = /(?<![\w-])--[a-z][a-z\d-]*(?![\w…-])/g;
/** Stands for a part of a message that is computed. */
const COMPUTED = "…";

/** The flags that messages quote for other programs. */
const FOREIGN_FLAGS = {
	"a user's script": ["--lr"],
	aws: ["--profile"],
	mlflow: ["--allowed-hosts", "--artifacts-destination", "--serve-artifacts"],
	"optimum-cli": ["--task"],
	pip: ["--user"],
	soffice: ["--convert-to", "--headless"],
	sysctl: ["--system"],
};

const program = buildProgram(() => undefined);
const listFlags = ({ options }: Command) => options.flatMap(({ flags }) => flags.match(FLAG) ?? []);
/** The testnet parses its own flags. */
const TESTNET_FLAGS = USAGE.match(FLAG) ?? [];
const ALL_FLAGS = new Set([
	"--help",
	...[...everyCommand(program)].flatMap(listFlags),
	...TESTNET_FLAGS,
	...Object.values(FOREIGN_FLAGS).flat(),
]);

/** Returns the text of a string, a template or a sum of them. */
function joinText(node: SyntaxNode): string | undefined {
	if (node.type === "TemplateLiteral") return node.quasis.map(readText).join(COMPUTED);
	if (node.type !== "BinaryExpression" || node.operator !== "+") return readText(node);
	return (joinText(node.left) ?? COMPUTED) + (joinText(node.right) ?? COMPUTED);
}

/** Returns the text that a call of `formatCommand` or `formatOption` prints. */
function formatCall({ type, callee, arguments: given }: SyntaxNode): string | undefined {
	if (type !== "CallExpression") return undefined;
	if (callee.name === "formatOption") return `the option ${joinText(given[0]) ?? COMPUTED}`;
	if (callee.name !== "formatCommand" || given[0].type !== "ArrayExpression") return undefined;
	return `\`althing ${given[0].elements.map((word: SyntaxNode) => joinText(word) ?? COMPUTED).join(" ")}\``;
}

function listTexts(file: string): string[] {
	const texts: string[] = [];
	walk(parseSource(ROOT, file), (node) => {
		texts.push(formatCall(node) ?? joinText(node) ?? "");
		return true;
	});
	return texts;
}

/**
 * Returns the words after `althing` that are neither a command nor one of its flags.
 * @param isQuoted whether backticks enclose the words. If not, they may turn into a sentence at any point
 */
function checkCommand(words: string, isQuoted: boolean): string[] {
	const [own = ""] = words.split(" -- ");
	const path = [program];
	for (const word of own.replace(/^(?:--[\w-]+ \S+ )+/, "").split(" ")) {
		const { commands } = path.at(-1)!;
		if (commands.length === 0 || !/^[a-z][a-z-]*$/.test(word)) break;
		const child = commands.find((one) => [one.name(), ...one.aliases()].includes(word));
		if (child === undefined) return isQuoted ? [word] : [];
		path.push(child);
	}
	// A computed word may be the command that has the flags.
	if (path.at(-1)!.commands.length > 0 && own.includes(COMPUTED)) return [];

	const flags = [
		"--help",
		...path.flatMap(listFlags),
		...(path[1]?.name() === "testnet" ? TESTNET_FLAGS : []),
	];
	return (own.match(FLAG) ?? []).filter((flag) => !flags.includes(flag));
}

function findUnknownWords(text: string): string[] {
	const quoted = [...text.matchAll(/`(?:npx |sudo )?althing ([^`]+)`/g)];
	const bare = [...text.matchAll(/(?<![\w`/.-]|-u )althing ((?:(?![.,;] )[^`\n|&)])+)/g)];
	const isSentence = /[a-z]{2} [a-z]{2}|[a-z]{2} --[a-z]|--[a-z-]+ [a-z]{2}/i.test(text);
	const unknown = [
		...quoted.flatMap(([, words = ""]) => checkCommand(words, true)),
		...bare.flatMap(([, words = ""]) => checkCommand(words, false)),
		...(text.match(FLAG) ?? []).filter((flag) => isSentence && !ALL_FLAGS.has(flag)),
	];
	return [...new Set(unknown)];
}

it("messages quote only commands and flags that exist", { tags: "supplement" }, () => {
	const files = globSync("{node,src,testnet}/**/*.ts", { cwd: ROOT }).filter(
		(file) =>
			!hasFixedText(file) && /althing |--[a-z]|formatCommand/.test(readFileSync(join(ROOT, file), "utf8")),
	);
	expect(files.length).toBeGreaterThan(200);

	const unknown = files.flatMap((file) =>
		listTexts(file).flatMap((text) => findUnknownWords(text).map((word) => `${file}: ${word} in ${text}`)),
	);
	expect(unknown, "Correct the message, or list another program's flag in FOREIGN_FLAGS").toEqual([]);
});

it.each([
	["Run `althing job shw JOB`.", ["shw"]],
	["Run `althing --data-dir … jobs`.", ["jobs"]],
	["Run `althing job watch … --epsilon 3`.", ["--epsilon"]],
	["To continue, run: althing status --force", ["--force"]],
	["Pass --labell COLUMN.", ["--labell"]],
	["Run `althing job watch … --json`, or pass --force.", []],
])("finds the unknown words of %j", (text, words) => {
	expect(findUnknownWords(text)).toEqual(words);
});
