/**
 * Per-column formats (decimal mark, date order and missing-value codes), shared by schemas, RPC calls and
 * stored datasets.
 */
import { z } from "zod";
import { ENCODINGS, encodingName } from "../encodingNames.ts";
import { DATE_ORDERS } from "./dateTexts.ts";
import { TIME_UNITS } from "./durations.ts";
import { DECIMAL_MARKS } from "./numberTexts.ts";
import { normalizedText } from "./text.ts";

const MAX_MISSING_VALUES = 100;

export const decimalSchema = z
	.enum(DECIMAL_MARKS)
	.describe("Decimal mark in this organization's file. It is not shared with other members.");

/** The order of the fields in a pattern such as DD/MM/YYYY or %d%b%Y. */
function orderIn(pattern: string): string {
	const letters = pattern.toLowerCase().replaceAll("b", "m").match(/[dmy]/g);
	return /day|month|year/i.test(pattern) ? pattern : [...new Set(letters)].join("");
}

export const dateFormatSchema = z
	.string()
	.max(64)
	.transform(orderIn)
	.pipe(z.enum(DATE_ORDERS, "must be dmy, mdy, ymd, or a pattern such as DD/MM/YYYY"))
	.describe(
		"Order of day, month and year in this organization's file: dmy, mdy or ymd. It is not shared with other members.",
	);

export const missingValuesSchema = z
	.union([z.array(normalizedText), normalizedText])
	.transform((codes) => [codes].flat())
	.pipe(z.array(z.string()).min(1).max(MAX_MISSING_VALUES))
	.describe(
		"Codes that denote a missing value, such as -99. They match by value, so -99 also covers -99,00. Write numbers with a decimal point and dates as 1900-01-01.",
	);

export const columnFormatSchema = z.strictObject({
	decimal: decimalSchema.optional(),
	dateFormat: dateFormatSchema.optional(),
	missingValues: missingValuesSchema.optional(),
});
export type ColumnFormat = z.infer<typeof columnFormatSchema>;

export const encodingSchema = z
	.string()
	.max(32)
	.transform(encodingName)
	.pipe(z.enum(ENCODINGS, "must name an encoding, such as windows-1250, windows-1251, shift_jis or gbk"))
	.describe("Encoding of a text file that is not in UTF-8, such as windows-1250 or shift_jis.");

export const layoutSchema = z
	.array(
		z.enum(
			["row-names", "trailing-separator", "literal-quotes"],
			"must be row-names, trailing-separator or literal-quotes",
		),
	)
	.max(3)
	.describe("How to parse a text file whose layout is ambiguous.");
export type StatedLayout = z.infer<typeof layoutSchema>;

/**
 * The formats that an operator declares for a file: defaults for all columns, and overrides by name under
 * `formats`.
 */
export const statedFormatsSchema = columnFormatSchema.extend({
	formats: z.record(z.string(), columnFormatSchema).optional(),
	encoding: encodingSchema.optional(),
	layout: layoutSchema.optional(),
});
export type StatedFormats = z.infer<typeof statedFormatsSchema>;

/** The formats that a source is read with, by the names of its columns. Columns that need none are left out. */
export const decidedFormatsSchema = z.array(
	columnFormatSchema.extend({
		column: z.string(),
		missingValues: z.array(z.string()).optional(),
		/** For durations. Without it, they are the numbers that the source stores. */
		durationUnit: z.enum(TIME_UNITS).optional(),
		/** Never stored. Durations are hashed as if the source stored them so, to find copies of other datasets. */
		sketchedAs: z.enum([...TIME_UNITS, "interval"]).optional(),
	}),
);
export type DecidedFormats = z.infer<typeof decidedFormatsSchema>;
