/** The parameters and the result of `data.draft`. */
import { z } from "zod";
import { statedFormatsSchema } from "#src/data/features/columnFormat.ts";
import { absolutePath, jsonObject, personChoice, shortName } from "../common.ts";

const column = z.string().min(1);
const texts = z.array(z.string().min(1)).max(10_000).optional();

export const draftRequest = z.strictObject({
	path: absolutePath,
	sheet: z.string().min(1).max(256).optional(),
	headerLine: z.int().min(1).optional(),
	...statedFormatsSchema.shape,
	name: shortName.optional().describe("The schema's name; by default, it is made from the file's"),
	label: column.optional().describe("The column that models will predict"),
	person: personChoice,
	bounds: texts.describe("Public bounds, such as age=0,110"),
	defaultBounds: z
		.string()
		.max(100)
		.optional()
		.describe("Public bounds of all other numbers, such as 0,1000"),
	categories: texts.describe("Public categories or classes, such as ward=east,west"),
	copyCategories: texts.describe(
		"Columns whose categories you declare public, and which are copied from the file without noise",
	),
	ignore: texts,
	units: z
		.record(z.string(), z.string().min(1).max(64))
		.optional()
		.describe("The units of numeric features, by column"),
	unreadableAsMissing: z
		.boolean()
		.optional()
		.describe("Whether feature values that cannot be parsed as the column's type are treated as missing"),
});

export const schemaDraft = z.object({
	name: z.string(),
	columns: z.array(
		z.object({
			name: z.string(),
			kind: z.enum(["number", "date", "category", "yes-no", "ignored"]),
			unit: z.string().optional(),
			values: z.array(z.string()).optional().describe("The declared or copied categories"),
			isOpen: z.boolean().describe("Whether its bounds or categories must still be declared"),
		}),
	),
	likelyLabel: z
		.string()
		.optional()
		.describe("The likely label column, guessed from the columns' names and order"),
	likelyPerson: z.string().optional().describe("A column that seems to identify persons"),
	text: z
		.string()
		.describe("The schema as YAML, with placeholders for bounds and categories that must still be declared"),
	schema: jsonObject
		.optional()
		.describe("The schema to pass to data.add. Absent until all bounds and categories are declared"),
	warnings: z.array(z.string()).describe("Warnings that are meant for the operator only"),
});

export type DraftRequest = z.output<typeof draftRequest>;
export type SchemaDraft = z.output<typeof schemaDraft>;
