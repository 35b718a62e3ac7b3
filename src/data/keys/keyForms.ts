/**
 * The `keys` section of a job, and the normalization of whole keys. The rules are public and the same at
 * every organization.
 */
import { z } from "zod";
import { BETWEEN_KEY_COLUMNS } from "../features/keyColumns.ts";
import { publicText } from "../features/text.ts";
import { AS_WRITTEN, type Reading, readField, UNREADABLE } from "./fields.ts";
import { MAX_PASSES, matchKeysOf, passProblems } from "./passes.ts";
import { SAMPLES, sampledKeys } from "./similarNames.ts";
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
const ignoreLeadingZeros = z.boolean().optional().describe("read 00123 as 123");

const singleFields = [
	z.strictObject({
		kind: z.literal("text").describe("Any text or number, with the default normalization."),
		ignore: z
			.array(z.enum(DIFFERENCES))
			.optional()
			.describe(
				"Ignores exactly these differences, even between digits, instead of applying the default normalization. Use `[]` if case or accents distinguish your identifiers.",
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
		kind: z.literal("date"),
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
			`A name that may contain a typo, matched with Bloom filters (Schnell et al. 2009). It needs another field, costs ${SAMPLES} keys per record and supports 500,000 records. A pair can be listed under several match numbers, and about 7% of full names that share a family name match falsely.`,
		),
	...everyField,
});

const singleField = z.discriminatedUnion("kind", singleFields);
const anyField = z.discriminatedUnion("kind", [...singleFields, similarField]);
export type KeyField = z.infer<typeof anyField>;

function keysOf<Field extends typeof singleField | typeof anyField>(field: Field) {
	return {
		fields: z
			.array(field)
			.min(1)
			.max(16)
			.default([{ kind: "text" }] as never)
			.refine(
				(fields) => (fields as KeyField[]).some(({ kind }) => kind !== "name" && kind !== "similar"),
				"many people have similar names, so add a field of another kind, such as a date of birth",
			)
			.describe("The fields of a key, in order."),
		separator: z
			.string()
			.min(1)
			.max(8)
			.optional()
			.describe("The separator between the fields, if one key column holds all of them."),
	};
}

/** For jobs in which a record has one key. */
export const keysSchema = z.strictObject(keysOf(singleField));
/** For jobs in which a record may have several keys. */
export const comparedKeysSchema = z
	.strictObject({
		...keysOf(anyField),
		passes: z
			.union(
				[
					z.literal("auto"),
					z
						.array(z.array(z.string().max(80)).min(1).max(16))
						.min(1)
						.max(MAX_PASSES),
				],
				{
					error: `must be auto, or 1 to ${MAX_PASSES} lists of 1 to 16 field names`,
				},
			)
			.optional()
			.describe(
				"Multi-pass matching: lists of fields, strongest first. Two records match if all fields of one list agree. Names and texts have the parts `.sound` and `.initial`, and dates have `.year` and `.month_day`. `auto` derives up to 64 passes from at most 12 fields, and assumes that `date` is the birth date. A record whose match keys are all shared with other local records counts as `ambiguous`. If only one party receives the result, two of its records may have the same partner.",
			),
	})
	.refine(({ fields }) => fields.filter(({ kind }) => kind === "similar").length <= 1, {
		path: ["fields"],
		message: "at most one field may have kind similar",
	})
	.superRefine((forms, { addIssue }) => {
		for (const problem of passProblems(forms)) addIssue({ code: "custom", ...problem });
	});
export type KeyForms = z.infer<typeof comparedKeysSchema>;
export type SingleKeyForms = z.infer<typeof keysSchema>;

/** The fields of a key as they are written; undefined if the key has another number of fields. */
export function splitKey(key: string, { fields, separator }: KeyForms): readonly string[] | undefined {
	if (fields.length === 1 && separator === undefined) return [key];
	const parts = key.split(
		separator === undefined || key.includes(BETWEEN_KEY_COLUMNS) ? BETWEEN_KEY_COLUMNS : separator,
	);
	return parts.length === fields.length ? parts : undefined;
}

/** A key as people read it, with a visible separator between the cells of several key columns. */
export function shownKey(key: string, { separator = ";" }: KeyForms): string {
	return key.replaceAll(BETWEEN_KEY_COLUMNS, () => separator);
}

/** One reading for each field of a key. */
export function readKey(key: string, forms: KeyForms): readonly Reading[] {
	const { fields } = forms;
	const parts = splitKey(key, forms);
	if (parts !== undefined) return fields.map((field, i) => readField(parts[i]!, field, fields.length === 1));
	const whole = readField(key, AS_WRITTEN, true);
	return fields.map(() => (typeof whole === "string" ? UNREADABLE : whole));
}

/**
 * @param key as the file has it
 * @returns the form that is compared; undefined if a field is missing, shortened or unreadable
 */
export function normalizedKey(key: string, forms: KeyForms): string | undefined {
	return joined(readKey(key, forms));
}

/** No normalized field contains a control character, so different fields give different keys. */
function joined(readings: readonly Reading[]): string | undefined {
	return readings.every((reading) => typeof reading === "string")
		? readings.join(BETWEEN_KEY_COLUMNS)
		: undefined;
}

/** The most keys that one record is compared by. Passes that are yet to be derived count as one. */
export function keysARecord({ fields, passes }: KeyForms): number {
	if (Array.isArray(passes)) return passes.length;
	return fields.some(({ kind }) => kind === "similar") ? SAMPLES : 1;
}

/** All keys that a record is compared by, best first. @returns undefined for a record that has none */
export function comparedKeys(key: string, forms: KeyForms): readonly string[] | undefined {
	return keysOfReadings(readKey(key, forms), forms);
}

/** As {@link comparedKeys}, for a key that has been read. */
export function keysOfReadings(readings: readonly Reading[], forms: KeyForms): readonly string[] | undefined {
	if (forms.passes !== undefined) {
		const keys = matchKeysOf(readings, forms);
		return keys.length === 0 ? undefined : keys;
	}
	const normal = joined(readings);
	if (normal === undefined) return undefined;
	const similar = forms.fields.findIndex(({ kind }) => kind === "similar");
	if (similar < 0) return [normal];
	const samples = sampledKeys(readings[similar] as string);
	return samples.map((sample) => readings.with(similar, sample).join(BETWEEN_KEY_COLUMNS));
}
