/** Flattens the schema of a YAML file into one table row for each key. */
import { z } from "zod";
import { code, codes, sentence, table } from "./format.ts";

/** The part of JSON Schema that zod produces for our schemas. */
export interface JsonSchema {
	readonly $ref?: string;
	readonly type?: string | readonly string[];
	readonly format?: string;
	readonly description?: string;
	/** Still accepted from old files, but not documented. */
	readonly deprecated?: boolean;
	/** Written by the node, and therefore not documented as a key. */
	readonly readOnly?: boolean;
	readonly default?: unknown;
	readonly const?: unknown;
	readonly enum?: readonly unknown[];
	/** Values of `enum` that a later check always refuses, and that are therefore not documented. */
	readonly refusedValues?: readonly unknown[];
	readonly properties?: Readonly<Record<string, JsonSchema>>;
	readonly additionalProperties?: JsonSchema | boolean;
	readonly required?: readonly string[];
	readonly oneOf?: readonly JsonSchema[];
	readonly anyOf?: readonly JsonSchema[];
	readonly items?: JsonSchema | false;
	readonly prefixItems?: readonly JsonSchema[];
	readonly minimum?: number;
	readonly maximum?: number;
	readonly exclusiveMinimum?: number;
	readonly exclusiveMaximum?: number;
	readonly maxLength?: number;
}

export interface KeyRow {
	/** The dotted path. `[]` is an item of a list, and `*` is a name that the user chooses. */
	readonly key: string;
	readonly values: string;
	/** The default, "required", or empty for an optional key without a default. */
	readonly fallback: string;
	readonly description: string;
	/** The choices under which the key exists, outermost first. */
	readonly conditions: readonly Condition[];
	/** The row is for one value of a key that selects its siblings, such as `model.kind`. */
	readonly isChoice?: true;
}

interface Condition {
	readonly key: string;
	/** Each as in {@link KeyRow.values}. */
	readonly values: readonly string[];
}

export function jsonSchemaOf(schema: z.ZodType): JsonSchema {
	return z.toJSONSchema(schema, { io: "input", unrepresentable: "any" }) as JsonSchema;
}

/** Returns the alternatives of a union, with nested unions flattened. Any other schema is its own only alternative. */
function alternatives(schema: JsonSchema): JsonSchema[] {
	if (schema.deprecated) return [];
	return (schema.oneOf ?? schema.anyOf)?.flatMap(alternatives) ?? [schema];
}

function limits(schema: JsonSchema): string[] {
	// Zod writes the range of safe integers when a schema has no bound.
	const [min, max] = [schema.minimum, schema.maximum].map((bound) =>
		Math.abs(bound ?? 0) === Number.MAX_SAFE_INTEGER ? undefined : bound,
	);
	if (min !== undefined && max !== undefined) return [`${min} to ${max}`];
	const phrase = (before: string, bound: number | undefined, after = "") =>
		bound === undefined ? [] : [`${before} ${bound}${after}`];
	return [
		...phrase("at least", min),
		...phrase("above", schema.exclusiveMinimum),
		...phrase("at most", max),
		...phrase("below", schema.exclusiveMaximum),
		...phrase("at most", schema.maxLength, " characters"),
	];
}

function allowedValues(schema: JsonSchema): string {
	return [...new Set(alternatives(schema).map(allowedByAlternative))].join(" or ");
}

function allowedByAlternative(schema: JsonSchema): string {
	if (schema.const !== undefined) return code(String(schema.const));
	if (schema.enum !== undefined)
		return codes(schema.enum.filter((value) => !schema.refusedValues?.includes(value)).map(String));
	if (schema.prefixItems !== undefined) return `[${schema.prefixItems.map(allowedValues).join("; ")}]`;
	if (schema.type === "array") return schema.items ? `list of ${allowedValues(schema.items)}` : "list";
	if (schema.type === "object" || schema.$ref !== undefined) {
		const { additionalProperties: entry } = schema;
		return typeof entry === "object" ? `mapping of ${allowedValues(entry)}` : "mapping";
	}
	// A key that accepts numbers and booleans as well as strings reads them all as strings.
	const type = typeof schema.type === "object" ? "string" : (schema.type ?? "any");
	return [type, ...limits(schema)].join(", ");
}

const childKey = (path: string, name: string) => (path === "" ? name : `${path}.${name}`);

