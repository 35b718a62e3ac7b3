/**
 * The keys of a mapping, which relates one organization's column names, units and codes to a shared schema. A mapping
 * stays on its node: no schema, job or model contains it.
 */
import { z } from "zod";
import { dateFormatSchema, decimalSchema, missingValuesSchema } from "../features/columnFormat.ts";
import { normalizedText, normalText } from "../features/text.ts";

/** A labelled REDCap export has a whole question as a column's name, and REDCap stores labels of up to this length. */
const MAX_MAPPED_TEXT_LENGTH = 65_535;

const text = normalizedText.refine(
	({ length }) => length <= MAX_MAPPED_TEXT_LENGTH,
	`must have at most ${MAX_MAPPED_TEXT_LENGTH} characters`,
);

export const columnMappingShape = z.strictObject({
	column: text.optional().describe("Name of the column in the file. The default is its name in the schema."),
	values: z
		.record(z.string().max(MAX_MAPPED_TEXT_LENGTH), text)
		.optional()
		.describe(
			"Maps each code in the file to a value in the schema. Several codes may map to the same value. For a numeric column, it maps strings such as `> 89` to numbers in the file's unit.",
		),
	factor: z
		.number()
		.refine((factor) => factor !== 0, "must not be 0")
		.optional()
		.describe(
			"Converts the unit of a numeric column: each value in the file is multiplied by `factor`, and then `offset` is added.",
		),
	offset: z.number().optional().describe("Added after the multiplication by `factor`."),
	missingValues: missingValuesSchema
		.optional()
		.describe("Codes in the file that denote a missing value. They are matched before any conversion."),
	missingIf: z
		.array(text)
		.optional()
		.describe(
			"Ignored columns of the file. The value is missing where one of them is `1` or `Checked`, as in REDCap's `field___unk`.",
		),
	decimal: decimalSchema.optional(),
	dateFormat: dateFormatSchema.optional(),
	absent: z
		.literal(true)
		.optional()
		.describe("The file lacks this feature column, which then counts as missing in every record."),
});
export type ColumnMapping = z.infer<typeof columnMappingShape>;

/**
 * Entries by the schema's column names, and under `ignore` a list of the file's other columns. Only a list is special
 * there, so a column may have that name.
 */
export const mappingShape = z.record(z.string(), z.union([text, z.array(text), columnMappingShape]));
export type Mapping = z.infer<typeof mappingShape>;

/** Returns the entries by the schema's column names, with plain renames in their long form. */
export function entriesOf(mapping: Mapping): ReadonlyMap<string, ColumnMapping> {
	return new Map(
		Object.entries(mapping).flatMap(([name, given]) =>
			Array.isArray(given) ? [] : [[normalText(name), typeof given === "string" ? { column: given } : given]],
		),
	);
}

export function ignoredBy({ ignore }: Mapping): readonly string[] {
	return Array.isArray(ignore) ? ignore : [];
}

/** Returns the names of the schema's columns that the file lacks. */
export function listAbsentColumns(mapping: Mapping = {}): string[] {
	return [...entriesOf(mapping)].flatMap(([name, { absent }]) => (absent ? name : []));
}

/** Builds the function from a column's name in the schema to its name in the file. */
export function fileNamer(mapping: Mapping = {}): (name: string) => string {
	const entries = entriesOf(mapping);
	return (name) => entries.get(normalText(name))?.column ?? name;
}
