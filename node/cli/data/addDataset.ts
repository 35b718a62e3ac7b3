/** Registers a dataset from the command line. */
import { AlthingError } from "#crypto/error.ts";
import { catalog } from "#src/data/catalog.ts";
import { type JsonObject, shortName } from "../../api/common.ts";
import { type PersonChoice, withPerson } from "../../data/describing/personChoice.ts";
import type { Session } from "../common/session.ts";
import { isDictionary } from "./redcap.ts";
import { registeredSchema } from "./registeredSchema.ts";

export { addDataset } from "../../rpc/addDataset.ts";

const SCHEMA_FILE = /[/\\]|\.(ya?ml|json)$/i;

async function namesFile(option: string): Promise<boolean> {
	return SCHEMA_FILE.test(option) || isDictionary(option);
}

/**
 * Resolves `--schema` to a catalog name or the contents of a schema file.
 * @param person the value of `--person`
 * @param fallback the schema without `--schema`
 * @throws AlthingError as `readSchemaFile`, and `usage.invalid` if the schema cannot have this person
 */
export async function namedSchema(
	option: string | undefined,
	person?: PersonChoice,
	fallback?: JsonObject,
): Promise<string | JsonObject> {
	if (option === undefined && fallback !== undefined) return withPerson(fallback, person);
	if (option === undefined)
		throw new AlthingError(
			"usage.invalid",
			"Pass --schema FILE, or --schema-from MEMBER for a schema that a member has published. `althing data describe` drafts one.",
		);
	if (!(await namesFile(option))) return withPerson(option, person);

	const { readSchemaFile } = await import("./schemaFile.ts");
	return withPerson((await readSchemaFile(option)).written, person);
}

/** Returns the schema of the registered dataset that `--schema` names, if it names neither a file nor a built-in schema. */
export async function copiedSchema(
	{ client }: Pick<Session, "client">,
	option = "",
	person?: PersonChoice,
): Promise<string | JsonObject | undefined> {
	if ((await namesFile(option)) || catalog.has(option) || !shortName.safeParse(option).success)
		return undefined;
	const schema = await registeredSchema(await client(), option);
	return schema && withPerson(schema as unknown as JsonObject, person);
}
