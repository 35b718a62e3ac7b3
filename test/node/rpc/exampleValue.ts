/** Builds a small value that a schema accepts. */
import { z } from "zod";

const LEAVES = [
	"example-1",
	"2026-01-02T03:04:05.000Z",
	"2026-01-02",
	"ab".repeat(32),
	"/example",
	1,
	0.5,
	1e-6,
	true,
	null,
	{},
];

function candidatesFor(schema: z.core.$ZodType): unknown[] {
	if (schema instanceof z.ZodObject) {
		const required = Object.entries(schema.shape).filter(
			([, field]) => !z.safeParse(field, undefined).success,
		);
		return [Object.fromEntries(required.map(([key, field]) => [key, exampleValue(field)]))];
	}
	if (schema instanceof z.ZodArray) return [[], [exampleValue(schema.element)]];
	if (schema instanceof z.ZodTuple) return [schema.def.items.map(exampleValue)];
	if (schema instanceof z.ZodUnion) return schema.options.map(exampleValue);
	if (schema instanceof z.ZodEnum) return schema.options;
	if (schema instanceof z.ZodLiteral) return [...schema.values];
	if (schema instanceof z.ZodReadonly) return candidatesFor(schema.def.innerType);
	return LEAVES;
}

/** Returns undefined if it finds no such value. Optional fields are left out, and lists are empty where possible. */
export function exampleValue(schema: z.core.$ZodType): unknown {
	return candidatesFor(schema).find((candidate) => z.safeParse(schema, candidate).success);
}
