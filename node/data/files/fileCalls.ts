/**
 * File calls that are made for each file of a folder. They block a reader thread, because a trip through libuv's pool
 * costs ten times as much as the call. They never block the main thread.
 */
import { accessSync, constants, readFileSync, type Stats, statSync } from "node:fs";
import * as files from "node:fs/promises";
import { isMainThread } from "node:worker_threads";

const MAX_WHOLE_BYTES = 2 ** 18;
export const CHUNK_BYTES = 2 ** 20;

export async function stat(path: string): Promise<Stats> {
	return isMainThread ? files.stat(path) : statSync(path);
}

export async function requireReadable(path: string): Promise<void> {
	return isMainThread ? files.access(path, constants.R_OK) : accessSync(path, constants.R_OK);
}

/** Returns a small file's bytes on a reader thread. Otherwise, and after any failure, the caller must read the file. */
export function bytesIfSmall(path: string): Buffer | undefined {
	try {
		const size = isMainThread ? 0 : statSync(path).size;
		return size > 0 && size <= MAX_WHOLE_BYTES ? readFileSync(path) : undefined;
	} catch {
		return undefined;
	}
}

/**
 * Yields a file's bytes.
 * @param isTransient whether a chunk may overwrite the last, which spares full garbage collections
 */
export async function* chunksOf(path: string, isTransient: boolean): AsyncGenerator<Buffer> {
	const whole = bytesIfSmall(path);
	if (whole !== undefined) return yield whole;
	const reused = isTransient ? Buffer.allocUnsafe(CHUNK_BYTES) : undefined;
	await using file = await files.open(path);
	for (;;) {
		const { buffer, bytesRead } = await file.read(reused ?? Buffer.allocUnsafe(CHUNK_BYTES));
		if (bytesRead === 0) return;
		yield buffer.subarray(0, bytesRead);
	}
}
