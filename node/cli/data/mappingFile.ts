/** Reads and checks a mapping before it is used, so that errors name line and column. */
import { mappingShapeFor } from "../../../src/data/mapping/check.ts";
import type { Mapping } from "../../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { readYaml } from "../../../src/yaml/read.ts";
import type { JsonObject } from "../../api/common.ts";
import { schemaFrom } from "../../data/declarations.ts";
import { readInput } from "../common/inputFile.ts";

/**
 * @param schema the registered schema that the file maps to
 * @throws AlthingError `usage.unreadable_file`, `data.bad_mapping`
 */
export async function readMappingFile(path: string, schema: DatasetSchema): Promise<Mapping> {
	return readYaml(await readInput(path), mappingShapeFor(schema), { file: path, code: "data.bad_mapping" })
		.data;
}

/**
 * Returns the parameter of `data.add` for `--mapping`.
 * @param description the result of `namedSchema`
 * @throws AlthingError as {@link readMappingFile} and {@link schemaFrom}
 */
export async function mappingParam(
	path: string | undefined,
	description: string | JsonObject,
): Promise<{ readonly mapping?: JsonObject }> {
	if (path === undefined) return {};
	return { mapping: (await readMappingFile(path, schemaFrom(description))) as JsonObject };
}
