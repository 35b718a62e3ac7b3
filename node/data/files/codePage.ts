/**
 * Guesses the code page of a text that is not in UTF-8. A table has few different words, on which chardet's statistics
 * often err. So the words of a schema come first, and chardet ranks only the pages that spell plausible words.
 */
import type { Encoding } from "#src/data/encodingNames.ts";
import { caseless } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";

export interface CodePageGuess {
	readonly encoding: Encoding;
	/** Whether the page spells words of the schema, and no page that spells as many reads the text otherwise. */
	readonly isConfirmed: boolean;
}

/** The pages that are tried, each with chardet's names for it. Excel writes those of Windows, so they come first. */
const PAGES: readonly (readonly [Encoding, ...string[]])[] = [
	["windows-1252", "ISO-8859-1"],
	["windows-1250", "ISO-8859-2"],
	["windows-1251"],
	["windows-1253", "ISO-8859-7"],
	["windows-1254", "ISO-8859-9"],
	["windows-1255", "ISO-8859-8"],
	["windows-1256"],
	["windows-1257"],
	["windows-874"],
	["shift_jis"],
	["gb18030"],
	["big5"],
	["euc-kr"],
	["euc-jp"],
	["iso-8859-2"],
	["koi8-r"],
];
const MAX_SAMPLE_BYTES = 2 ** 15;
/** A page is implausible if more of the different words are odd in it. */
const MAX_ODD_SHARE = 0.25;

/** Other scripts take more bytes outside ASCII: at least this share of their words, and more than one letter. */
const MIN_SCRIPT_SHARE = 0.5;
const MIN_SCRIPT_BYTES = 3;
const LATIN_PAGE = /^(?:windows-125[02478]|iso-8859-(?:[234]|1[03-6])|macintosh)$/;

/** Blanks, digits and punctuation that are no part of a letter in any page. */
const BETWEEN_WORDS = /[\0-/:-?]+/;
/** Signs that stand before or within words of any language. */
const SIGNS =
	/[\u00a0\u00ad‘’‚“”„«»‹›–—…•°ºªµ·´×±§€£¥®™、。・（）「」，：ー]|^[¿¡]|^[¼½¾](?=[a-z]{1,2}$)|[²³]\d*$/gu;
const ODD = [
	/[^\p{L}\p{M}\p{ASCII}]\p{L}|[\ufffd\p{Co}\p{Cc}]/u,
	/[^\P{Ll}a-z]\p{Lu}|\p{Ll}[^\P{Lu}A-Z]/u,
	/^[^\P{sc=Latin}A-Za-z]{2,}$/u,
	/\p{sc=Latin}[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Hebrew}\p{sc=Arabic}\p{sc=Thai}]/u,
	/[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Hebrew}\p{sc=Arabic}\p{sc=Thai}]\p{sc=Latin}/u,
];

export function isLatinPage(encoding: Encoding): boolean {
	return LATIN_PAGE.test(encoding);
}

/** @param bytes a part of the text, which may begin and end within a letter */
export async function guessCodePage(bytes: Buffer, description?: DatasetSchema): Promise<CodePageGuess> {
	const sample = foreignWordsIn(bytes);
	const listed = new Set(
		JSON.stringify(description ?? "")
			.split(BETWEEN_WORDS)
			.map(caseless),
	);
	const isLatin = !mayBeOtherScript(sample);
	const readings = PAGES.map(([encoding, ...names]) => {
		const text = new TextDecoder(encoding).decode(sample);
		const words = [...new Set(text.split(" "))];
		const known = words.filter((word) => listed.has(caseless(word)) && word !== "").length;
		const isPlausible =
			(isLatinPage(encoding) || !isLatin) && words.filter(isOdd).length <= MAX_ODD_SHARE * words.length;
		return {
			encoding,
			names: [encoding, ...names.map((name) => name.toLowerCase())],
			text,
			known,
			isPlausible,
		};
	});

	const mostKnown = Math.max(...readings.map(({ known }) => known));
	const fitting = readings.filter(({ known }) => known === mostKnown);
	const plausible = fitting.filter(({ isPlausible }) => isPlausible);
	const [first, ...others] = plausible.length > 0 ? plausible : fitting.slice(0, 1);
	const isConfirmed = mostKnown > 0 && new Set(fitting.map(({ text }) => text)).size === 1;
	// Earlier releases read every such file as Windows-1252, so it stays while it makes sense.
	if (first!.encoding === "windows-1252" || others.length === 0)
		return { encoding: first!.encoding, isConfirmed };

	const matches = (await import("chardet")).default.analyse(sample);
	const confidenceIn = ({ names }: (typeof readings)[number]) =>
		Math.max(
			0,
			...matches.flatMap(({ name, confidence }) => (names.includes(name.toLowerCase()) ? confidence : [])),
		);
	const { encoding } = plausible.reduce((best, one) => (confidenceIn(one) > confidenceIn(best) ? one : best));
	return { encoding, isConfirmed };
}

/** Returns the words that have bytes outside ASCII, separated by blanks. Repeats stay, because chardet counts them. */
function foreignWordsIn(bytes: Buffer): Buffer {
	const words = bytes.toString("latin1").split(BETWEEN_WORDS);
	const joined = words.filter((word) => /[\x80-\xff]/.test(word)).join(" ");
	const end = joined.length > MAX_SAMPLE_BYTES ? joined.lastIndexOf(" ", MAX_SAMPLE_BYTES) : joined.length;
	return Buffer.from(joined.slice(0, end < 0 ? MAX_SAMPLE_BYTES : end), "latin1");
}

/** An odd word such as `STRAßE` also is well-formed in the pages of East Asia. */
function mayBeOtherScript(sample: Buffer): boolean {
	const letters = [...new Set(sample.toString("latin1").split(" "))].join("");
	const foreign = letters.replace(/[^\x80-\xff]/g, "").length;
	return foreign >= Math.max(MIN_SCRIPT_BYTES, MIN_SCRIPT_SHARE * letters.length);
}

function isOdd(word: string): boolean {
	return word.split(SIGNS).some((part) => ODD.some((pattern) => pattern.test(part)));
}
