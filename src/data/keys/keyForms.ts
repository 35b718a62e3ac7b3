/**
 * The `keys` section of a job, and the normalization of whole keys. The rules are public and the same at
 * every organization.
 */
import { z } from "zod";
import { BETWEEN_KEY_COLUMNS } from "../features/keyColumns.ts";
import { anyField, type KeyField, singleField } from "./fieldSchema.ts";
import { AS_WRITTEN, type Reading, readField, UNREADABLE } from "./fields.ts";
import { MAX_PASSES, matchKeysOf, passProblems } from "./passes.ts";
import { SAMPLES, sampledKeys } from "./similarNames.ts";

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

/** The key rules for jobs in which each record has one key. */
export const keysSchema = z.strictObject(keysOf(singleField));
/** The key rules for jobs in which a record may have several keys. */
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
				"Multi-pass matching: lists of fields, strongest first. Two records match if all fields of one list agree. Names and texts have the parts `.sound` and `.initial`, and dates have `.year` and `.month_day`. `auto` derives up to 64 passes from at most 12 fields, and assumes that `date` is the birth date. A record whose match keys are all shared with other local records counts as `ambiguous`. If only one party receives the result, two of its records may match the same record at the other party.",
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

/** Splits a key into its fields as written. Returns undefined if it has the wrong number of fields. */
export function splitKey(key: string, { fields, separator }: KeyForms): readonly string[] | undefined {
	if (fields.length === 1 && separator === undefined) return [key];
	const parts = key.split(
		separator === undefined || key.includes(BETWEEN_KEY_COLUMNS) ? BETWEEN_KEY_COLUMNS : separator,
	);
	return parts.length === fields.length ? parts : undefined;
}

/** Formats a key for display, with a visible separator between the cells of a multi-column key. */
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
 * @param key as written in the file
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

/** Returns the maximum number of keys per record. `passes: auto` counts as one until it is resolved. */
export function keysARecord({ fields, passes }: KeyForms): number {
	if (Array.isArray(passes)) return passes.length;
	return fields.some(({ kind }) => kind === "similar") ? SAMPLES : 1;
}

/** Returns all of a record's keys, strongest first, or undefined if it has none. */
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
