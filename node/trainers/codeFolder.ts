/** Identifies a trainer's code by one hash over all files in its folder. */
import { createHash } from "node:crypto";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { hashFile } from "../files.ts";
import { explainHiddenPath } from "../lifecycle/hiddenPaths.ts";

const COMPILED = "__pycache__";
/** Folders that tools generate, and that contain no reviewed code. */
const IGNORED = new Set([COMPILED, ".git", ".venv", "venv", ".ipynb_checkpoints"]);
const MAX_FILES = 10_000;

/**
 * Returns the hex SHA-256 over the folder's sorted relative paths, each with its file's SHA-256.
 * @throws AlthingError `trainer.unreadable_code` if the folder is empty, has too many files, or contains
 *   links, whose targets could change
 */
export async function hashCode(folder: string): Promise<string> {
	const files = (await filesIn(folder, "")).sort();
	if (files.length === 0) throw unreadable(folder, "it has no files");
	const hashes: [string, string][] = [];
	for (const path of files) hashes.push([path, await hashFile(join(folder, path))]);
	return codeHashOf(hashes);
}

/** @param files each path with its file's SHA-256 in hex, sorted by path */
export function codeHashOf(files: readonly (readonly [string, string])[]): string {
	const total = createHash("sha256");
	for (const [path, hash] of files) total.update(`${path}\0${hash}\n`);
	return total.digest("hex");
}

/**
 * Removes Python bytecode caches. The folder's author could have planted bytecode that Python would run in
 * place of the reviewed source.
 * @throws AlthingError `trainer.unreadable_code`
 */
export async function removeCompiled(folder: string): Promise<void> {
	const entries = await readdir(folder, { withFileTypes: true, recursive: true }).catch((cause) => {
		throw unreadable(folder, whyNotListed(cause), cause);
	});
	for (const entry of entries) {
		if (!entry.isDirectory() || entry.name !== COMPILED) continue;
		const path = join(entry.parentPath, entry.name);
		await rm(path, { recursive: true, force: true }).catch((cause: unknown) => {
			throw unreadable(folder, `${path} cannot be removed, and could run in place of the source`, cause);
		});
	}
}

/** Returns the paths of the files that the hash covers. @throws AlthingError as {@link hashCode} */
export async function filesIn(folder: string, below: string): Promise<string[]> {
	const files: string[] = [];
	const entries = await readdir(join(folder, below), { withFileTypes: true }).catch((cause) => {
		throw unreadable(folder, whyNotListed(cause), cause);
	});
	for (const entry of entries) {
		const path = below === "" ? entry.name : `${below}/${entry.name}`;
		if (entry.isDirectory()) {
			if (!IGNORED.has(entry.name)) files.push(...(await filesIn(folder, path)));
		} else if (entry.isFile()) files.push(path);
		else throw unreadable(folder, `${path} is a link or a special file`);
		if (files.length > MAX_FILES) throw unreadable(folder, `it has more than ${MAX_FILES} files`);
	}
	return files;
}

function whyNotListed({ code, message }: NodeJS.ErrnoException): string {
	if (code === "ENOENT") return "it does not exist";
	if (code === "ENOTDIR") return "it is a file";
	if (code === "EACCES") return "the node's user may not read it";
	return `it cannot be read (${message})`;
}

function unreadable(folder: string, why: string, cause?: unknown): AlthingError {
	const isMissing = (cause as NodeJS.ErrnoException | undefined)?.code === "ENOENT";
	const advice =
		explainHiddenPath(folder) ??
		(isMissing ? "Check the path." : "Keep the code in its own folder, separate from data and environments.");
	const message = `The trainer's folder ${folder} cannot be used: ${why}. ${advice}`;
	return new AlthingError("trainer.unreadable_code", message, { folder }, { cause });
}
