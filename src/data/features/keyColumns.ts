/** The columns that form a record's key. */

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
