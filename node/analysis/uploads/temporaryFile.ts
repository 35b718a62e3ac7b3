/** Gives the readers, which need a path, an uploaded file for the length of one call. */
import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { describeLargeUpload, MAX_UPLOAD_BYTES } from "../../api/jobs/uploadLimits.ts";
import type { UploadedFile } from "../../api/jobs/uploads.ts";
import { type FileKind, fileKind } from "../../data/files/fileKind.ts";
import type { StreamSettings } from "../../data/sources/location.ts";
import { removing } from "../../files.ts";
import { runInThread } from "../../workers/runInThread.ts";
import { gzipExceeds, type PackedTable } from "./unpackedSize.ts";

/** Bounds the time, the memory and the disk space that a small compressed file can cost. */
const MAX_UNPACKED_MIB = 256;

/** The folder of copies is emptied at each start, and left out of backups. */
type Settings = Pick<StreamSettings, "copiesFolder" | "engineMemoryMiB">;

export interface TemporaryFile {
	readonly path: string;
	/** A private directory that holds only the file, and is removed with it. */
	readonly folder: string;
	/** Replaces the file's path in a message by the caller's name for it. */
	rename(message: string): string;
}

/**
 * Removes the file however `use` ends. The caller's name for it is never part of a path.
 * @throws AlthingError `upload.too_large`, `rpc.invalid_params`, `data.*`, and the errors of `use`
 */
export async function withTemporaryFile<T>(
	file: UploadedFile,
	settings: Settings,
	signal: AbortSignal,
	use: (temporary: TemporaryFile) => Promise<T>,
): Promise<T> {
	const bytes = decodeUpload(file);
	const folder = await mkdtemp(join(settings.copiesFolder ?? tmpdir(), "upload-"));
	const path = join(folder, "file");
	const rename = (message: string) => message.replaceAll(path, () => file.name);
	await using _removal = removing(folder);
	try {
		await writeFile(path, bytes, { mode: 0o600 });
		if (await unpacksPastLimit(path, bytes, settings, signal)) throw refuseUnpackedSize(file.name);
		return await use({ path, folder, rename });
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		const renameFact = (fact: unknown) => (typeof fact === "string" ? rename(fact) : fact);
		const facts = Object.fromEntries(
			Object.entries(error.facts).map(([key, fact]) => [key, renameFact(fact)]),
		);
		throw new AlthingError(error.code, rename(error.message), facts, { cause: error });
	}
}

function decodeUpload({ name, base64 }: UploadedFile): Buffer {
	const sizeBytes = Buffer.byteLength(base64, "base64");
	if (sizeBytes > MAX_UPLOAD_BYTES)
		throw new AlthingError("upload.too_large", describeLargeUpload(name), { limitBytes: MAX_UPLOAD_BYTES });

	const bytes = Buffer.from(base64, "base64");
	// The decoder skips the characters that it does not know.
	if (bytes.length !== sizeBytes)
		throw new AlthingError("rpc.invalid_params", "`file.base64` must be Base64, without line breaks.");
	return bytes;
}

/** @throws AlthingError `data.*` */
async function unpacksPastLimit(
	path: string,
	bytes: Buffer,
	settings: Settings,
	signal: AbortSignal,
): Promise<boolean> {
	const limitBytes = MAX_UNPACKED_MIB * 2 ** 20;
	if (bytes[0] === 0x1f && bytes[1] === 0x8b) return await gzipExceeds(bytes, limitBytes);

	// The reader explains a file of no known kind.
	const { kind, statistics } = await fileKind(path).catch((): Partial<FileKind> => ({}));
	if (statistics !== undefined) {
		const { statisticsExceed } = await import("../../data/files/statistics/statisticsText.ts");
		return await statisticsExceed(path, statistics, limitBytes, signal);
	}
	if (kind !== "parquet" && kind !== "zip") return false;
	const table: PackedTable = {
		path,
		kind,
		limitBytes,
		engine: { threads: 1, memoryMiB: settings.engineMemoryMiB },
	};
	return await runInThread({ script: new URL("./sizeWorker.ts", import.meta.url) }, table, signal);
}

function refuseUnpackedSize(name: string): AlthingError {
	return new AlthingError(
		"upload.too_large",
		`${name} is larger than the limit of ${MAX_UNPACKED_MIB} MiB once it is decompressed. Remove the columns that the model does not need, or split the file.`,
		{ limitBytes: MAX_UNPACKED_MIB * 2 ** 20 },
	);
}
