/**
 * A placeholder schema that reveals only the header. The node stores it for a file that has a budget account
 * but is not registered yet.
 */
import type { DatasetSchema } from "#src/data/schema.ts";

/**
 * Returns a schema that accepts any file with this header and reveals nothing about its records.
 * @param columns.only the one column to read; by default, all but the person
 */
export function headerSchema(
	name: string,
	header: readonly string[],
	{ only, person }: { readonly only?: string | undefined; readonly person?: string | undefined } = {},
): DatasetSchema {
	const names = [...new Set(header)].filter((column) => column !== person);
	const read = only === undefined ? names : [only];
	const ignore = names.filter((column) => !read.includes(column));
	return {
		name,
		label: { kind: "none" },
		...(person === undefined ? {} : { person }),
		features: {
			scale: "symmetric",
			columns: read.map((column) => ({ name: column, kind: "category", values: ["-"] })),
		},
		...(ignore.length === 0 ? {} : { ignore }),
	};
}
