/** Atomic file creation, durable writes, and reads and writes that handle short counts. */
import { constants } from "node:fs";
import { type FileHandle, open, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { syncDirectory } from "./directorySync.ts";

/**
 * On Linux, a write with O_DSYNC combines a write and an fdatasync (open(2)) in one thread handoff. On other
 * systems the flag is missing or does not flush the drive's cache.
 */
const SYNCED_WRITES = process.platform === "linux" ? constants.O_DSYNC : 0;

/**
 * Opens a file for reading, and for writing with {@link writeDurably}.
 * @param flags additional flags from `fs.constants`
 */
export function openDurable(path: string, flags = 0): Promise<FileHandle> {
	return open(path, constants.O_RDWR | SYNCED_WRITES | flags, 0o600);
}

/** Resolves when the bytes are on the disk. @param file from {@link openDurable} or {@link createFile} */
export async function writeDurably(file: FileHandle, bytes: Uint8Array, offset: number): Promise<void> {
	await writeFully(file, bytes, offset);
	if (SYNCED_WRITES === 0) await file.datasync();
}

/** Atomically and durably replaces `path` with these bytes, and returns the open file. */
export async function createFile(path: string, bytes: Uint8Array): Promise<FileHandle> {
	const unfinished = `${path}.next`;
	const file = await openDurable(unfinished, constants.O_CREAT | constants.O_TRUNC);
	try {
		await writeFully(file, bytes, 0);
		await file.sync();
		await rename(unfinished, path);
		await syncDirectory(dirname(path));
		return file;
	} catch (error) {
		await file.close();
		throw error;
	}
}

/** Reads `length` bytes from `offset`, or fewer if the file ends first. */
export async function readExactly(file: FileHandle, offset: number, length: number): Promise<Uint8Array> {
	const bytes = new Uint8Array(length);
	let filled = 0;
	while (filled < length) {
		const { bytesRead } = await file.read(bytes, filled, length - filled, offset + filled);
		if (bytesRead === 0) break;
		filled += bytesRead;
	}
	return bytes.subarray(0, filled);
}

/** Writes all the bytes at `offset`, continuing after short writes. */
export async function writeFully(file: FileHandle, bytes: Uint8Array, offset: number): Promise<void> {
	for (let written = 0; written < bytes.length;) {
		const { bytesWritten } = await file.write(bytes, written, bytes.length - written, offset + written);
		written += bytesWritten;
	}
}
