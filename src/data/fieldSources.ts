/**
 * Records where each field of a schema comes from. The sources are kept beside the schema and never leave the node:
 * members compare and hash schemas, and could not verify one another's sources. A source names a flag, a header or a
 * release, and so does not depend on any record.
 */
import { z } from "zod";
import { normalText } from "./features/text.ts";
import type { RegisteredSchema } from "./schema.ts";

/** What a schema says about a column. A label's bounds are `bounds`, and its classes are `classes`. */
const FIELD_NAMES = ["name", "kind", "bounds", "categories", "missing", "classes"] as const;

const fieldSourceSchema = z.strictObject({
	kind: z
		.enum(["header", "declared", "measured", "exact"])
		.describe(
			"The source of the field: a file's header, a user's declaration, a differentially private measurement, or records that were read without noise.",
		),
	release: z
		.string()
		.min(1)
		.max(256)
		.optional()
		.describe("The ID of a measurement in this node's ledger: that of a charge or of a federated job."),
	member: z
		.string()
		.min(1)
		.max(256)
		.optional()
		.describe("The other member that proposed the field. The kind is then that member's claim."),
});

/** A field may be listed under several sources. */
export const schemaSourcesSchema = z.array(
	z.strictObject({ source: fieldSourceSchema, field: z.enum(FIELD_NAMES), columns: z.array(z.string()) }),
);

export type FieldName = (typeof FIELD_NAMES)[number];
export type FieldSource = z.infer<typeof fieldSourceSchema>;
export type SchemaSources = z.infer<typeof schemaSourcesSchema>;

export interface SchemaField {
	readonly column: string;
	readonly field: FieldName;
	/** As the schema states it. Equal fields have equal JSON. */
	readonly value: unknown;
}

/** Stands for all features of a schema that matches its columns by position. */
const UNNAMED_FEATURES = "(features by position)";
const VALUE_KEYS = {
	bounds: "bounds",
	categories: "values",
	missing: "missing",
	classes: "classes",
} as const;

/** Lists the fields of a schema. That a column is ignored is its kind, which a measurement may have decided. */
export function listFields({ label, person, ignore = [], features }: RegisteredSchema): SchemaField[] {
	const columns: { readonly name: string; readonly kind: string }[] = [
		...("columns" in features ? features.columns : []),
		...("count" in features ? [{ ...features, name: UNNAMED_FEATURES, kind: "number" }] : []),
		...(label.kind === "none" ? [] : [{ ...label, name: label.column }]),
		...(person === undefined ? [] : [{ name: person, kind: "person" }]),
		...ignore.map((name) => ({ name, kind: "ignored" })),
	];
	return columns.flatMap((definition): SchemaField[] => {
		const column = normalText(definition.name);
		const values = Object.entries(VALUE_KEYS).flatMap(([field, key]) => {
			const value: unknown = Reflect.get(definition, key);
			return value === undefined ? [] : { column, field: field as FieldName, value };
		});
		return [
			{ column, field: "name", value: column },
			{ column, field: "kind", value: definition.kind },
			...values,
		];
	});
}

/** Gives each field of a schema the source, or the sources, that `findSource` returns for it. */
export function stampSchema(
	schema: RegisteredSchema,
	findSource: (field: SchemaField) => FieldSource | readonly FieldSource[],
): SchemaSources {
	const groups = new Map<string, SchemaSources[number]>();
	for (const one of listFields(schema))
		for (const { kind, release, member } of [findSource(one)].flat()) {
			// The store takes no undefined values.
			const source = { kind, ...(release && { release }), ...(member && { member }) };
			const key = JSON.stringify([source, one.field]);
			const group = groups.getOrInsert(key, { source, field: one.field, columns: [] });
			if (group.columns.at(-1) !== one.column) group.columns.push(one.column);
		}
	return [...groups.values()];
}

/**
 * Stamps a schema that was made from a file. The names come from its header.
 * @param declared the columns that a person described or left out with a flag. The person column always counts as one.
 * @param read the source of all other fields. If it names a member, the file and the declarations are that member's.
 */
export function stampFileSchema(
	schema: RegisteredSchema,
	declared: Iterable<string>,
	read: FieldSource,
): SchemaSources {
	const { member } = read;
	const names = new Set([...declared].map(normalText));
	return stampSchema(schema, ({ column, field, value }) => {
		if (field === "name") return { kind: "header", member };
		const isDeclared = names.has(column) || (field === "kind" && value === "person");
		return isDeclared ? { kind: "declared", member } : read;
	});
}

/**
 * Stamps a schema that a later step has refined, such as the members' joint measurement of a proposal.
 * @param earlier the sources of the schema before that step
 * @param refined the columns whose bounds, categories and replacement for missing values also depend on `source`
 */
export function stampRefinedSchema(
	schema: RegisteredSchema,
	earlier: SchemaSources,
	refined: Iterable<string>,
	source: FieldSource,
): SchemaSources {
	const names = new Set([...refined].map(normalText));
	const findEarlier = indexSources(earlier);
	return stampSchema(schema, (one) => {
		const before = findEarlier(one);
		const isRefined = names.has(one.column) && one.field !== "name" && one.field !== "kind";
		return isRefined || before.length === 0 ? [...before, source] : before;
	});
}

/** Removes the columns that a schema ignores, such as identifiers, which a model's card would otherwise seem to use. */
export function omitIgnoredColumns(sources: SchemaSources, { ignore = [] }: RegisteredSchema): SchemaSources {
	const ignored = new Set(ignore.map(normalText));
	return sources
		.map((group) => ({ ...group, columns: group.columns.filter((column) => !ignored.has(column)) }))
		.filter(({ columns }) => columns.length > 0);
}

/** Returns a function that looks up the sources of a field. */
export function indexSources(
	sources: SchemaSources,
): (field: Pick<SchemaField, "column" | "field">) => readonly FieldSource[] {
	const index = new Map<string, FieldSource[]>();
	for (const { source, field, columns } of sources)
		for (const column of columns)
			index.set(`${field}/${column}`, [...(index.get(`${field}/${column}`) ?? []), source]);
	return ({ column, field }) => index.get(`${field}/${column}`) ?? [];
}
