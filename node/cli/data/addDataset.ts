/** Registers a dataset from the command line. */
import { AlthingError } from "../../../crypto/error.ts";
import type { JsonObject } from "../../api/common.ts";
import { withPerson } from "../../training/schemaPerson.ts";

export { addDataset } from "../../rpc/addDataset.ts";

/**
 * Resolves `--schema` to a catalog name or the contents of a schema file.
 * @param person the value of `--person`
 * @throws AlthingError as `readSchemaFile`, and `usage.invalid` if the schema cannot have this person
 */
export async function namedSchema(option: string | undefined, person?: string): Promise<string | JsonObject> {
	if (option === undefined)
		throw new AlthingError(
			"usage.invalid",
			"Pass --schema FILE, or --schema-from MEMBER for a schema that a member has published. `althing data describe` drafts one.",
		);
	if (!/[/\\]|\.(ya?ml|json)$/i.test(option)) return withPerson(option, person);

	const { readSchemaFile } = await import("./schemaFile.ts");
	return withPerson((await readSchemaFile(option)).written, person);
}
