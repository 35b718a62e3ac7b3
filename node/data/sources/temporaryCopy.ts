/** The private file on disk that holds a remote file while it is read. */
import { randomUUID } from "node:crypto";
import { appendFileSync } from "node:fs";
import { constants, open, access as requireAccess, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { allowedRemote, type FileAccess } from "./remoteSettings.ts";

export interface TemporaryCopy {
	readonly path: string;
	release(): Promise<void>;
}

/** Both throw AlthingError `data.unreadable`. */
export interface CopyWriter {
	append(chunk: Buffer): void;
	clear(): Promise<void>;
}

/**
 * On Linux the file loses its name before its first byte is written, so the system frees it however the process ends.
 * @throws AlthingError `data.unreadable`, and the errors of `fill`
 */
export async function createCopy(
	access: FileAccess,
	fill: (copy: CopyWriter) => Promise<void>,
): Promise<TemporaryCopy> {
	const name = join(locateScratch(access), `althing-object-${randomUUID()}`);
	const fail = (error: unknown) => failToWrite(access, error);
	const file = await open(name, "ax", 0o600).catch(fail);
	const release = () => file.close().finally(() => rm(name, { force: true }));
	function append(chunk: Buffer): void {
		try {
			// Readers have threads of their own, and the thread pool would cost more than these small writes.
			appendFileSync(file.fd, chunk);
		} catch (error) {
			fail(error);
		}
	}
	try {
		const isNameless = process.platform === "linux";
		if (isNameless) await rm(name);
		await fill({ append, clear: () => file.truncate().catch(fail) });
		return { path: isNameless ? `/proc/self/fd/${file.fd}` : name, release };
	} catch (error) {
		await release();
		throw error;
	}
}

/** @throws AlthingError `data.remote_not_allowed`, `data.unreadable` */
export function requireAllowedSize(address: string, sizeBytes: number, { remote }: FileAccess): void {
	const { maximumObjectMiB } = allowedRemote(remote, address);
	if (sizeBytes > maximumObjectMiB * 2 ** 20)
		throw new AlthingError(
			"data.unreadable",
			`Data file ${address} is larger than data.streaming.remote.maximumObjectMiB (${maximumObjectMiB}). Export smaller files, or raise the limit.`,
		);
}

/** @throws AlthingError `data.unreadable` if no copy can be written */
export function requireWritableScratch(access: FileAccess): Promise<void> {
	return requireAccess(locateScratch(access), constants.W_OK).catch((error: unknown) =>
		failToWrite(access, error),
	);
}

function locateScratch({ copiesFolder }: FileAccess): string {
	return copiesFolder ?? tmpdir();
}

function failToWrite(access: FileAccess, error: unknown): never {
	const { code } = error as NodeJS.ErrnoException;
	throw new AlthingError(
		"data.unreadable",
		`Cannot write a temporary copy of a remote file to ${locateScratch(access)} (${code}). Free space there, or lower data.streaming.parallelFiles.`,
	);
}
