/** Chooses the encoding of a delimited text file, and checks its bytes against that choice. */
import { isAscii, isUtf8 } from "node:buffer";
import { AlthingError } from "#crypto/error.ts";
import { type Encoding, encodingTitle, hidesAscii, isCodePage } from "#src/data/encodingNames.ts";
import { caseless } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { detectEncoding, readByteOrderMark } from "#src/data/textEncoding.ts";
import { CHUNK_BYTES } from "./fileCalls.ts";
import { convertChunks, type PackedText, startOf, unpacked } from "./textBytes.ts";

const MAX_SAMPLE_BYTES = 2 ** 15;

export interface Choice {
	readonly encoding: Encoding;
	/** Whether it is a code page that the operator has not stated, and no earlier file confirms. */
	readonly isAssumed: boolean;
}

/**
 * @param stated what the operator has declared
 * @param earlier the encoding of the dataset's earlier files
 * @throws AlthingError `data.unreadable`
 */
export async function chooseEncoding(
	text: PackedText,
	stated?: Encoding,
	earlier?: Encoding,
): Promise<Choice> {
	if (text.sheet !== undefined) return { encoding: "utf-8", isAssumed: false };
	const declared = readByteOrderMark(await startOf(text, 3)) ?? stated;
	if (declared !== undefined) return { encoding: declared, isAssumed: false };

	const lines = await sampleLetters(text);
	// One record with a stray byte must not change how the others are read. The check of the bytes refuses such a file.
	if (2 * lines.filter((line) => isUtf8(line)).length >= lines.length)
		return { encoding: "utf-8", isAssumed: false };

	const detected = detectEncoding(Buffer.concat(lines).subarray(0, MAX_SAMPLE_BYTES));
	if (!isCodePage(detected)) return { encoding: detected, isAssumed: false };
	return { encoding: isCodePage(earlier) ? earlier : detected, isAssumed: detected !== earlier };
}

/**
 * Refuses a guessed code page in which the schema's names and categories cannot be written, and so would never match.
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

/** Returns the first lines that are not ASCII. They may come late in the file, and the others tell nothing. */
async function sampleLetters(text: PackedText): Promise<Buffer[]> {
	let window = "";
	for await (const chunk of unpacked(text, true)) {
		if (window !== "" || !isAscii(chunk)) window += chunk.toString("latin1");
		if (window.length > CHUNK_BYTES) break;
	}

	// A line break shows that the last letter is complete. A window that was cut may end within one.
	if (window.length <= CHUNK_BYTES) window += "\n";
	const lines = window.split(/(?<=[\r\n])/).filter((line) => /[\x80-\xff]/.test(line));
	return lines.map((line) => Buffer.from(line, "latin1"));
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
