/** Tells apart two builds with the same version number: by their commit, and by a build id that needs no Git history. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const SOURCE_FOLDERS = ["crypto", "src", "protocols", "node"];
const DIGITS = 12;
const IS_SOURCE = import.meta.filename.endsWith(".ts");

/** Names the commit where there is no repository. `git archive` fills in the one in node/, and the build writes a bundle's. */
export const STAMP_FILE = "commit.txt";

export interface Commit {
	readonly hash: string;
	/** Whether a clone's tracked files differed from it. Changes to an archive or an installed package are not detected. */
	readonly modified: boolean;
}

let known: string | undefined;
let running: { readonly commit: Commit | undefined } | undefined;

/** Returns a digest of the code that is installed: the sources in a checkout, and the scripts of a bundle otherwise. */
export function buildId(): string {
	known ??= IS_SOURCE
		? digestOf(dirname(import.meta.dirname), SOURCE_FOLDERS, ".ts")
		: digestOf(import.meta.dirname, ["."], ".js");
	return known;
}

function digestOf(root: string, folders: readonly string[], extension: string): string {
	const paths = folders.flatMap((folder) =>
		readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
			.filter((name) => name.endsWith(extension))
			.map((name) => join(folder, name)),
	);
	const hash = createHash("sha256");
	for (const path of paths.sort()) {
		const content = readFileSync(join(root, path));
		hash.update(`${path}\0${content.length}\0`).update(content);
	}
	return hash.digest("hex").slice(0, DIGITS);
}

/** Returns the commit of this code, if it is known. The first answer stays, because a clone may move while a node runs. */
export function runningCommit(): Commit | undefined {
	running ??= {
		commit: IS_SOURCE ? sourceCommit(dirname(import.meta.dirname)) : stampedCommit(import.meta.dirname),
	};
	return running.commit;
}

/** Returns the commit of a clone or an unpacked archive, and never that of a repository around it. */
export function sourceCommit(root: string): Commit | undefined {
	if (!existsSync(join(root, ".git"))) return stampedCommit(join(root, "node"));

	const head = askGit(root, "rev-parse", "--show-cdup", "HEAD");
	// The first line leads up to the repository's root. Git looks further up if `.git` is no repository.
	const hash = head?.match(/^\n([0-9a-f]+)\n$/)?.[1];
	if (hash === undefined) return undefined;

	const changes = askGit(root, "status", "--porcelain", "--untracked-files=no");
	return changes === undefined ? undefined : { hash, modified: changes !== "" };
}

/** Returns undefined if Git is missing, or refuses the repository. */
function askGit(cwd: string, ...args: string[]): string | undefined {
	// In a Git hook, variables such as GIT_DIR name the caller's repository.
	const env = Object.fromEntries(
		Object.entries(process.env).filter(([name]) => !/^GIT_(?!CONFIG)/.test(name)),
	);
	const { status, stdout } = spawnSync("git", ["--no-optional-locks", ...args], {
		cwd,
		env,
		encoding: "utf8",
	});
	return status === 0 ? stdout : undefined;
}

/** Reads the {@link STAMP_FILE} of a folder. */
export function stampedCommit(folder: string): Commit | undefined {
	const path = join(folder, STAMP_FILE);
	return existsSync(path) ? parseStamp(readFileSync(path, "utf8")) : undefined;
}

/** A stamp is a full hash, followed by `-dirty` if there were local changes. Any other text names no commit. */
export function parseStamp(text: string): Commit | undefined {
	const [, hash, dirty] = text.trim().match(/^([0-9a-f]{40}|[0-9a-f]{64})(-dirty)?$/) ?? [];
	return hash === undefined ? undefined : { hash, modified: dirty !== undefined };
}

export function commitText(commit: Commit | undefined): string {
	if (commit === undefined) return "unknown";
	return `${commit.hash.slice(0, DIGITS)}${commit.modified ? " with local changes" : ""}`;
}