/** Returns the rows of a key and of every key below it. */
function rowsOfKey(schema: JsonSchema, key: string, isRequired: boolean): KeyRow[] {
	if (schema.deprecated || schema.readOnly) return [];
	const below = keyRows(schema, key);
	const values = allowedValues(schema);
	const isShown = schema.default !== undefined && (below.length === 0 || typeof schema.default !== "object");
	const fallback = isRequired ? "required" : isShown ? code(JSON.stringify(schema.default)) : "";
	const description = sentence(schema.description ?? "");
	return [{ key, values, fallback, description, conditions: [] }, ...below];
}

function rowsOfAlternative(schema: JsonSchema, path: string): KeyRow[] {
	const { properties = {}, required = [], items, additionalProperties } = schema;
	return [
		...Object.entries(properties).flatMap(([name, child]) =>
			rowsOfKey(child, childKey(path, name), required.includes(name)),
		),
		...(items ? keyRows(items, `${path}[]`) : []),
		...(typeof additionalProperties === "object" ? keyRows(additionalProperties, childKey(path, "*")) : []),
	];
}

/** Returns the key whose value selects one of these mappings. */
function discriminatorOf(mappings: readonly JsonSchema[]): string | undefined {
	return Object.keys(mappings[0]?.properties ?? {}).find((name) => {
		const choices = mappings.map(({ properties }) => properties?.[name] ?? {});
		const isFixed = choices.every((choice) => choice.const !== undefined || choice.enum !== undefined);
		return isFixed && new Set(choices.map(allowedValues)).size > 1;
	});
}

/** Returns a row for every key below `path`. A key that only some alternatives of a union have names those. */
export function keyRows(schema: JsonSchema, path = ""): KeyRow[] {
	const variants = alternatives(schema).filter((one) => one.type === "object" || one.type === "array");
	const discriminator = discriminatorOf(variants);
	const occurrences = variants.flatMap((variant) =>
		rowsOfAlternative(variant, path).map((row) => ({ row, variant })),
	);
	return [...Map.groupBy(occurrences, ({ row }) => JSON.stringify(row)).values()].map((alike) => {
		const { row } = alike[0]!;
		const having = alike.map(({ variant }) => variant);
		if (discriminator === undefined) return withRivals(row, path, having, variants);

		const key = childKey(path, discriminator);
		if (row.key === key) return { ...row, isChoice: true };
		if (having.length === variants.length) return row;
		const values = new Set(having.map(({ properties }) => allowedValues(properties![discriminator]!)));
		return { ...row, conditions: [{ key, values: [...values] }, ...row.conditions] };
	});
}

/** Where no key selects the alternative, the key that one requires can be replaced by that of another. */
function withRivals(row: KeyRow, path: string, having: JsonSchema[], variants: JsonSchema[]): KeyRow {
	const own = having.flatMap(({ required = [] }) => required);
	const rivals = variants
		.filter((variant) => !having.includes(variant))
		.flatMap(({ required = [] }) => required.find((name) => !own.includes(name)) ?? []);
	const isOwn = row.fallback === "required" && own.some((name) => childKey(path, name) === row.key);
	if (!isOwn || rivals.length === 0) return row;
	return { ...row, fallback: `required unless ${[...new Set(rivals)].map(code).join(" or ")} is set` };
}

/** Splits a union by the value of the key that selects its alternative. Any other schema stays whole, without a name. */
export function variantsOf(schema: JsonSchema): (readonly [name: string | undefined, JsonSchema])[] {
	const variants = alternatives(schema);
	const discriminator = discriminatorOf(variants);
	if (discriminator === undefined) return [[undefined, schema]];
	return variants.map((variant) => {
		const choice = variant.properties![discriminator]!;
		return [String(choice.const ?? choice.enum![0]), variant];
	});
}

export const KEY_COLUMNS = ["Key", "Values", "Default", "Description"];

export function keyCells({ key, values, fallback, description, conditions }: KeyRow): string[] {
	const ifs = conditions.map((one) => `*If ${code(one.key)} is ${one.values.join(", ")}.*`);
	return [code(key), values, fallback, [...ifs, description].join(" ").trim()];
}

export function keyTable(rows: readonly KeyRow[]): string {
	return table(KEY_COLUMNS, rows.map(keyCells));
}

export const topLevelKey = (key: string) => key.split(/[.[]/)[0]!;

/** Groups rows by the first part of their keys. */
export function byTopLevelKey(rows: readonly KeyRow[]): Map<string, KeyRow[]> {
	return Map.groupBy(rows, ({ key }) => topLevelKey(key));
}
