/** Unicode and case normalization of column names and category values. */
import { z } from "zod";

/** Normalizes text for comparison: NFC, without surrounding blanks. */
export function normalText(text: string): string {
	return text.normalize("NFC").trim();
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
