/**
 * A report's recipe: everything that its bytes depend on. Each file embeds it, so anyone with the log can
 * regenerate the report.
 */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { LAWS } from "../../audit/declarations/laws.ts";
import { digest } from "../../audit/entryTypes/facts.ts";
import { CSV_TABLES, REPORT_FORMATS } from "./formats.ts";

const name = z.string().min(1).max(256);

export const recipeSchema = z.strictObject({
	/** The release that generates the report. Other releases may have different checks and wording. */
	software: name,
	/** Only the reports of releases up to 0.5.0 have it. It selects nothing, but is part of their identifiers. */
	wording: z.literal([2, 3, 4, 5]).optional(),
	laws: z.array(z.enum(LAWS)).min(1).max(LAWS.length),
	scope: z
		.strictObject({
			job: name,
			account: name,
			federation: name,
			from: z.iso.datetime(),
			to: z.iso.datetime(),
		})
		.partial(),
	format: z.enum(REPORT_FORMATS),
	table: z.enum(CSV_TABLES).optional(),
	/** The number of log entries covered, and their RFC 6962 root. */
	logSize: z.int().min(1),
	root: digest,
});
export type Recipe = z.infer<typeof recipeSchema>;

const PREFIX = "urn:althing:report:1:";
/**
 * Every recipe is at least this long, and no organization name is. In a table, a name may come first and
 * resemble an identifier.
 */
const MIN_CHARACTERS = 160;

/** Returns the recipe with its keys and laws in canonical order. */
export function canonicalRecipe(recipe: Recipe): Recipe {
	return recipeSchema.parse({ ...recipe, laws: LAWS.filter((law) => recipe.laws.includes(law)) });
}

/** Encodes a recipe using only characters that no format escapes. */
export function identifierOf(recipe: Recipe): string {
	return PREFIX + Buffer.from(JSON.stringify(recipe)).toString("base64url");
}

/** @throws AlthingError `compliance.no_report` */
export function recipeIn(file: Uint8Array): Recipe {
	const found = new RegExp(`${PREFIX}([\\w-]{${MIN_CHARACTERS},8192})`).exec(
		Buffer.from(file).toString("latin1"),
	);
	try {
		return recipeSchema.parse(JSON.parse(Buffer.from(found?.[1] ?? "", "base64url").toString()));
	} catch (cause) {
		throw new AlthingError(
			"compliance.no_report",
			"This file has no report identifier. It is not a report, is a table without rows, or was saved again by another program. Ask for the file that `althing compliance report` wrote.",
			{},
			{ cause },
		);
	}
}
