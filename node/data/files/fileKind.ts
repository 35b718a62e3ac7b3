/** Detects the format of a data file from its first bytes. The file name is ignored. */
import { createReadStream } from "node:fs";
import { buffer } from "node:stream/consumers";
import { createGunzip } from "node:zlib";
import { AlthingError } from "#crypto/error.ts";
import { readByteOrderMark } from "#src/data/textEncoding.ts";
import { explainHiddenPath } from "../../lifecycle/hiddenPaths.ts";
import { bytesIfSmall } from "./fileCalls.ts";
import { MAX_LINE_BYTES } from "./limits.ts";
import { GZIPPED_BINARY, OPEN_DOCUMENT, otherFormatOf, UNKNOWN_BINARY, wrongFormat } from "./otherFormats.ts";

/** The formats of SPSS, Stata and SAS, by the names of ReadStat's parsers. */
export const STATISTICS_FORMATS = ["sav", "dta", "sas7bdat", "xport"] as const;
export type StatisticsFormat = (typeof STATISTICS_FORMATS)[number];

export interface FileKind {
	/** `zip` may be an Excel workbook. Only the directory at the end of the archive shows that. */
	readonly kind: "parquet" | "idx" | "json" | "text" | "zip" | "statistics";
	readonly gzip: boolean;
	/** Present for a file from SPSS, Stata or SAS. */
	readonly statistics?: { readonly format: StatisticsFormat; readonly namesEncoding: boolean };
}

/** Enough bytes to match every signature and to skip blank lines before a JSON record. */
const LOOKED_AT_BYTES = 4096;

/** IDX signatures of unsigned-byte labels and images. */
const IDX = ["\0\0\x08\x01", "\0\0\x08\x03"];

/** An object, or an array of objects or rows. A table may begin with a GUID in braces, or a name in brackets. */
const JSON_START =
	/^(?:\xef\xbb\xbf)?\s*(?:\{\s*(?:["'}]|\w+\s*:|$)|\[\s*(?:[{\]]|\[\s*(?:["\d[\]-]|null|true|false)))/;

/**
 * @param stated the encoding that the operator has declared
 * @throws AlthingError `data.unreadable`, `data.empty`, or `data.wrong_format` with the detected format
 */
export async function fileKind(path: string, stated?: string): Promise<FileKind> {
	const { first, gzip } = await startOf(path, LOOKED_AT_BYTES);
	if (first.length === 0) throw empty(path);
	const text = first.toString("latin1");
	const isZip = text.startsWith("PK\x03\x04");
	if (isZip && text.includes("vnd.oasis.opendocument")) throw wrongFormat(path, OPEN_DOCUMENT);
	// A header may begin with PAR1, as the name of a parameter. Parquet continues with a Thrift field.
	// If it is encrypted, it begins with PARE and a 32-bit length.
	if (isZip || /^(?:PAR1(?![\w,;\t|\r\n ]{2})|PARE..\0\0)/s.test(text)) {
		if (gzip) throw wrongFormat(path, GZIPPED_BINARY);
		return { kind: isZip ? "zip" : "parquet", gzip };
	}
	const statistics = statisticsFormatOf(text);
	if (statistics && gzip) throw wrongFormat(path, GZIPPED_BINARY);
	if (statistics) return { kind: "statistics", gzip, statistics };
	if (IDX.some((start) => text.startsWith(start))) return { kind: "idx", gzip };
	let other = otherFormatOf(text) ?? (isBinary(first, stated) ? UNKNOWN_BINARY : undefined);
	if (other?.needsWholeLine)
		other = otherFormatOf((await startOf(path, LOOKED_AT_BYTES + MAX_LINE_BYTES)).first.toString("latin1"));
	if (other !== undefined) throw wrongFormat(path, other);
	return { kind: JSON_START.test(text) ? "json" : "text", gzip };
}

/** @param start the first bytes of a file, as Latin-1 */
function statisticsFormatOf(start: string): FileKind["statistics"] {
	if (/^\$FL[23]/.test(start)) return { format: "sav", namesEncoding: true };
	// Format 117 is that of Stata 13.
	if (start.startsWith("<stata_dta>"))
		return { format: "dta", namesEncoding: !start.includes("<release>117<") };
	// Before Stata 13: format 102 to 115, byte order, file type.
	if (/^[f-s]/.test(start) && ["\x01\x01", "\x02\x01"].includes(start.slice(1, 3)))
		return { format: "dta", namesEncoding: false };
	if (start.startsWith(`${"\0".repeat(12)}\xc2\xea\x81\x60`))
		return { format: "sas7bdat", namesEncoding: true };
	return start.startsWith("HEADER RECORD*******LIB") ? { format: "xport", namesEncoding: false } : undefined;
}

/** Random bytes have 10 % control characters, and most binary formats more. */
function isBinary(start: Buffer, stated: string | undefined): boolean {
	if ((readByteOrderMark(start) ?? stated)?.startsWith("utf-16")) return false;
	const controls = start.filter((byte) => byte < 0x09 || (byte > 0x0d && byte < 0x1a));
	return controls.length > Math.max(4, start.length / 20);
}

/** Returns up to this many bytes from the start of a file, after any decompression. */
async function startOf(path: string, bytes: number): Promise<{ first: Buffer; gzip: boolean }> {
	const packed =
		bytesIfSmall(path)?.subarray(0, bytes) ??
		(await buffer(createReadStream(path, { start: 0, end: bytes - 1 })).catch(
			(cause: NodeJS.ErrnoException) => {
				throw unreadable(path, cause.code ?? "unknown reason", cause);
			},
		));
	if (packed[0] !== 0x1f || packed[1] !== 0x8b) return { first: packed, gzip: false };

	const gunzip = createGunzip({ chunkSize: bytes });
	const unpacked = Promise.withResolvers<Buffer>();
	gunzip.once("data", unpacked.resolve);
	// Truncated input yields its data first and then an error, which is ignored once resolved.
	gunzip.on("error", () => unpacked.reject(brokenGzip(path)));
	gunzip.once("end", () => unpacked.resolve(Buffer.alloc(0)));
	gunzip.end(packed);
	return { first: await unpacked.promise.finally(() => gunzip.destroy()), gzip: true };
}

export function unreadable(path: string, why: string, cause?: unknown): AlthingError {
	const advice =
		explainHiddenPath(path) ?? "Check that it exists, is complete, and is readable by the daemon's user.";
	return new AlthingError(
		"data.unreadable",
		`Cannot read data file ${path} (${why}). ${advice}`,
		{ path },
		cause === undefined ? {} : { cause },
	);
}

export function brokenGzip(path: string, cause?: unknown): AlthingError {
	return unreadable(path, "it starts like gzip but cannot be decompressed; it may be cut short", cause);
}

export function empty(path: string): AlthingError {
	return new AlthingError(
		"data.empty",
		`Data file ${path} has no records. Point the dataset at a file with records below a header.`,
		{ path },
	);
}
