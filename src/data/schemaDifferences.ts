/** Compares dataset schemas. */
import { encodeCanonical, equalBytes } from "../../crypto/encoding/cbor.ts";
import type { RegisteredSchema } from "./schema.ts";

/** A part of a schema, such as `column age` or `label`, with both definitions as text. An absent one is left out. */
export interface SchemaDifference {
	readonly part: string;
	readonly expected?: string;
	readonly found?: string;
}

/** Whether two JSON values are equal, whatever the order of their keys and the Unicode form of their letters. */
export function isSameValue(one: unknown, other: unknown): boolean {
	return (
		JSON.stringify(one) === JSON.stringify(other) ||
		equalBytes(encodeComparably(one), encodeComparably(other))
	);
}

export function encodeComparably(value: unknown): Uint8Array {
	return encodeCanonical(JSON.parse(JSON.stringify(value ?? null), normalized));
}

/** Normalizes after parsing: in JSON text, an escape such as `\n` could merge with a combining mark after it. */
function normalized(_key: string, value: unknown): unknown {
	if (typeof value === "string") return value.normalize("NFC");
	if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
	return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key.normalize("NFC"), inner]));
}

/** Returns the parts in which two schemas differ, columns first. Empty if they are equal. */
export function schemaDifferences(expected: RegisteredSchema, found: RegisteredSchema): SchemaDifference[] {
	const [one, other] = [partsOf(expected, found), partsOf(found, expected)];
	const parts = [...new Set([...one.keys(), ...other.keys()])];
	const columns = new Set(
		[expected, found].flatMap((schema) => [...namedColumns(schema).keys()].map(nameColumnPart)),
	);
	return parts
		.filter((part) => !isSameValue(one.get(part), other.get(part)))
		.sort((a, b) => Number(columns.has(b)) - Number(columns.has(a)))
		.map((part) => ({
			part,
			...(one.has(part) ? { expected: textOf(one.get(part)) } : {}),
			...(other.has(part) ? { found: textOf(other.get(part)) } : {}),
		}));
}

/** Returns each part of a schema as text. */
export function schemaParts(schema: RegisteredSchema): { readonly part: string; readonly value: string }[] {
	return [...partsOf(schema)].map(([part, value]) => ({ part, value: textOf(value) }));
}

/** @param other adds the order of the columns that both schemas have as a part */
function partsOf(schema: RegisteredSchema, other?: RegisteredSchema): Map<string, unknown> {
	const { features, ...keys } = schema;
	const { scale, ...unnamed } = features;
	const columns = namedColumns(schema);
	const others = other && namedColumns(other);
	const parts: (readonly [string, unknown])[] = [
		...[...columns].map(([name, column]) => [nameColumnPart(name), column] as const),
		["the order of the columns", others && [...columns.keys()].filter((name) => others.has(name))],
		["features", "columns" in features ? undefined : unnamed],
		["features.scale", scale],
		...Object.entries(keys),
	];
	return new Map(parts.filter(([, value]) => value !== undefined));
}

function nameColumnPart(name: string): string {
	return `column ${name}`;
}

function namedColumns({ features }: RegisteredSchema): Map<string, object> {
	const columns = "columns" in features ? features.columns : [];
	return new Map(columns.map(({ name, ...column }) => [name.normalize("NFC"), column]));
}

/** Writes a part as in `number, bounds [0, 120], unit "years"`. Quotes keep a value apart from the text around it. */
function textOf(value: unknown): string {
	if (Array.isArray(value)) return `[${value.map(textOf).join(", ")}]`;
	if (typeof value !== "object" || value === null) return JSON.stringify(value);
	return Object.entries(value)
		.map(([key, inner]) => (key === "kind" ? inner : `${key} ${textOf(inner)}`))
		.join(", ");
}
