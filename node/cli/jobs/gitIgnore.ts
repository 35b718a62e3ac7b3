/**
 * Decides which files Git ignores, without Git. The Python and R packages do the same;
 * test/node/cli/codeReaders.test.ts compares all three with Git.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, relative, resolve, sep } from "node:path";
import ignore, { type Ignore } from "ignore";

interface RuleFile {
	readonly patterns: Ignore;
	/** The folders that lead from where its patterns start to the current one. */
	readonly below: readonly string[];
}

/** The rules that hold in one folder. */
export interface IgnoreRules {
	readonly folder: string;
	readonly ignoreCase: boolean;
	/** A later file overrides an earlier one. */
	readonly files: readonly RuleFile[];
}

/** Reads the user's own rules, and those from the repository's root down. A folder outside any repository is its own root. */
export function readIgnoreRules(given: string): IgnoreRules {
	const folder = realpathSync(given);
	let root = folder;
	while (!existsSync(join(root, ".git")) && root !== dirname(root)) root = dirname(root);
	if (!existsSync(join(root, ".git"))) root = folder;

	const ignoreCase = readSetting(root, "bool", "core.ignoreCase") === "true";
	const usual = join(process.env.XDG_CONFIG_HOME || join(homedir(), ".config"), "git/ignore");
	const own = resolve(root, readSetting(root, "path", "core.excludesFile") || usual);
	const top = addFile({ folder: root, ignoreCase, files: [] }, own);

	const names = relative(root, folder).split(sep).filter(Boolean);
	return names.reduce(enterFolder, addFolderRules(top));
}

export function enterFolder({ folder, ignoreCase, files: outer }: IgnoreRules, name: string): IgnoreRules {
	// The library ignores everything in an ignored folder. The caller has chosen to enter this one, so it is let in.
	const files = outer.map(({ patterns, below }) => ({
		patterns: ignore({ ignoreCase }).add([patterns, `!/${"*/".repeat(below.length + 1)}`]),
		below: [...below, name],
	}));
	return addFolderRules({ folder: join(folder, name), ignoreCase, files });
}

export function isIgnored({ files }: IgnoreRules, name: string, isFolder: boolean): boolean {
	for (const { patterns, below } of files.toReversed()) {
		const { ignored, unignored } = patterns.test([...below, isFolder ? `${name}/` : name].join("/"));
		if (ignored || unignored) return ignored;
	}
	return false;
}

function addFolderRules(at: IgnoreRules): IgnoreRules {
	return [join(findRepository(at.folder), "info/exclude"), join(at.folder, ".gitignore")].reduce(addFile, at);
}

function addFile(at: IgnoreRules, path: string): IgnoreRules {
	const patterns = ignore({ ignoreCase: at.ignoreCase }).add(readIfFile(path));
	return { ...at, files: [...at.files, { patterns, below: [] }] };
}

/** In a submodule or a linked worktree, `.git` is a file that names the repository. */
function findRepository(folder: string): string {
	const named = readIfFile(join(folder, ".git")).replace(/^gitdir: /, "");
	const own = resolve(folder, named.trim() || ".git");
	return resolve(own, readIfFile(join(own, "commondir")).trim());
}

/** Returns an empty text if the setting is absent, or Git is. */
function readSetting(root: string, type: string, key: string): string {
	const { stdout } = spawnSync("git", ["-C", root, "config", `--${type}`, key], { encoding: "utf8" });
	return stdout?.trim() ?? "";
}

function readIfFile(path: string): string {
	return existsSync(path) && statSync(path).isFile() ? readFileSync(path, "utf8") : "";
}
