/** Finds the code that looks for fixed words in a message. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { hasFixedText, listSources, parseSource, readText, type SyntaxNode, walk } from "./syntax.ts";

const MESSAGE_NAME = /(?:message|reason|warning|notice|sentence|remedy|refusal|\bwhat|\bwhy)s?$/i;
const SEARCH =
	/^(?:startsWith|endsWith|includes|indexOf|lastIndexOf|match|matchAll|search|split|replace|replaceAll)$/;
/** Parsing every source would take seconds, so a file must first mention a message near a search or a comparison. */
const MAY_MATCH =
	/(?:message|reason|warning|notice|sentence|remedy|refusal|what|why)s?\s*(?:\??\.(?:starts|ends|incl|index|lastI|match|search|split|repl)|[!=]== ["`])|\.(?:test|exec)\(/i;
/** The same searches in Python and R, on one line. */
const SDK_SEARCH =
	/(?:message|reason|warning|notice)\W{0,2}\.(?:starts|ends)with\(["']|["'][^"']*[a-z]{3}[^"']*["'] (?:not )?in [\w.["']*(?:message|reason)|(?:re\.\w+|grepl|g?sub|regexpr|regexec)\(r?"[^"]*[a-z]{3}.*[ ,$](?:message|reason)\b|(?:starts|ends)With\([\w$]*(?:message|reason), "/;

/**
 * Lists the searches outside the files with fixed text whose subject is named like a message, and whose pattern has a word in
 * a literal or in a regular expression of the same file. It does not follow a message into a variable of another name.
 * @returns the lines of code by file
 */
export function findMessageMatches(root: string): Record<string, string[]> {
	const matches: Record<string, string[]> = {};
	for (const file of listSources(root, "**/*.{ts,tsx,py,R}")) {
		if (hasFixedText(file) || /\/tests\//.test(file)) continue;
		const code = readFileSync(join(root, file), "utf8");
		let found: string[] = [];
		if (!/\.tsx?$/.test(file)) found = code.split("\n").filter((line) => SDK_SEARCH.test(line));
		else if (MAY_MATCH.test(code))
			found = findSearches(parseSource(root, file)).map(({ start, end }) => code.slice(start, end));
		if (found.length > 0) matches[file] = found;
	}
	return matches;
}

function findSearches(program: SyntaxNode): SyntaxNode[] {
	const expressions = new Map<string, SyntaxNode>();
	const searches: { node: SyntaxNode; pattern: SyntaxNode }[] = [];
	walk(program, (node) => {
		if (node.type === "VariableDeclarator" && node.init?.regex) expressions.set(node.id.name, node.init);
		const [subject, pattern] = splitSearch(node) ?? [];
		const name = subject?.property?.name ?? subject?.name ?? "";
		if (pattern !== undefined && MESSAGE_NAME.test(name)) searches.push({ node, pattern });
		return true;
	});
	return searches
		.filter(({ pattern }) => hasWord(expressions.get(pattern.name) ?? pattern))
		.map(({ node }) => node);
}

/** Returns the subject and the pattern of a search. A comparison counts only with several words, since a reason may be a code. */
function splitSearch({
	type,
	callee,
	arguments: given,
	operator,
	left,
	right,
}: SyntaxNode): SyntaxNode[] | undefined {
	if (type === "BinaryExpression")
		return /^[!=]==$/.test(operator) && readText(right)?.includes(" ") ? [left, right] : undefined;

	const method = type === "CallExpression" ? (callee.property?.name ?? "") : "";
	if (SEARCH.test(method)) return [callee.object, given[0]];
	return /^(?:test|exec)$/.test(method) ? [given[0], callee.object] : undefined;
}

function hasWord(pattern: SyntaxNode): boolean {
	const texts = [pattern, ...(pattern.quasis ?? [])].map(
		(part) => part.regex?.pattern ?? readText(part) ?? "",
	);
	return texts.some((text) => /[a-z]{2}/i.test(text.replace(/\\p\{\w+\}|\\.|\[[^\]]*\]/g, " ")));
}
