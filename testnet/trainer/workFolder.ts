/**
 * A node's working folder for an app. It mirrors the project, so that relative paths find their files, and what the app
 * saves does not end up in the user's folder.
 */
import { constants } from "node:fs";
import { copyFile, lstat, mkdir, readdir, symlink } from "node:fs/promises";
import { dirname, join, relative, resolve, sep } from "node:path";

/** Beyond this total, the largest files are linked instead of copied. */
const MAX_COPIED_BYTES = 256 * 2 ** 20;
const TOOL_FOLDERS = new Set([".git", "__pycache__", "node_modules"]);

export interface ProjectFile {
	/** Relative to the project. */
	readonly path: string;
	readonly kind: "folder" | "copied" | "linked";
}

interface Entry {
	readonly path: string;
	readonly isFolder: boolean;
	/** Infinite for a link or a special file. */
	readonly sizeBytes: number;
	readonly changedMs: number;
}

/**
 * Lists what a working folder gets of a project, folders first.
 * @param skipped absolute paths to leave out, such as records that are split among the nodes
 */
export async function planMirror(
	project: string,
	skipped: readonly string[],
	maxCopiedBytes = MAX_COPIED_BYTES,
): Promise<ProjectFile[]> {
	const entries = await listEntries(project, "", new Set(skipped.map((path) => relative(project, path))));
	const planned: ProjectFile[] = entries.flatMap(({ path, isFolder }) =>
		isFolder ? { path, kind: "folder" } : [],
	);
	const files = entries.filter(({ isFolder }) => !isFolder);
	let totalBytes = 0;
	for (const { path, sizeBytes } of files.sort((one, other) => one.sizeBytes - other.sizeBytes || 0)) {
		totalBytes += sizeBytes;
		planned.push({ path, kind: totalBytes <= maxCopiedBytes ? "copied" : "linked" });
	}
	return planned;
}

export async function mirrorProject(
	project: string,
	files: readonly ProjectFile[],
	work: string,
): Promise<void> {
	await mkdir(work, { recursive: true });
	for (const { path, kind } of files) {
		const [from, to] = [resolve(project, path), join(work, path)];
		if (kind === "folder") await mkdir(to, { recursive: true });
		else if (kind === "linked") await symlink(from, to);
		else await copyFile(from, to, constants.COPYFILE_FICLONE);
	}
}

/** Returns the time of the last change of each regular file in a folder, by its relative path. */
export async function stampFiles(folder: string): Promise<Map<string, number>> {
	const entries = await listEntries(folder, "", new Set());
	const files = entries.filter(({ isFolder, sizeBytes }) => !isFolder && Number.isFinite(sizeBytes));
	return new Map(files.map(({ path, changedMs }) => [path, changedMs]));
}

/** Returns the relative paths of the files that were written since {@link stampFiles} returned `before`. */
export async function listWritten(folder: string, before: ReadonlyMap<string, number>): Promise<string[]> {
	const now = await stampFiles(folder);
	return [...now].flatMap(([path, changedMs]) => (before.get(path) === changedMs ? [] : path)).sort();
}

export async function copyFiles(from: string, paths: readonly string[], to: string): Promise<void> {
	for (const path of paths) {
		await mkdir(dirname(join(to, path)), { recursive: true });
		await copyFile(join(from, path), join(to, path), constants.COPYFILE_FICLONE);
	}
}

async function listEntries(root: string, below: string, skipped: ReadonlySet<string>): Promise<Entry[]> {
	const names = await readdir(join(root, below));
	// A virtual environment can have any name.
	if (below !== "" && names.includes("pyvenv.cfg")) return [];

	const levels: Entry[][] = [];
	for (const name of names) {
		const path = below === "" ? name : `${below}${sep}${name}`;
		if (TOOL_FOLDERS.has(name) || skipped.has(path)) continue;
		const status = await lstat(join(root, path));
		const sizeBytes = status.isFile() ? status.size : Number.POSITIVE_INFINITY;
		levels.push([{ path, isFolder: status.isDirectory(), sizeBytes, changedMs: status.mtimeMs }]);
		if (status.isDirectory()) levels.push(await listEntries(root, path, skipped));
	}
	return levels.flat();
}
