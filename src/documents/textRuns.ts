/** Divides text into the pieces that one font draws in one direction, and finds what no font can draw. */
import { create, type Font } from "fontkit";
import { AlthingError } from "../../crypto/error.ts";

/** TrueType or OpenType files. */
export interface Fonts {
	readonly regular: Uint8Array;
	readonly bold: Uint8Array;
	/** For the characters that those lack, in this order. Of a collection, the first font is used. */
	readonly fallbacks?: readonly Uint8Array[];
}

export interface Run {
	readonly text: string;
	/** An index into {@link Fonts.fallbacks}. */
	readonly fallback: number | undefined;
	readonly isRightToLeft: boolean;
}

const LETTER = String.raw`[\p{sc=Hebrew}\p{sc=Arabic}]`;
/** Numbers after a Hebrew or Arabic word belong to its phrase (Unicode Standard Annex 9, rule W7). */
const RIGHT_TO_LEFT = new RegExp(String.raw`(${LETTER}(?:[ .,/-]*(?:${LETTER}|[\p{M}\p{Nd}]))*)`, "u");
const NUMBER = /(\p{Nd}+(?:[.,/]\p{Nd}+)*)/u;
const MAX_EXAMPLES = 5;

export class Glyphs {
	readonly #own: readonly Font[];
	readonly fallbacks: readonly Font[];

	/** @throws AlthingError `usage.bad_font` */
	constructor({ regular, bold, fallbacks = [] }: Fonts) {
		this.#own = [regular, bold].map(fontOf);
		this.fallbacks = fallbacks.map(fontOf);
	}

	has(letter: string): boolean {
		return this.#isOwn(letter) || this.#fallbackOf(letter) !== undefined;
	}

	/** Returns a line's runs from left to right. */
	runsOf(line: string): Run[] {
		if (/^[ -~]+$/.test(line)) return [{ text: line, fallback: undefined, isRightToLeft: false }];
		return line.split(RIGHT_TO_LEFT).flatMap((part, index) => {
			if (index % 2 === 0) return this.#byFont(part, false);
			const pieces = part.split(NUMBER).flatMap((piece, at) => this.#byFont(piece, at % 2 === 0));
			// Shaping reverses a run of Arabic script, even if it is a number.
			return pieces.toReversed().map((run) => (/^[٠-٩۰-۹]/.test(run.text) ? reversed(run) : run));
		});
	}

	fontFor({ fallback }: Run, isBold: boolean): Font {
		return fallback === undefined ? this.#own[isBold ? 1 : 0]! : this.fallbacks[fallback]!;
	}

	/** Returns the distinct characters of the text that cannot be drawn. */
	lackedIn(text: string): string[] {
		return [...new Set(text.match(/[^\p{ASCII}\p{C}]/gu))].filter((letter) => !this.has(letter));
	}

	/** Returns a warning if some character of the text cannot be drawn. */
	warningAbout(text: string): string | undefined {
		const lacked = this.lackedIn(text);
		if (lacked.length === 0) return undefined;
		const examples = lacked.slice(0, MAX_EXAMPLES).map(codePointText).join("");
		return `The PDF's fonts lack ${lacked.length} of its characters. Its text shows their code points, as in ${examples}, and its figures show \uFFFD. Write the report as HTML, or give \`althing job report\` a font that has them with --font.`;
	}

	#byFont(text: string, isRightToLeft: boolean): Run[] {
		const runs: { text: string; fallback: number | undefined; isRightToLeft: boolean }[] = [];
		for (const letter of text) {
			const last = runs.at(-1);
			// A joiner shapes the letters around it.
			const isJoiner = last !== undefined && /[\u200C\u200D]/.test(letter);
			const fallback = isJoiner ? last.fallback : this.#isOwn(letter) ? undefined : this.#fallbackOf(letter);
			if (last !== undefined && last.fallback === fallback) last.text += letter;
			else runs.push({ text: letter, fallback, isRightToLeft });
		}
		return runs;
	}

	#isOwn(letter: string): boolean {
		return (
			(letter >= " " && letter <= "~") ||
			this.#own.every((font) => font.hasGlyphForCodePoint(letter.codePointAt(0)!))
		);
	}

	#fallbackOf(letter: string): number | undefined {
		const index = this.fallbacks.findIndex((font) => font.hasGlyphForCodePoint(letter.codePointAt(0)!));
		return index < 0 ? undefined : index;
	}
}

/** With empty boxes, different names could look the same. */
export function codePointText(letter: string): string {
	return `[U+${letter.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}]`;
}

function reversed(run: Run): Run {
	return { ...run, text: [...run.text].reverse().join("") };
}

function fontOf(bytes: Uint8Array): Font {
	try {
		const file = create(Buffer.from(bytes));
		const font = "fonts" in file ? file.fonts[0]! : file;
		font.hasGlyphForCodePoint(0);
		return font;
	} catch (cause) {
		throw new AlthingError(
			"usage.bad_font",
			"A font cannot be read. Give a TrueType or OpenType file (.ttf, .otf or .ttc).",
			{},
			{ cause },
		);
	}
}
