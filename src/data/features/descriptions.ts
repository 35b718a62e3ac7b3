/**
 * Descriptions of columns. They are for people only, so a job's schema has none, and members whose descriptions differ
 * have the same schema. A node stores them beside the schema, and sends them only with a published one.
 */
import { z } from "zod";

export const MAX_DESCRIPTION_LENGTH = 500;

/** What could control the terminal of a member who reads the text, or reorder the text around it. */
const UNPRINTABLE = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]/u;

export const descriptionKey = z
	.string()
	.min(1)
	.max(MAX_DESCRIPTION_LENGTH)
	.refine((text) => !UNPRINTABLE.test(text), "must be one line of printable text")
	.optional()
	.describe("What the column means. It is published with the schema, and may differ between organizations.");

export const descriptionsSchema = z.array(z.strictObject({ column: z.string(), text: z.string() }));
export type Descriptions = z.infer<typeof descriptionsSchema>;

interface Described {
	readonly description?: string | undefined;
}

interface DescribedSchema {
	readonly label: { readonly kind: string; readonly column?: string } & Described;
	readonly features: { readonly scale: string; readonly columns?: readonly ({ name: string } & Described)[] };
}

/** Returns the descriptions of a schema's features and its label. */
export function descriptionsIn({ label, features }: DescribedSchema): Descriptions {
	return [...(features.columns ?? []), { ...label, name: label.column ?? "" }].flatMap(
		({ name: column, description: text }) => (text === undefined ? [] : { column, text }),
	);
}

/** Returns a schema whose columns have these descriptions. */
export function withDescriptions<Schema extends DescribedSchema>(
	schema: Schema,
	descriptions: Descriptions = [],
): Schema {
	const texts = new Map(descriptions.map(({ column, text }) => [column, text]));
	const described = <Column>(column: Column, name = "") =>
		texts.has(name) ? { ...column, description: texts.get(name) } : column;

	const { label, features } = schema;
	const columns = features.columns?.map((column) => described(column, column.name));
	return {
		...schema,
		label: described(label, label.column),
		features: columns === undefined ? features : { ...features, columns },
	};
}

/** Makes another program's label of a column a valid description. An ellipsis ends one that was too long. */
export function asDescription(label: string): string | undefined {
	const line = label.replace(new RegExp(UNPRINTABLE, "gu"), " ").replace(/\s+/g, " ").trim();
	if (line.length <= MAX_DESCRIPTION_LENGTH) return line || undefined;
	return `${line.slice(0, MAX_DESCRIPTION_LENGTH - 1).replace(/\p{Cs}$/u, "")}…`;
}
