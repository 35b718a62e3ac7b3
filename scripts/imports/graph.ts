/** Reads the import statements of a source tree, and finds cycles among them. */
import { globSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";

/** One import. Paths are relative to the root and use forward slashes. */
export interface Import {
	readonly file: string;
	readonly line: number;
	/** A path for a relative or subpath import; otherwise the package name. */
	readonly target: string;
	readonly isPackage: boolean;
	readonly isTypeOnly: boolean;
}

const COMMENT = String.raw`//.*\n|/\*(?:[^*]|\*(?!/))*\*/`;
/** A call's parenthesis, up to the text of its first argument. `\x60` is a backtick. */
const CALL = String.raw`\((?:\s|${COMMENT})*["'\x60]`;
/** Imports, re-exports, dynamic imports, imports for side effects, and sources that are required or started by URL. */
const IMPORT = new RegExp(
	[
		String.raw`(?:^|\s)(?:import|export)\s(?:[^"';/]|${COMMENT})*?from\s*["']([^"']+)["']`,
		String.raw`import${CALL}([^"'\x60]+)["'\x60]`,
		String.raw`^\s*import\s+["']([^"']+)["']`,
		String.raw`(?:new URL|require|import\.meta\.(?:resolve|url\)))${CALL}(\.[^"'\x60]+\.ts)["'\x60]`,
	].join("|"),
	"gm",
);
const TYPE_ONLY = /^\s*(?:import|export) type\s/;
const BLOCK_COMMENT = /^\s*\/\*[\s\S]*?\*\//gm;

export interface Source {
	readonly file: string;
	/** Without docstrings, whose examples are not code. Line breaks stay, to keep the line numbers. */
	readonly code: string;
}

/** Reads all TypeScript files in the given top-level folders of `root`. */
export function readSources(root: string, folders: readonly string[]): Source[] {
	const files = folders.flatMap((folder) => globSync(`${folder}/**/*.{ts,tsx}`, { cwd: root }).sort());
	return files.map((file) => ({
		file: file.replaceAll("\\", "/"),
		code: readFileSync(join(root, file), "utf8").replace(BLOCK_COMMENT, (comment) =>
			comment.replace(/[^\n]/g, ""),
		),
	}));
}

/** Returns the path from the root of the source that `file` imports, or undefined for a package. */
export function resolveSource(file: string, specifier: string): string | undefined {
	if (specifier.startsWith("#")) return posix.normalize(specifier.slice(1));
	if (specifier.startsWith(".")) return posix.join(posix.dirname(file), specifier);
	return undefined;
}

export function importsOf({ file, code }: Source): Import[] {
	return [...code.matchAll(IMPORT)].map((match) => {
		const specifier = match[1] ?? match[2] ?? match[3] ?? match[4] ?? "";
		const path = resolveSource(file, specifier);
		return {
			file,
			line: code.slice(0, match.index + match[0].length).split("\n").length,
			target: path ?? specifier,
			isPackage: path === undefined,
			isTypeOnly: TYPE_ONLY.test(match[0]),
		};
	});
}

/**
 * The two entries, files or folders, through which an import leaves one branch of the tree and enters another:
 * `a/b/x.ts` importing `a/c/y.ts` gives `a/b` and `a/c`.
 */
export function siblingsOf({ file, target }: Import): [from: string, to: string] {
	const [from, to] = [file.split("/"), target.split("/")];
	const depth = from.findIndex((name, index) => name !== to[index]) + 1;
	return [from.slice(0, depth).join("/"), to.slice(0, depth).join("/")];
}

/**
 * Finds cycles among the entries of any one folder. Every cycle of files shows up as one of these, and so do two folders
 * that import each other through different files.
 * @returns for each cycle, one import per step
 */
export function cyclesOf(imports: readonly Import[]): Import[][] {
	const edges = new Map<string, Map<string, Import>>();
	for (const one of imports) {
		if (one.isPackage || one.file === one.target) continue;
		const [from, to] = siblingsOf(one);
		edges.set(from, (edges.get(from) ?? new Map<string, Import>()).set(to, one));
	}
	const cycles: Import[][] = [];
	const finished = new Set<string>();
	const path: Import[] = [];
	const visit = (entry: string): void => {
		const start = path.findIndex((step) => siblingsOf(step)[0] === entry);
		if (start >= 0) cycles.push(path.slice(start));
		if (start >= 0 || finished.has(entry)) return;
		for (const [next, step] of edges.get(entry) ?? []) {
			path.push(step);
			visit(next);
			path.pop();
		}
		finished.add(entry);
	};
	for (const entry of edges.keys()) visit(entry);
	return cycles;
}
