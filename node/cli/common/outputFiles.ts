/**
 * Writes a command's output files. Unlike the node's own files (store/durableFiles.ts), they follow the user's umask
 * and belong to the user, also to one who addresses the system service through sudo.
 */
import { randomBytes } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import { type FileHandle, mkdir, open, rename, stat, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { withCleanup } from "./scratchFolder.ts";
import { giveFolderToSudoUser, giveToSudoUser, hasSudoUser } from "./sudoUser.ts";

type Content = Parameters<typeof writeFile>[1];

/** Creates a folder for outputs, with any missing folders above it. It fails as `mkdir` does. */
export async function makeOutputFolder(path: string): Promise<void> {
	const folder = resolve(path);
	const isGiven = hasSudoUser() && !existsSync(folder);
	if (isGiven) await makeOutputFolder(dirname(folder));
	const created = await mkdir(path, { recursive: true });
	if (isGiven && created !== undefined) await giveFolderToSudoUser(folder);
}

/** Writes to the path itself, and fails, as `writeFile` does. An existing file keeps its owner. */
export async function writeInPlace(
	path: string,
	content: string | Uint8Array,
	{ flag = "w", mode }: { readonly flag?: "w" | "wx" | "a"; readonly mode?: number } = {},
): Promise<void> {
	const created = await open(path, flag === "a" ? "ax" : "wx", mode).catch((error: NodeJS.ErrnoException) => {
		if (flag === "wx" || error.code !== "EEXIST") throw error;
		return undefined;
	});
	if (created === undefined) return writeFile(path, content, { flag, mode });
	try {
		await giveToSudoUser(created, path);
		await created.writeFile(content);
	} finally {
		await created.close();
	}
}

/**
 * Writes to the path itself, which may be a link, a pipe or a device. Only its owner can read a new file.
 * @throws AlthingError `usage.file_exists` unless `force` is set, `usage.unwritable_file`
 */
export function writeOutput(path: string, base64: string, force = false): Promise<void> {
	return writeInPlace(path, Buffer.from(base64, "base64"), { flag: force ? "w" : "wx", mode: 0o600 }).catch(
		({ code }) => Promise.reject(unwritable(path, code)),
	);
}

/** Writes one file, as {@link writeTogether} does. */
export function writeWhole(path: string, content: Content, mode?: number): Promise<void> {
	return writeTogether([path], ([file]) => writeFile(file as FileHandle, content), mode);
}

/** As {@link writeWhole}, for a secret or a copy of records, which is no output. Only this process's user can read it. */
export function writePrivate(path: string, content: Content): Promise<void> {
	return replaceFiles([path], ([file]) => writeFile(file as FileHandle, content), 0o600, false);
}

/**
 * Writes files that appear under their names only once all are complete. A file or link at a path is replaced.
 * @param write gets an open file for each path
 * @param mode before the umask applies
 * @throws AlthingError `usage.unwritable_file` for a folder, a pipe or a device
 */
export function writeTogether(
	paths: readonly string[],
	write: (files: readonly FileHandle[]) => Promise<void>,
	mode = 0o666,
): Promise<void> {
	return replaceFiles(paths, write, mode, true);
}

async function replaceFiles(
	paths: readonly string[],
	write: (files: readonly FileHandle[]) => Promise<void>,
	mode: number,
	isOutput: boolean,
): Promise<void> {
	for (const path of paths) await requireReplaceable(path);

	// A fixed name could be that of the user's own file, of another output, or of another run's unfinished file.
	const suffix = `${randomBytes(4).toString("hex")}.part`;
	const files: FileHandle[] = [];
	const removeUnfinished = () => {
		for (const path of paths.slice(0, files.length)) rmSync(`${path}.${suffix}`, { force: true });
	};

	await withCleanup(removeUnfinished, async () => {
		try {
			for (const path of paths) files.push(await open(`${path}.${suffix}`, "wx", mode));
			await write(files);
			if (isOutput)
				for (const [i, file] of files.entries()) await giveToSudoUser(file, `${paths[i]}.${suffix}`);
			for (const file of files) await file.sync();
		} finally {
			await Promise.all(files.map((file) => file.close()));
		}
		for (const path of paths) await rename(`${path}.${suffix}`, path);
	});
}

async function requireReplaceable(path: string): Promise<void> {
	const existing = await stat(path).catch(() => undefined);
	// /dev/stdout leads to a regular file when the output is redirected.
	if (existing?.isFile() === false || dirname(resolve(path)) === "/dev")
		throw unwritable(path, "it is not a regular file");
}

/**
 * Returns the file name that the node has suggested for a report. The node is less trusted than the user, and must not
 * be able to create a file such as `.bash_profile` in the current folder.
 * @param extensions those that the report may have, without the dot
 * @throws AlthingError `rpc.unexpected_answer`
 */
export function checkReportName(name: string, extensions: readonly string[]): string {
	if (/^[\w-][\w.-]*$/.test(name) && extensions.some((one) => name.endsWith(`.${one}`))) return name;
	throw new AlthingError(
		"rpc.unexpected_answer",
		`The node suggested the unsafe file name ${JSON.stringify(name)}. Name the output file in the command.`,
	);
}

/** @throws AlthingError `usage.file_exists` unless `force` is set */
export function requireNew(path: string | undefined, force = false): void {
	if (path !== undefined && !force && existsSync(path)) throw unwritable(path, "EEXIST");
}

export function unwritable(path: string, reason: string): AlthingError {
	return reason === "EEXIST"
		? new AlthingError("usage.file_exists", `${path} exists. Choose another --output, or pass --force.`, {
				path,
			})
		: new AlthingError("usage.unwritable_file", `Cannot write ${path}: ${reason}.`, { path });
}
