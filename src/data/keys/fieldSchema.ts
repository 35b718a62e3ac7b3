/** The kinds of field that a key can have, as a job file lists them under `keys.fields`. */
import { z } from "zod";
import { publicText } from "../features/text.ts";
import { SAMPLES } from "./similarNames.ts";
import { DIFFERENCES } from "./text.ts";

const everyField = {
	name: z
		.string()
		.regex(/^[\w-]{1,64}$/, "must be 1 to 64 letters, digits, underscores or hyphens")
		.optional()
		.describe(
			"The field's name in passes and reports. Defaults to its kind, numbered if the kind repeats (`street`, `street_2`).",
		),
	missing: z
		.array(publicText.pipe(z.string().max(64)))
		.max(16)
		.optional()
		.describe("Placeholder values that never match, such as `[0, 1900-01-01]`."),
};
const ignoreLeadingZeros = z.boolean().optional().describe("Reads 00123 as 123.");

const singleFields = [
	z.strictObject({
		kind: z.literal("text").describe("Any text or number, with the default normalization."),
		ignore: z
			.array(z.enum(DIFFERENCES))
			.optional()
			.describe(
				"The differences to ignore when values are compared, even between digits. The list replaces the default normalization. Use `[]` if case or accents distinguish your identifiers.",
			),
		ignoreLeadingZeros,
		...everyField,
	}),
	z.strictObject({
		kind: z
			.literal("name")
			.describe("A name, matched by its sound. Many names sound alike, so the key needs another field."),
		sound: z
			.enum(["double_metaphone", "cologne"])
			.default("double_metaphone")
			.describe(
				"The phonetic algorithm: Double Metaphone (Philips 2000) for names in many languages, or Cologne phonetics (Postel 1969) for German names.",
			),
		...everyField,
	}),
	z.strictObject({
		kind: z
			.literal("digits")
			.describe("Only the digits are compared, as in telephone and insurance numbers."),
		ignoreLeadingZeros,
		...everyField,
	}),
	z.strictObject({
		kind: z
			.literal("date")
			.describe("A date with a four-digit year. 3.4.1980, 1980-04-03 and 19800403 are equal."),
		order: z
			.enum(["day_first", "month_first"])
			.default("day_first")
			.describe(
				"How to read a date such as 03.04.1980. Dates that start with the year, such as 1980-04-03 and 19800403, are always accepted.",
			),
		...everyField,
	}),
	z.strictObject({
		kind: z
			.enum(["id", "given_name", "family_name", "street", "house_number", "postcode", "city", "category"])
			.describe(
				"The personal attribute in the field, which determines its weight in `passes: auto`. `id`, `house_number` and `category` use the default normalization. The others ignore case, accents, spaces and punctuation.",
			),
		ignoreLeadingZeros,
		...everyField,
	}),
] as const;
const similarField = z.strictObject({
	kind: z
		.literal("similar")
		.describe(
			`A name that may contain a typo, matched with Bloom filters (Schnell et al. 2009). It needs another field, costs ${SAMPLES} keys per record and supports 500,000 records. The same pair of records can appear in the result under several match numbers, and about 7% of full names that share a family name match falsely.`,
		),
	...everyField,
});

export const singleField = z.discriminatedUnion("kind", singleFields);
export const anyField = z.discriminatedUnion("kind", [...singleFields, similarField]);
export type KeyField = z.infer<typeof anyField>;
