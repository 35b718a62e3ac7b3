/** Reads message kinds, fields and their bounds from zod schemas. */
import { z } from "zod";

/** The kind of a message whose schema has no `kind` field. */
const ONLY_KIND = "message";

/** What the schemas declare about one field. */
export interface Declared {
	/** The largest integer that is allowed. */
	largest?: number;
	/** Values of an enum, or of the literals of a union. */
	readonly choices: Set<unknown>;
}

export interface Catalogue {
	readonly kinds: ReadonlySet<string>;
	/** By `kind.path`, with `[]` for any list entry: `decision.message.statements[].by`. */
	readonly fields: ReadonlyMap<string, Declared>;
}

export function kindOf(message: unknown): string {
	return (message as { kind?: string }).kind ?? ONLY_KIND;
}

export function catalogueOf(schemas: readonly z.ZodType[]): Catalogue {
	const kinds = new Set<string>();
	const fields = new Map<string, Declared>();
	const visit = (schema: unknown, name: string): void => {
		for (const one of alternativesOf(schema)) {
			const declared = fields.get(name) ?? { choices: new Set() };
			fields.set(name, declared);
			if (one instanceof z.ZodObject)
				for (const [key, inner] of Object.entries(one.shape)) visit(inner, `${name}.${key}`);
			else if (one instanceof z.ZodArray) visit(one.element, `${name}[]`);
			else if (one instanceof z.ZodTuple) for (const item of one.def.items) visit(item, `${name}[]`);
			else if (one instanceof z.ZodEnum) for (const choice of one.options) declared.choices.add(choice);
			else if (one instanceof z.ZodLiteral) for (const choice of one.values) declared.choices.add(choice);
			else if (one instanceof z.ZodNumber && Number.isFinite(one.maxValue))
				declared.largest = one.maxValue as number;
		}
	};
	for (const message of schemas.flatMap(alternativesOf)) {
		if (!(message instanceof z.ZodObject))
			throw new Error("A message schema must be an object or a union of objects.");
		const { kind } = message.shape;
		const names =
			kind instanceof z.ZodLiteral ? kind.values : kind instanceof z.ZodEnum ? kind.options : [ONLY_KIND];
		for (const name of names) {
			kinds.add(String(name));
			visit(message, String(name));
		}
	}
	return { kinds, fields };
}

/** The schemas that a value may match, without wrappers and unions. */
function alternativesOf(schema: unknown): unknown[] {
	if (schema instanceof z.ZodUnion) return schema.options.flatMap(alternativesOf);
	if (schema instanceof z.ZodPipe) return alternativesOf(schema.in);
	const { innerType } = (schema as z.ZodType).def as { innerType?: unknown };
	return innerType === undefined ? [schema] : alternativesOf(innerType);
}
