/**
 * Decides which files Git ignores, by the rules of gitignore(5), and without Git. Patterns and paths are compared as
 * bytes. The Python and R packages do the same; test/node/cli/codeReaders.test.ts compares all three with Git.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, relative, resolve, sep } from "node:path";

const SET = String.raw`\[[!^]?(?:\]|(?![\]!^])|(?<=[!^])(?!\]))(?:\[:\w+:\]|\\.|[^\]\\])*\]`;
const TOKEN = new RegExp(String.raw`(?<![^/])\*\*+(?:/|$)|\*+|${SET}|\\.|.`, "gs");
const SET_ITEM = /\[:(\w+):\]|\\?(.)(?:-\\?(.))?/gs;
const CLASSES: Readonly<Record<string, string>> = {
	alnum: "0-9A-Za-z",
	alpha: "A-Za-z",
	blank: " \\t",
	cntrl: "\\x00-\\x1f\\x7f",
	digit: "0-9",
	graph: "!-~",
	lower: "a-z",
	print: " -~",
	punct: "!-/:-@\\[-`{-~",
	space: " \\t-\\r",
	upper: "A-Z",
	xdigit: "0-9A-Fa-f",
};

interface Rule {
	/** Matches a path from the repository's root. */
	readonly pattern: RegExp;
	readonly isNegated: boolean;
	readonly isForFolders: boolean;
}

/** The rules that hold in one folder. */
export interface IgnoreRules {
	readonly folder: string;
	/** The folder's path from the repository's root, with a final slash unless it is empty. */
	readonly prefix: string;
	readonly ignoresCase: boolean;
	/** A later rule overrides an earlier one. */
	readonly rules: readonly Rule[];
}

/** Reads the user's own rules, and those from the repository's root down. A folder outside any repository is its own root. */
export function readIgnoreRules(given: string): IgnoreRules {
	const folder = realpathSync(given);
	let root = folder;
	while (!existsSync(join(root, ".git")) && root !== dirname(root)) root = dirname(root);
	if (!existsSync(join(root, ".git"))) root = folder;

	const ignoresCase = readSetting(root, "bool", "core.ignoreCase") === "true";
	const usual = join(process.env.XDG_CONFIG_HOME || join(homedir(), ".config"), "git/ignore");
	const top = { folder: root, prefix: "", ignoresCase, rules: [] };
	const own = readRules(resolve(root, readSetting(root, "path", "core.excludesFile") || usual), top);

	const names = relative(root, folder).split(sep).filter(Boolean);
	return names.reduce(enterFolder, addFolderRules({ ...top, rules: own }));
}

export function enterFolder(outer: IgnoreRules, name: string): IgnoreRules {
	return addFolderRules({ ...outer, folder: join(outer.folder, name), prefix: `${outer.prefix}${name}/` });
}

export function isIgnored({ prefix, rules }: IgnoreRules, name: string, isFolder: boolean): boolean {
	const path = asBytes(prefix + name);
	const last = rules.findLast(
		({ pattern, isForFolders }) => (isFolder || !isForFolders) && pattern.test(path),
	);
	return last !== undefined && !last.isNegated;
}

function addFolderRules(at: IgnoreRules): IgnoreRules {
	const files = [join(findRepository(at.folder), "info/exclude"), join(at.folder, ".gitignore")];
	return { ...at, rules: [...at.rules, ...files.flatMap((file) => readRules(file, at))] };
}

/** In a submodule or a linked worktree, `.git` is a file that names the repository. */
function findRepository(folder: string): string {
	const named = readIfFile(join(folder, ".git"), "utf8").replace(/^gitdir: /, "");
	const own = resolve(folder, named.trim() || ".git");
	return resolve(own, readIfFile(join(own, "commondir"), "utf8").trim());
}

/** Returns an empty text if the setting is absent, or Git is. */
function readSetting(root: string, type: string, key: string): string {
	const { stdout } = spawnSync("git", ["-C", root, "config", `--${type}`, key], { encoding: "utf8" });
	return stdout?.trim() ?? "";
}

function readRules(file: string, { prefix, ignoresCase }: IgnoreRules): Rule[] {
	const text = readIfFile(file, "latin1").replace(/^\xef\xbb\xbf/, "");
	return text.split(/\r?\n|\r$/).flatMap((whole) => {
		const line = whole.replace(/(\\.)| +$/gs, "$1");
		const glob = line.replace(/^!|\/$/g, "");
		const tokens = glob.replace(/^\//, "").match(TOKEN);
		// Git matches nothing with an open bracket or a final backslash.
		if (line.startsWith("#") || tokens === null || tokens.some((token) => token === "[" || token === "\\"))
			return [];

		const source =
			literal(asBytes(prefix)) + (glob.includes("/") ? "" : "(?:.*/)?") + tokens.map(translate).join("");
		const pattern = new RegExp(`^${source}$`, ignoresCase ? "si" : "s");
		return [{ pattern, isNegated: line.startsWith("!"), isForFolders: line.endsWith("/") }];
	});
}

function translate(token: string, index: number, tokens: readonly string[]): string {
	if (token.startsWith("*")) {
		if (token.endsWith("/")) return "(?:.*/)?";
		const isWholeName = index === 0 || tokens[index - 1]?.endsWith("/");
		return token !== "*" && isWholeName && index === tokens.length - 1 ? ".*" : "[^/]*";
	}
	if (token === "?") return "[^/]";
	if (!token.startsWith("[")) return literal(token.slice(-1));

	const isNegated = /^.[!^]/.test(token);
	const items = token.slice(isNegated ? 2 : 1, -1).replace(SET_ITEM, (_, name, first, last = "") => {
		if (name !== undefined) return Object.hasOwn(CLASSES, name) ? `${CLASSES[name]}` : "/";
		return last > first ? `${literal(first)}-${literal(last)}` : literal(first);
	});
	return `(?!/)[${isNegated ? "^" : ""}${items}]`;
}

function literal(bytes: string): string {
	return Buffer.from(bytes, "latin1").toString("hex").replace(/../g, "\\x$&");
}

function asBytes(path: string): string {
	return Buffer.from(path).toString("latin1");
}

function readIfFile(path: string, encoding: BufferEncoding): string {
	return existsSync(path) && statSync(path).isFile() ? readFileSync(path, encoding) : "";
}
