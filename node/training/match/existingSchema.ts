/** Checks for a file that is registered with an existing schema, such as one that another member has published. */
import { AlthingError } from "#crypto/error.ts";
import { statesOrder } from "#src/data/columnOrder.ts";
import { keyColumnsOf } from "#src/data/features/keyColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import { ignoredBy, type Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { suggestsPerson } from "../../data/describing/repeatedIds.ts";

/**
 * By position, a schema would read whatever the file holds, identifiers included.
 * @param subject such as "The schema of Hospital A"
 * @throws AlthingError `data.bad_description`
 */
export function requireNamedColumns(schema: DatasetSchema, subject: string): void {
	if ("columns" in schema.features && !statesOrder(schema)) return;
	throw new AlthingError(
		"data.bad_description",
		`${subject} matches columns by position, so your file cannot be checked against it. Ask for the schema's file, review it, and pass it with --schema.`,
	);
}

/**
 * Finds the unread columns whose names suggest a person, although the schema names another. A registration looks for
 * repeated ids only if the schema names no person.
 */
export function findOtherPersons(
	{ person, key, ignore = [] }: DatasetSchema,
	mapping: Mapping = {},
): { column: string; problem: string }[] {
	if (person === undefined) return [];
	return [...new Set([...keyColumnsOf({ key }), ...ignore, ...ignoredBy(mapping)])]
		.filter((column) => suggestsPerson(column) && caseless(column) !== caseless(person))
		.map((column) => ({
			column,
			problem: `Column "${column}" looks like a person's identifier, but the schema uses "${person}" to identify persons. If a person can have several values of "${person}", epsilon does not cover that person.`,
		}));
}
