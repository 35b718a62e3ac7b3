/** The categories that a data frame declares for its columns, which a CSV file cannot hold. */
import { readFile } from "node:fs/promises";
import { z } from "zod";
import { normalText } from "../../src/data/features/text.ts";
import { unusable } from "./inferredSchema.ts";

const text = z.string().transform(normalText);
const fileSchema = z.record(z.string(), z.array(text));

/**
 * Reads the file of `--categories-file`, such as `{ "stage": ["2", "1"] }`.
 * @returns each column's categories, the reference first
 * @throws AlthingError `usage.invalid`
 */
export async function readCategories(path: string | undefined): Promise<Map<string, string[]>> {
	if (path === undefined) return new Map();
	try {
		const declared = Object.entries(fileSchema.parse(JSON.parse(await readFile(path, "utf8"))));
		return new Map(
			declared.map(([name, values]) => [normalText(name), [...new Set(values)].filter(Boolean)]),
		);
	} catch {
		throw unusable(`--categories-file ${path} must be a readable JSON file such as { "stage": ["2", "1"] }.`);
	}
}
