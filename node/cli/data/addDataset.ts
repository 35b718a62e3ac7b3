/** Registers a dataset from the command line. */
import { setTimeout } from "node:timers/promises";
import { AlthingError } from "../../../crypto/error.ts";
import type { JsonObject } from "../../api/common.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";

const POLL_MS = 250;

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
	if (/[/\\]|\.(ya?ml|json)$/i.test(option)) {
		const { readSchemaFile } = await import("./schemaFile.ts");
		const { written } = await readSchemaFile(option);
		return person === undefined ? written : withPerson(written, person);
	}
	if (person === undefined) return option;
	throw new AlthingError(
		"usage.invalid",
		"--person needs a schema file. The built-in schemas have no person column.",
	);
}

/** Returns the schema that other organizations get by moving the column from `ignore` to `person`. */
function withPerson({ ignore, ...schema }: JsonObject, person: string): JsonObject {
	if ((schema.person ?? person) !== person)
		throw new AlthingError(
			"usage.invalid",
			`The schema already names "${String(schema.person)}" as the person. Omit --person, or correct the schema.`,
		);
	const others = Array.isArray(ignore) ? ignore.filter((name) => name !== person) : [];
	return { ...schema, person, ...(others.length === 0 ? {} : { ignore: others }) };
}

/**
 * Registers a dataset and resolves when the node has read its records.
 * @param onLong called if the node continues reading in the background
 */
export async function addDataset(
	node: RpcClient,
	request: ParamsOf<"data.add">,
	onLong: () => void = () => undefined,
): Promise<DatasetDetail> {
	let added = await node.call("data.add", request);
	if (added.reading) onLong();
	while (added.reading) {
		await setTimeout(POLL_MS);
		added = await node.call("data.show", { name: request.name });
	}
	return added;
}
