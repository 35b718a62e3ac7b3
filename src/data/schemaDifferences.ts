/** Compares dataset schemas. */
import { encodeCanonical, equalBytes } from "../../crypto/encoding/cbor.ts";
import type { RegisteredSchema } from "./schema.ts";

/** Whether two JSON values are equal, whatever the order of their keys and the Unicode form of their letters. */
export function isSameValue(one: unknown, other: unknown): boolean {
	return equalBytes(comparable(one), comparable(other));
}

function comparable(value: unknown): Uint8Array {
	return encodeCanonical(JSON.parse(JSON.stringify(value ?? null).normalize("NFC")));
}

/** Names the parts in which two schemas differ, such as `column age` or `label`. Empty if they are equal. */
export function schemaDifferences(one: RegisteredSchema, other: RegisteredSchema): string[] {
	const keys = new Set([...Object.keys(one), ...Object.keys(other)] as (keyof RegisteredSchema)[]);
	const differing = [...keys].filter((key) => key !== "features" && !isSameValue(one[key], other[key]));
	return [...featureDifferences(one, other), ...differing];
}

function featureDifferences(
	{ features: one }: RegisteredSchema,
	{ features: other }: RegisteredSchema,
): string[] {
	if (isSameValue(one, other)) return [];
	if (!("columns" in one && "columns" in other)) return ["features"];
	const [ours, theirs] = [one, other].map(
		({ columns }) => new Map(columns.map((column) => [column.name, column])),
	);
	const names = new Set([...ours!.keys(), ...theirs!.keys()]);
	const columns = [...names].filter((name) => !isSameValue(ours!.get(name), theirs!.get(name)));
	const isReordered = columns.length === 0 && !isSameValue(one.columns, other.columns);
	return [
		...columns.map((name) => `column ${name}`),
		...(isReordered ? ["the order of the columns"] : []),
		...(one.scale === other.scale ? [] : ["features.scale"]),
	];
}
