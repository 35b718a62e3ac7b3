/** Helpers for hashing files, for temporary folders, and for files that may not exist. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { readFile, rm, stat } from "node:fs/promises";

export function isAbsent(error: unknown): boolean {
	return (error as NodeJS.ErrnoException | undefined)?.code === "ENOENT";
}

/** Returns a handler for `catch` that gives the fallback for a missing file, and throws any other error again. */
export function orIfAbsent<T>(fallback: T): (error: unknown) => T {
	return (error) => {
		if (isAbsent(error)) return fallback;
		throw error;
	};
}

export function exists(path: string): Promise<boolean> {
	return stat(path).then(() => true, orIfAbsent(false));
}

export function readIfPresent(path: string): Promise<string | undefined> {
	return readFile(path, "utf8").catch(orIfAbsent(undefined));
}

/** Returns the hex SHA-256 of a file, or of its first `sizeBytes`. */
export async function hashFile(path: string, sizeBytes = Infinity): Promise<string> {
	const hash = createHash("sha256");
	for await (const bytes of createReadStream(path, { end: sizeBytes - 1 })) hash.update(bytes);
	return hash.digest("hex");
}

/** For `await using`: removes a temporary folder with its contents when the block ends. */
export function removing(folder: string): AsyncDisposable {
	return { [Symbol.asyncDispose]: () => rm(folder, { recursive: true, force: true }) };
}
