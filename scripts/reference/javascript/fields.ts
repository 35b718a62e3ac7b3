/** Lists the fields of a type as the compiler resolves it, so that a type inferred from a schema shows its contents. */

import type { Node } from "typescript/unstable/ast";
import {
	isCallExpression,
	isPropertyAccessExpression,
	isPropertyAssignment,
	isStringLiteral,
} from "typescript/unstable/ast/is";
import {
	type Checker,
	NodeBuilderFlags,
	SignatureKind,
	SymbolFlags,
	type Type,
	type Symbol as TypeSymbol,
} from "typescript/unstable/sync";
import { code, sentence } from "../format.ts";

export interface Context {
	readonly checker: Checker;
	/** A Markdown link for each exported type, by the type's ID. */
	readonly links: ReadonlyMap<number, string>;
}

/** A type in Markdown, and the objects in it that have no exported name. */
interface Shape {
	readonly text: string;
	/** `step` leads from the field to the object: `[]` for an array's items, `.*` for a record's values. */
	readonly objects: readonly { readonly step: string; readonly type: Type }[];
}

/** Turns a docstring into Markdown. */
export const docText = (text: string) =>
	text
		.replace(/\{@link ([^}]+)\}/g, "`$1`")
		.replace(/(?<!\n)\n(?![\n-]) */g, " ")
		.trim();

function alternatives(shapes: readonly Shape[]): Shape {
	const texts = new Set(shapes.map(({ text }) => text));
	const rank = (text: string) => ["`null`", "`undefined`"].indexOf(text);
	const ordered = [...texts].sort((a, b) => rank(a) - rank(b));
	return {
		text: ordered.join(" | ").replace("`false` | `true`", "`boolean`"),
		objects: shapes.flatMap(({ objects }) => objects),
	};
}

function container(kind: string, step: string, { text, objects }: Shape): Shape {
	return {
		text: `${kind} of ${text.includes(" | ") ? `(${text})` : text}`,
		objects: objects.map((one) => ({ ...one, step: step + one.step })),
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
		text: code(checker.typeToString(type, undefined, NodeBuilderFlags.NoTruncation)),
		objects: [],
	});
	if (type.isUnionType()) return alternatives(type.getTypes().map(inner));
	if (!type.isObjectType() && !type.isIntersectionType()) return printed();
	if (type.isTypeReference() && checker.isArrayType(type))
		return container("array", "[]", alternatives(checker.getTypeArguments(type).map(inner)));

	const isNamed = type.isTypeReference() || (outer.length > 0 && hasMethods(checker, type));
	if (isNamed || checker.getSignaturesOfType(type, SignatureKind.Call).length > 0) return printed();
	const [index] = checker.getIndexInfosOfType(type);
	if (index !== undefined && checker.getPropertiesOfType(type).length === 0)
		return container("record", ".*", inner(index.valueType));
	return { text: "object", objects: [{ step: "", type }] };
}

export const isMethod = ({ flags }: TypeSymbol) => (flags & SymbolFlags.Method) !== 0;

const hasMethods = (checker: Checker, type: Type) => checker.getPropertiesOfType(type).some(isMethod);

export const declarations = (symbol: TypeSymbol) =>
	symbol.declarations.flatMap((handle) => handle.resolve() ?? []);

/** Returns the text of `describe` in a schema such as `z.string().describe("...").optional()`. */
function schemaDescription(node: Node): string {
	if (isPropertyAssignment(node)) return schemaDescription(node.initializer);
	if (!isCallExpression(node) || !isPropertyAccessExpression(node.expression)) return "";

	const [text] = node.arguments;
	const isDescription =
		node.expression.name.text === "describe" && text !== undefined && isStringLiteral(text);
	return isDescription ? sentence(text.text) : schemaDescription(node.expression.expression);
}

function describeField(checker: Checker, field: TypeSymbol): string {
	return (
		docText(field.getDocumentationComment(checker)) || declarations(field).map(schemaDescription).join(" ")
	);
}

/**
 * Returns the path, type and description of each field, nested ones included. The variants of a union share their rows,
 * and a field that some of them lack is optional.
 */
export function fieldRows(
	context: Context,
	{ objects }: Shape,
	path = "",
	outer: readonly Type[] = [],
): string[][] {
	const { checker } = context;
	return [...Map.groupBy(objects, ({ step }) => step)].flatMap(([step, variants]) => {
		const enclosing = [...outer, ...variants.map(({ type }) => type)];
		const properties = variants.flatMap(({ type }) => checker.getPropertiesOfType(type));
		const fields = Map.groupBy(
			properties.filter((one) => !isMethod(one)),
			({ name }) => name,
		);

		return [...fields].flatMap(([name, symbols]) => {
			const field = `${path}${step}.${name}`.replace(/^\./, "");
			const isOptional =
				symbols.length < variants.length || symbols.some(({ flags }) => flags & SymbolFlags.Optional);
			const types = checker.getTypeOfSymbol(symbols).filter((type) => type !== undefined);
			const shape = alternatives(types.map((type) => describeType(context, type, enclosing)));
			const docs = new Set(symbols.map((one) => describeField(checker, one)));
			const text = isOptional ? shape.text.replaceAll(/ \| `undefined`(?= \||$)/g, "") : shape.text;
			return [
				[code(isOptional ? `${field}?` : field), text, [...docs].join(" ").trim()],
				...fieldRows(context, shape, field, enclosing),
			];
		});
	});
}
