/** Unicode and case normalization of column names and category values. */
import { z } from "zod";

/** The form in which texts are compared: Unicode has two ways to store the same letters (NFC, NFD). */
export function normalText(text: string): string {
	return text.normalize("NFC").trim();
}

/** The same for a name in capitals and in small letters; capitals first, for some letters have one of two. */
export function caseless(name: string): string {
	return normalText(name).toUpperCase().toLowerCase();
}

/** YAML reads 0 and true as a number and a truth value; in a list of texts they mean the texts. */
export const publicText = z
	.union([z.string(), z.number(), z.boolean()])
	.transform(String)
	.pipe(z.string().min(1));

/** Of a column or a category, in the form that is compared. */
export const normalizedText = z
	.union([z.string(), z.number(), z.boolean()])
	.transform((text) => normalText(String(text)))
	.pipe(z.string().min(1));
