/**
 * Reads secrets and certificates. Files are read on each use, so they can be rotated without
 * a restart.
 */
import { readFile, stat } from "node:fs/promises";
import { resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";

const MAX_BYTES = 2 ** 20;
/** Group read access is allowed, because Kubernetes uses it to give a secret to a non-root user. */
const FORBIDDEN_SECRET_MODE = 0o027;

/**
 * Reads a secret and strips its final line ending.
 * @throws AlthingError `egress.bad_file`, which never quotes the file
 */
export function readSecret(directory: string, file: string): Promise<string> {
	return read(resolve(directory, file), FORBIDDEN_SECRET_MODE);
}

/** @throws AlthingError `egress.bad_file` */
export function readCertificates(directory: string, file: string): Promise<string> {
	return read(resolve(directory, file), 0);
}

export function badFile(path: string, why: string): AlthingError {
	return new AlthingError("egress.bad_file", `The file ${path} ${why}.`, { path });
}

async function read(path: string, forbiddenMode: number): Promise<string> {
	const unreadable = ({ code }: NodeJS.ErrnoException): never => {
		throw badFile(path, `cannot be read (${code})`);
	};
	const found = await stat(path).catch(unreadable);
	if (!found.isFile() || found.size > MAX_BYTES)
		throw badFile(path, "is not a regular file of at most 1 MiB");
	if ((found.mode & forbiddenMode) !== 0)
		throw badFile(path, "is accessible to other users. Run chmod 600 on it");
	const text = (await readFile(path, "utf8").catch(unreadable)).replace(/\r?\n$/, "");
	if (text === "") throw badFile(path, "is empty");
	return text;
}
