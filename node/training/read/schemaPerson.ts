/** Adds the person of `--person` to a stated schema. */
import { AlthingError } from "#crypto/error.ts";
import type { JsonObject } from "../../api/common.ts";

/**
 * Returns the schema that other organizations get by moving the column from `ignore` to `person`.
 * @param given a catalog name or a schema
 * @throws AlthingError `usage.invalid` if the schema cannot have this person
 */
export function withPerson(given: string | JsonObject, person: string | undefined): string | JsonObject {
	if (person === undefined) return given;
	if (typeof given === "string")
		throw new AlthingError(
			"usage.invalid",
			"--person needs a schema file. The built-in schemas have no person column.",
		);

	const { ignore, ...schema } = given;
	if ((schema.person ?? person) !== person)
		throw new AlthingError(
			"usage.invalid",
			`The schema already names "${String(schema.person)}" as the person. Omit --person, or correct the schema.`,
		);
	const others = Array.isArray(ignore) ? ignore.filter((name) => name !== person) : [];
	return { ...schema, person, ...(others.length === 0 ? {} : { ignore: others }) };
}
