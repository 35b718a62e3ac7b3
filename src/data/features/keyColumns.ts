/** The columns that identify a record and its person. */
import { normalText } from "./text.ts";

/** Joins the cells of several key columns into one key: the ASCII unit separator. */
export const BETWEEN_KEY_COLUMNS = "\u001f";

/** The names of a schema's key columns, in its order; none if it has no key. */
export function keyColumnsOf({
	key = [],
}: {
	readonly key?: string | readonly string[] | undefined;
}): readonly string[] {
	return typeof key === "string" ? [key] : key;
}

/** The names of a schema's key columns, followed by its person column unless that is one of them. */
export function idColumnsOf(
	schema: Parameters<typeof keyColumnsOf>[0] & { readonly person?: string | undefined },
): readonly string[] {
	const keys = keyColumnsOf(schema);
	const { person } = schema;
	return person === undefined || keys.map(normalText).includes(normalText(person)) ? keys : [...keys, person];
}

/** Whether a schema's only key column is its person column. */
export function isKeyedByPerson(schema: Parameters<typeof idColumnsOf>[0]): boolean {
	return schema.person !== undefined && keyColumnsOf(schema).length === 1 && idColumnsOf(schema).length === 1;
}
