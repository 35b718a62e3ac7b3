/**
 * Chooses the encoding of a delimited text file, and checks its bytes against that choice. Other records can get a file
 * refused, but never change how a record is read: a private job's sensitivity relies on that.
 */
import { isAscii, isUtf8 } from "node:buffer";
import { AlthingError } from "#crypto/error.ts";
import { type Encoding, encodingTitle, hidesAscii, isCodePage } from "#src/data/encodingNames.ts";
import { caseless } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { detectEncoding, readByteOrderMark } from "#src/data/textEncoding.ts";
import { MAX_LINE_BYTES } from "./limits.ts";
import { convertChunks, type PackedText, startOf, unpacked } from "./textBytes.ts";

const MAX_SAMPLE_BYTES = 2 ** 15;
const DEFAULT_CODE_PAGE = "windows-1252";

export interface Choice {
	readonly encoding: Encoding;
	/** Whether it is a code page that the operator has not stated, and no earlier file confirms. */
	readonly isAssumed: boolean;
}

/**
 * @param stated what the operator has declared
 * @param earlier the encoding of the dataset's earlier files
 * @throws AlthingError `data.unreadable`, `data.malformed`
 */
export async function chooseEncoding(
	text: PackedText,
	stated?: Encoding,
	earlier?: Encoding,
): Promise<Choice> {
	if (text.sheet !== undefined) return { encoding: "utf-8", isAssumed: false };
	const declared = readByteOrderMark(await startOf(text, 3)) ?? stated;
	if (declared !== undefined) return { encoding: declared, isAssumed: false };

	const utf8 = { encoding: "utf-8", isAssumed: false } as const;
	let sample = "";
	for await (const lines of linesOutsideAscii(text)) {
		// The check of the bytes then refuses the file unless all of it is UTF-8.
		if (lines.some((line) => isUtf8(Buffer.from(line, "latin1")))) return utf8;
		if (sample.length < MAX_SAMPLE_BYTES) sample += lines.join("");
	}
	if (sample === "") return utf8;

	const guess = detectEncoding(Buffer.from(sample.slice(0, MAX_SAMPLE_BYTES), "latin1"));
	if (isCodePage(earlier)) return { encoding: earlier, isAssumed: guess !== earlier };
	if (guess === DEFAULT_CODE_PAGE) return { encoding: DEFAULT_CODE_PAGE, isAssumed: true };
	throw new AlthingError(
		"data.malformed",
		`Data file ${text.path} is not in UTF-8, and does not look like Western European text. If it is in ${encodingTitle(guess)}, pass --encoding ${guess}. Otherwise, pass its encoding, such as ${DEFAULT_CODE_PAGE}, or save it in UTF-8.`,
		{ path: text.path },
	);
}

/**
 * Refuses an assumed code page in which the schema's names and categories cannot be written, and so would never match.
 * @throws AlthingError `data.malformed`
 */
export function requireLetters(path: string, encoding: Encoding, schema: DatasetSchema): void {
	// These encodings have several bytes for a letter, so their letters cannot be listed this way.
	if (hidesAscii(encoding)) return;
	const known = new TextDecoder(encoding).decode(Uint8Array.from({ length: 256 }, (_, byte) => byte));
	const words = JSON.stringify({ ...schema, name: "" }, (key, value) => (key === "description" ? "" : value));
	// Names are matched without case, which also makes the micro sign a Greek mu.
	const folded = new Set([...known].map(caseless));
	const letter = words.match(/\p{L}/gu)?.find((one) => !folded.has(caseless(one)));
	if (letter === undefined) return;
	throw new AlthingError(
		"data.malformed",
		`Data file ${path} is not in UTF-8. It looks like ${encodingTitle(encoding)}, which lacks the letter "${letter}" of the schema's names or categories. If the file does not use that letter, pass --encoding ${encoding}. Otherwise, pass its encoding, such as windows-1250 (Central European), windows-1254 (Turkish) or windows-1257 (Baltic), or save it in UTF-8.`,
		{ path },
	);
}

/** Yields the lines that are not ASCII, chunk by chunk, with one character for each byte. */
async function* linesOutsideAscii(text: PackedText): AsyncGenerator<string[]> {
	const isOutsideAscii = (line: string) => /[\x80-\xff]/.test(line);
	let unfinished = "";
	for await (const chunk of unpacked(text, true)) {
		const hasBreak = chunk.includes("\n") || chunk.includes("\r");
		if (hasBreak && isAscii(chunk) && !isOutsideAscii(unfinished)) {
			unfinished = "";
			continue;
		}
		const lines = (unfinished + chunk.toString("latin1")).split(/[\r\n]/);
		unfinished = lines.pop()!;
		yield lines.filter(isOutsideAscii).map((line) => `${line}\n`);
		// The scan refuses a file with such a line.
		if (unfinished.length > 2 * MAX_LINE_BYTES) break;
	}
	// A line break shows the detector that the last letter is complete.
	if (isOutsideAscii(unfinished)) yield [`${unfinished}\n`];
}

/**
 * Yields a text with its separators, quotes and line ends in ASCII.
 * @throws AlthingError `data.unreadable`, and `data.malformed` for bytes that the encoding lacks
 */
export async function* scannedBytes(text: PackedText, encoding: Encoding): AsyncGenerator<Buffer> {
	const options = { fatal: !encoding.startsWith("utf-16"), ignoreBOM: encoding === "utf-8" };
	const decoder =
		encoding === "utf-8" || hidesAscii(encoding) ? new TextDecoder(encoding, options) : undefined;
	try {
		yield* convertChunks(text, unpacked(text, true), decoder);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ERR_ENCODING_INVALID_ENCODED_DATA") throw error;
		throw new AlthingError(
			"data.malformed",
			`Data file ${text.path} has bytes that are not ${encodingTitle(encoding)}. Specify its encoding with --encoding, or save the whole file in UTF-8.`,
			{ path: text.path },
		);
	}
}
