/** Reads and checks a dataset's schema before it is sent, so that errors name line and column. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { withMiddles } from "#src/data/features/middles.ts";
import { type DatasetSchema, registeredSchemaShape } from "#src/data/schema.ts";
import { readYaml } from "#src/yaml/read.ts";
import type { JsonObject } from "../../api/common.ts";
import { FILL, openIn, openText } from "../../data/describing/proposal.ts";
import { readInput } from "../common/inputFile.ts";
import { dictionarySchema, isDictionary } from "./redcap.ts";

const { person: column } = registeredSchemaShape.shape;
/** A file may also say `person: false`, which is the choice of single rows. */
const columnOrFalse = z.union(
	[column.unwrap(), z.literal(false).transform(() => undefined)],
	"must be the name of a column, or false",
);
const writtenShape = registeredSchemaShape.safeExtend({
	person: columnOrFalse.optional() as unknown as typeof column,
});

/**
 * Returns the validated schema, and its original form for the RPC.
 * @param path of a schema, or of a REDCap dictionary
 * @throws AlthingError `usage.unreadable_file`, `data.bad_description`, or `usage.open_description` for an
 *   incomplete draft from `data describe`
 */
export async function readSchemaFile(
	path: string,
): Promise<{ readonly description: DatasetSchema; readonly written: JsonObject }> {
	const prepare = (value: unknown) => withMiddles(completed(value, path));
	const text = (await isDictionary(path)) ? await dictionarySchema(path) : await readInput(path);
	const origin = { file: path, code: "data.bad_description" };
	const { data, written } = readYaml(text, z.preprocess(prepare, writtenShape), origin);
	if (data.person === undefined) delete data.person;
	return { description: data, written: withMiddles(written) as JsonObject };
}

function completed(value: unknown, path: string): unknown {
	const open = openIn(value);
	if (open.length === 0) return value;
	throw new AlthingError(
		"usage.open_description",
		`${path} still has the placeholder ${FILL} for:\n${openText(open)}\nFill these in from what is publicly known, or draft the schema again by passing the flags above to \`althing data describe\`.`,
		{ path, open },
	);
}
