/** Gives the readers, which need a path, an uploaded file for the length of one call. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createGunzip } from "node:zlib";
import { AlthingError } from "../../../crypto/error.ts";
import { describeLargeUpload, MAX_UPLOAD_BYTES } from "../../api/jobs/uploadLimits.ts";
import type { UploadedFile } from "../../api/jobs/uploads.ts";

/** Bounds the time and the disk space that a small gzip file can cost. */
const MAX_UNPACKED_MIB = 256;

export interface TemporaryFile {
	readonly path: string;
	/** A private directory that holds only the file, and is removed with it. */
	readonly folder: string;
	/** Replaces the file's path in a message by the caller's name for it. */
	rename(message: string): string;
}

/**
 * Removes the file however `use` ends. The caller's name for it is never part of a path.
 * @param parent the node's folder of copies, which is emptied at each start and left out of backups
 * @throws AlthingError `upload.too_large`, `rpc.invalid_params`, and the errors of `use`
 */
export async function withTemporaryFile<T>(
	file: UploadedFile,
	parent: string | undefined,
	use: (temporary: TemporaryFile) => Promise<T>,
): Promise<T> {
	const bytes = await decodeUpload(file);
	const folder = await mkdtemp(join(parent ?? tmpdir(), "upload-"));
	const path = join(folder, "file");
	const rename = (message: string) => message.replaceAll(path, () => file.name);
	try {
		await writeFile(path, bytes, { mode: 0o600 });
		return await use({ path, folder, rename });
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		const facts = { ...error.facts, ...("path" in error.facts && { path: file.name }) };
		throw new AlthingError(error.code, rename(error.message), facts, { cause: error });
	} finally {
		await rm(folder, { recursive: true, force: true });
	}
}

async function decodeUpload({ name, base64 }: UploadedFile): Promise<Buffer> {
	const sizeBytes = Buffer.byteLength(base64, "base64");
	if (sizeBytes > MAX_UPLOAD_BYTES)
		throw new AlthingError("upload.too_large", describeLargeUpload(name), { limitBytes: MAX_UPLOAD_BYTES });

	const bytes = Buffer.from(base64, "base64");
	// The decoder skips the characters that it does not know.
	if (bytes.length !== sizeBytes)
		throw new AlthingError("rpc.invalid_params", "`file.base64` must be Base64, without line breaks.");
	if (bytes[0] === 0x1f && bytes[1] === 0x8b && (await unpacksPastLimit(bytes)))
		throw new AlthingError(
			"upload.too_large",
			`${name} is larger than the limit of ${MAX_UNPACKED_MIB} MiB once it is decompressed. Remove the columns that the model does not need, or split the file.`,
			{ limitBytes: MAX_UNPACKED_MIB * 2 ** 20 },
		);
	return bytes;
}

async function unpacksPastLimit(gzip: Buffer): Promise<boolean> {
	let sizeBytes = 0;
	try {
		for await (const chunk of createGunzip({ chunkSize: 2 ** 20 }).end(gzip)) {
			sizeBytes += chunk.length;
			if (sizeBytes > MAX_UNPACKED_MIB * 2 ** 20) return true;
		}
	} catch {
		// The reader stops at the same byte, and explains the fault.
	}
	return false;
}
