/**
 * Streams a delimited text file in the form that DuckDB reads: decompressed, in UTF-8, with one separator
 * between cells.
 */
import { createReadStream, rmSync } from "node:fs";
import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import type { Encoding } from "#src/data/encodingNames.ts";
import { BlanksToTabs } from "./blankSeparated.ts";
import { CHUNK_BYTES, chunksOf } from "./fileCalls.ts";
import { brokenGzip, unreadable } from "./fileKind.ts";
import type { Sheet } from "./workbook/sheet.ts";

export interface PackedText {
	readonly path: string;
	readonly gzip: boolean;
	/** The file is a workbook, and its text is this sheet as CSV. */
	readonly sheet?: Sheet | undefined;
	/** Set if runs of blanks separate the file's cells. The text has a tab in place of each run. */
	readonly blankSeparated?: true | undefined;
}

/**
 * Yields the file's decompressed bytes.
 * @param isTransient see {@link chunksOf}
 * @throws AlthingError `data.unreadable`
 */
export async function* unpacked(
	{ path, gzip, sheet }: PackedText,
	isTransient = false,
): AsyncGenerator<Buffer> {
	if (sheet !== undefined) {
		yield* (await import("./workbook/sheetText.ts")).sheetText(path, sheet);
		return;
	}
	try {
		// The pipeline's errors end the iteration.
		yield* gzip
			? pipeline(
					createReadStream(path, { highWaterMark: CHUNK_BYTES }),
					createGunzip({ chunkSize: CHUNK_BYTES }),
					() => {},
				)
			: chunksOf(path, isTransient);
	} catch (error) {
		const { code = "unknown reason" } = error as NodeJS.ErrnoException;
		throw code.startsWith("Z_") ? brokenGzip(path, error) : unreadable(path, code, error);
	}
}

/** Returns up to this many of the first decompressed bytes. */
export async function startOf(text: PackedText, bytes: number): Promise<Buffer> {
	const chunks: Buffer[] = [];
	let length = 0;
	for await (const chunk of unpacked(text)) {
		chunks.push(chunk);
		length += chunk.length;
		if (length >= bytes) break;
	}
	return Buffer.concat(chunks).subarray(0, bytes);
}

/** The text for the engine. With `utf-8` nothing is decoded, so the bytes of a code page pass unchanged. */
export function inUtf8(text: PackedText, encoding: Encoding): AsyncGenerator<Buffer> {
	const decoder = encoding === "utf-8" ? undefined : new TextDecoder(encoding);
	return convertChunks(text, unpacked(text), decoder);
}

/**
 * Converts a text's chunks to UTF-8, and the blanks between its cells to tabs if it is separated by blanks.
 * @param decoder undefined to leave the encoding as it is
 */
export async function* convertChunks(
	{ blankSeparated }: PackedText,
	chunks: AsyncIterable<Buffer>,
	decoder: Pick<InstanceType<typeof TextDecoder>, "decode"> | undefined,
): AsyncGenerator<Buffer> {
	const blanks = blankSeparated && new BlanksToTabs();
	for await (const chunk of chunks) {
		const bytes = decoder === undefined ? chunk : Buffer.from(decoder.decode(chunk, { stream: true }));
		yield blanks?.convert(bytes) ?? bytes;
	}
	if (decoder !== undefined) yield Buffer.from(decoder.decode());
}

/** Whether the engine needs a {@link writeUtf8Copy} of the file. */
export function needsCopy({
	sheet,
	blankSeparated,
	encoding,
}: Omit<PackedText, "path"> & { encoding: Encoding }): boolean {
	return encoding !== "utf-8" || sheet !== undefined || blankSeparated === true;
}

/**
 * Writes a UTF-8 copy to a private directory, because DuckDB reads only files in that encoding.
 * @param folder the parent of that directory
 */
export async function writeUtf8Copy(
	text: PackedText,
	encoding: Encoding,
	folder = tmpdir(),
): Promise<{ readonly path: string; remove(): void }> {
	const own = await mkdtemp(join(folder, "althing-text-"));
	// Synchronous, because the thread may exit right afterward.
	const remove = () => rmSync(own, { recursive: true, force: true });
	const path = join(own, "records.csv");
	try {
		await writeFile(path, inUtf8(text, encoding), { mode: 0o600 });
		return { path, remove };
	} catch (error) {
		remove();
		throw error;
	}
}
