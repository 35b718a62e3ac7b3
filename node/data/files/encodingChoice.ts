/** Chooses the encoding of a delimited text file: from its start, and again when all its bytes have been seen. */
import { AlthingError } from "#crypto/error.ts";
import { type Encoding, encodingTitle, hidesAscii, isCodePage } from "#src/data/encodingNames.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { type EncodingSigns, encodingOf } from "#src/data/textEncoding.ts";
import { guessCodePage, isLatinPage } from "./codePage.ts";
import { convertChunks, type PackedText, unpacked } from "./textBytes.ts";

export interface EncodingHints {
	/** What the operator has declared. */
	readonly stated?: Encoding | undefined;
	/** That of the dataset's earlier files. */
	readonly earlier?: Encoding | undefined;
	readonly description?: DatasetSchema | undefined;
}

export interface Choice {
	readonly encoding: Encoding;
	/** Whether it is a code page that nothing has confirmed. */
	readonly isAssumed: boolean;
	/** The start of the text, if that suggested a code page. */
	readonly start?: Buffer;
}

const UTF_8: Choice = { encoding: "utf-8", isAssumed: false };
const NAME_IT = "Name its encoding with --encoding, or save it in UTF-8";

/** @param start the first bytes, which may end within a character */
export async function encodingOfStart(start: Buffer, hints: EncodingHints): Promise<Choice> {
	const found = encodingOf(start);
	const { stated } = hints;
	// The bytes of these two can pass for UTF-8.
	if (!found.startsWith("utf-16") && (stated === "iso-2022-jp" || stated?.startsWith("utf-16")))
		return { encoding: stated, isAssumed: false };
	if (!isCodePage(found)) return { encoding: found, isAssumed: false };
	return { ...(await codePageOf(start, hints)), start };
}

async function codePageOf(bytes: Buffer, { stated, earlier, description }: EncodingHints): Promise<Choice> {
	if (isCodePage(stated)) return { encoding: stated, isAssumed: false };
	const { encoding, isConfirmed } = await guessCodePage(bytes, description);
	if (!isCodePage(earlier) || isConfirmed) return { encoding, isAssumed: !isConfirmed };
	return { encoding: earlier, isAssumed: earlier !== encoding };
}

/**
 * Yields a text with its separators, quotes and line ends in ASCII, and adds its own bytes to `signs`.
 * @throws AlthingError `data.unreadable`, and `data.malformed` for bytes that the encoding lacks
 */
export async function* scannedBytes(
	text: PackedText,
	encoding: Encoding,
	signs: EncodingSigns,
): AsyncGenerator<Buffer> {
	const isWide = encoding.startsWith("utf-16");
	const decoder = hidesAscii(encoding) ? new TextDecoder(encoding, { fatal: !isWide }) : undefined;
	async function* readChunks(): AsyncGenerator<Buffer> {
		for await (const chunk of unpacked(text, true)) {
			if (!isWide) signs.add(chunk);
			yield chunk;
		}
	}

	try {
		yield* convertChunks(text, readChunks(), decoder);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ERR_ENCODING_INVALID_ENCODED_DATA") throw error;
		throw refusal(text, `has bytes that are not ${encodingTitle(encoding)}. ${NAME_IT}`);
	}
}

/**
 * A text with letters in UTF-8 and in a code page is refused, because either one would garble some.
 * @param guessed the choice that its start suggested
 * @throws AlthingError `data.malformed`
 */
export async function encodingOfWhole(
	text: PackedText & EncodingHints,
	guessed: Choice,
	signs: EncodingSigns,
): Promise<Choice> {
	const { stated, earlier, sheet } = text;
	const isUtf8 = signs.end();
	if (guessed.encoding.startsWith("utf-16") || guessed.encoding === "iso-2022-jp") return guessed;
	if (sheet !== undefined) return isUtf8 ? UTF_8 : { encoding: "windows-1252", isAssumed: false };
	if (isUtf8) {
		if (signs.hasLetters && isCodePage(stated))
			throw refusal(
				text,
				`is in UTF-8, but is stated to be in ${encodingTitle(stated)}. Omit --encoding, or save it in the encoding of the dataset's other files`,
			);
		const known = stated ?? earlier;
		const isLookalike = !signs.hasLetters && signs.hasLookalikes && isCodePage(known);
		return isLookalike ? { encoding: known, isAssumed: false } : UTF_8;
	}

	if (stated === "utf-8") throw refusal(text, `has bytes that are not UTF-8. ${NAME_IT}`);
	// Pages that read the start alike can differ in a later letter.
	const isOpen = !isCodePage(guessed.encoding) || (!guessed.isAssumed && isLatinPage(guessed.encoding));
	const sample = Buffer.concat([...signs.firstUses, guessed.start ?? signs.others!]);
	const page = isOpen ? await codePageOf(sample, text) : guessed;
	const isByChance = !signs.hasWords && !isLatinPage(page.encoding);
	if (!signs.hasLetters || stated !== undefined || isByChance) return page;
	throw refusal(
		text,
		`is not entirely in UTF-8, although some of its characters appear to be. If two files were concatenated, save the whole file in UTF-8. If the whole file is in ${encodingTitle(page.encoding)}, pass --encoding ${page.encoding}`,
	);
}

function refusal({ path }: PackedText, problem: string): AlthingError {
	return new AlthingError("data.malformed", `Data file ${path} ${problem}.`, { path });
}
