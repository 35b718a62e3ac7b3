/** Reads and checks a mapping before it is used, so that errors name line and column. */
import { mappingShapeFor } from "#src/data/mapping/check.ts";
import type { Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { readYaml } from "#src/yaml/read.ts";
import type { JsonObject } from "../../api/common.ts";
import { mappingFrom, schemaFrom } from "../../data/declarations.ts";
import { readInput } from "../common/inputFile.ts";
import { dictionaryDraft, dictionaryMapping, isDictionary, type MappedTable } from "./redcap.ts";

/**
 * @param path of a mapping, or of a REDCap dictionary
 * @param schema the registered schema that the file maps to
 * @returns undefined for a REDCap export that needs no mapping
 * @throws AlthingError `usage.unreadable_file`, `data.bad_mapping`, and as {@link dictionaryMapping}
 */
export async function readMappingFile(
	path: string,
	schema: DatasetSchema,
	table: MappedTable,
): Promise<Mapping | undefined> {
	if (await isDictionary(path)) return mappingFrom(await dictionaryMapping(path, schema, table), schema);
	return readYaml(await readInput(path), mappingShapeFor(schema), { file: path, code: "data.bad_mapping" })
		.data;
}

/**
 * Returns the parameter of `data.add` for `--mapping`. A REDCap dictionary in `--schema` is also the default mapping.
 * @param description the result of `namedSchema`
 * @throws AlthingError as {@link readMappingFile} and {@link schemaFrom}
 */
export async function mappingParam(
	flags: { readonly mapping?: string | undefined; readonly description?: string | undefined },
	description: string | JsonObject,
	table: MappedTable,
): Promise<{ readonly mapping?: JsonObject }> {
	const dictionary = (await isDictionary(flags.description)) ? flags.description : undefined;
	const path = flags.mapping ?? dictionary;
	if (path === undefined) return {};
	// A dictionary that is the mapping reports its unclear fields itself.
	if (dictionary !== undefined && !(await isDictionary(path)))
		await dictionaryDraft(dictionary, {}, table.warn);
	const mapping = await readMappingFile(path, schemaFrom(description), table);
	return mapping === undefined ? {} : { mapping: mapping as JsonObject };
}
