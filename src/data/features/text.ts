/** Unicode and case normalization of column names and category values. */
import { z } from "zod";

/** Normalizes text for comparison: NFC, without surrounding blanks. */
export function normalText(text: string): string {
	// Normalizing calls into ICU, which costs several times more than this test.
	return (NOT_ASCII.test(text) ? text.normalize("NFC") : text).trim();
}

const NOT_ASCII = /[\u0080-\uffff]/;

const FULL_WIDTH = /[\uff01-\uff5e\u3000]/;
const FULL_WIDTH_OFFSET = 0xfee0;

/** Writes the full-width digits, signs and letters of East Asian keyboards in ASCII. */
export function halfWidth(text: string): string {
	if (!FULL_WIDTH.test(text)) return text;
	return text.replace(new RegExp(FULL_WIDTH, "g"), (wide) =>
		wide === "\u3000" ? " " : String.fromCharCode(wide.charCodeAt(0) - FULL_WIDTH_OFFSET),
	);
}

/** Folds case. Uppercasing first merges letters that have two lowercase forms. */
export function caseless(name: string): string {
	return normalText(name).toUpperCase().toLowerCase();
}

/** A non-empty string. YAML parses 0 and true as a number and a Boolean, so these are converted back. */
export const publicText = z
	.union([z.string(), z.number(), z.boolean()])
	.transform(String)
	.pipe(z.string().min(1));

/** A column name or category, normalized for comparison. */
export const normalizedText = z
	.union([z.string(), z.number(), z.boolean()])
	.transform((text) => normalText(String(text)))
	.pipe(z.string().min(1));
