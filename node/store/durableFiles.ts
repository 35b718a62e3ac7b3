/** Changes to files that survive a power cut once they resolve. */
import { constants, type Stats } from "node:fs";
import { lstat, mkdir, open, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { orIfAbsent } from "../files.ts";
import { syncDirectory } from "./directorySync.ts";

type Owner = Pick<Stats, "uid" | "gid">;

/**
 * Writes a file. Whenever the power fails, the path has its whole old content or its whole new content. If root writes in
 * a service's folder, the service owns the file.
 */
export async function replaceFile(path: string, content: Uint8Array | string, mode = 0o600): Promise<void> {
	const unfinished = `${path}.${toHex(randomBytes(8))}.next`;
	try {
		await writeFile(unfinished, content, { flag: "wx", mode: 0o600 });
		await settle(unfinished, mode, await stat(dirname(path)));
		await putInPlace(unfinished, path);
	} catch (error) {
		await rm(unfinished, { force: true });
		throw error;
	}
}

/** Renames a file or folder that is already synced. */
export async function putInPlace(written: string, path: string): Promise<void> {
	await rename(written, path);
	await syncDirectory(dirname(path));
}

/** Creates a folder and its parents with mode 0700, unless they exist. */
export async function createFolder(path: string): Promise<void> {
	const first = await mkdir(path, { recursive: true, mode: 0o700 });
	if (first === undefined) return;
	for (let made = resolve(path); made.length >= resolve(first).length; made = dirname(made))
		await syncDirectory(dirname(made));
}

/** Removes a file or a folder with its contents, if it exists. */
export async function removeDurably(path: string): Promise<void> {
	await rm(path, { recursive: true, force: true });
	await syncDirectory(dirname(path)).catch(orIfAbsent(undefined));
}

/**
 * Makes a file, or a folder with its contents, durable and private. The caller syncs the folder that holds it.
 * @param owner applies if this process is root's
 */
export async function settleTree(path: string, owner?: Owner): Promise<void> {
	if (!(await lstat(path)).isDirectory()) return settle(path, 0o600, owner);

	await settle(path, 0o700, owner);
	for (const name of await readdir(path)) await settleTree(join(path, name), owner);
}

/** Sets the mode, whatever the umask was, and syncs. It follows no link, which the folder's owner could have planted. */
async function settle(path: string, mode: number, owner: Owner | undefined): Promise<void> {
	await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW);
	if (owner !== undefined && owner.uid !== 0 && process.geteuid?.() === 0)
		await file.chown(owner.uid, owner.gid);
	await file.chmod(mode);
	await file.sync();
}
