/** Lists the fields of a type as the compiler resolves it, so that a type inferred from a schema shows its contents. */

import {
	type Checker,
	SignatureKind,
	SymbolFlags,
	type Type,
	TypeFormatFlags,
	type Symbol as TypeSymbol,
} from "typescript/sync";
import { docText } from "../compiler.ts";
import { code, sentence } from "../format.ts";

export interface Context {
	readonly checker: Checker;
	/** A Markdown link for each exported type, by the type's ID. */
	readonly links: ReadonlyMap<number, string>;
}

/** A type in Markdown, and the objects in it that have no exported name. */
interface Shape {
	readonly text: string;
	readonly objects: readonly Type[];
}

function alternatives(shapes: readonly Shape[]): Shape {
	const texts = new Set(shapes.map(({ text }) => text));
	const rank = (text: string) => ["`null`", "`undefined`"].indexOf(text);
	const ordered = [...texts].sort((a, b) => rank(a) - rank(b));
	return {
		text: ordered.join(" | ").replace("`false` | `true`", "`boolean`"),
		objects: shapes.flatMap(({ objects }) => objects),
	};
}

function container(kind: string, { text, objects }: Shape): Shape {
	return {
		text: `${kind} of ${text.includes(" | ") ? `(${text})` : text}`,
		objects,
	};
}

/** @param outer the types that contain this one. Without any, an exported type is spelled out instead of linked. */
export function describeType(context: Context, type: Type, outer: readonly Type[] = []): Shape {
	const { checker, links } = context;
	const link = outer.length > 0 ? links.get(type.id) : undefined;
	if (link !== undefined) return { text: link, objects: [] };
	if (outer.includes(type)) return { text: "the enclosing type", objects: [] };

	const inner = (one: Type) => describeType(context, one, [...outer, type]);
	const printed = () => ({
		text: code(checker.typeToString(type, undefined, TypeFormatFlags.NoTruncation)),
		objects: [],
	});
	if (type.isUnionType()) return alternatives(type.getTypes().map(inner));
	if (!type.isObjectType() && !type.isIntersectionType()) return printed();
	if (type.isTypeReference() && checker.isArrayType(type))
		return container("array", alternatives(checker.getTypeArguments(type).map(inner)));

	const isNamed = type.isTypeReference() || (outer.length > 0 && hasMethods(checker, type));
	if (isNamed || checker.getSignaturesOfType(type, SignatureKind.Call).length > 0) return printed();
	const [index] = checker.getIndexInfosOfType(type);
	if (index !== undefined && checker.getPropertiesOfType(type).length === 0)
		return container("record", inner(index.valueType));
	return { text: "object", objects: [type] };
}

export const isMethod = ({ flags }: TypeSymbol) => (flags & SymbolFlags.Method) !== 0;

const hasMethods = (checker: Checker, type: Type) => checker.getPropertiesOfType(type).some(isMethod);

export const declarations = (symbol: TypeSymbol) =>
	symbol.declarations.flatMap((handle) => handle.resolve() ?? []);

/**
 * Returns the lines of a nested list, with each field's name, type and description. The variants of a union share one
 * list, and a field that some of them lack is optional.
 */
export function listFields(context: Context, { objects }: Shape, outer: readonly Type[] = []): string[] {
	const { checker } = context;
	const enclosing = [...outer, ...objects];
	const fields = objects.flatMap((type) => checker.getPropertiesOfType(type)).filter((one) => !isMethod(one));

	return [...Map.groupBy(fields, ({ name }) => name)].flatMap(([name, symbols]) => {
		const isOptional =
			symbols.length < objects.length || symbols.some(({ flags }) => flags & SymbolFlags.Optional);
		const types = checker.getTypeOfSymbol(symbols).filter((type) => type !== undefined);
		const shape = alternatives(types.map((type) => describeType(context, type, enclosing)));

		const text = isOptional ? shape.text.replaceAll(/ \| `undefined`(?= \||$)/g, "") : shape.text;
		const docs = [...new Set(symbols.map((one) => docText(one.getDocumentationComment(checker))))]
			.join(" ")
			.trim();
		return [
			`- **${name}${isOptional ? "?" : ""}**: ${text}${docs && `. ${sentence(docs)}`}`,
			...listFields(context, shape, enclosing).map((line) => `  ${line}`),
		];
	});
}
