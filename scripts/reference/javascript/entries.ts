/** Renders one export: its docstring, signature, fields and methods. */
import type { Node } from "typescript/ast";
import { isClassDeclaration, isConstructorDeclaration, isFunctionDeclaration } from "typescript/ast/is";
import { SymbolFlags, type Symbol as TypeSymbol } from "typescript/sync";
import { docText } from "../compiler.ts";
import { code, codes, paragraphs, sentence } from "../format.ts";
import { type Context, declarations, describeType, isMethod, listFields } from "./fields.ts";

const block = (text: string) => `\`\`\`ts\n${text.replaceAll("\t", "  ")}\n\`\`\``;

/** Returns a declaration as it is written, without the bodies of functions. */
function signature(node: Node): string {
	const text = node.getText();
	if (isClassDeclaration(node)) {
		const members = node.members.map((member) => `\t${signature(member)}\n`);
		return `${text.slice(0, node.members.pos - node.getStart())}\n${members.join("")}}`;
	}

	const body = isFunctionDeclaration(node) || isConstructorDeclaration(node) ? node.body : undefined;
	return body === undefined ? text : `${text.slice(0, body.pos - node.getStart())};`;
}

function documentation({ checker }: Context, symbol: TypeSymbol): string {
	const tags = declarations(symbol)
		.flatMap(({ jsDoc }) => jsDoc?.at(-1)?.getText() ?? [])
		.flatMap((text) =>
			text
				.replace(/^\/\*\*|\*\/$|^\s*\*(?!\/)/gm, "")
				.split(/^\s*@/m)
				.slice(1),
		)
		.map((tag) => `- ${sentence(docText(tag).replace(/^param (\S+)/, "`$1`:"))}`);
	return paragraphs([docText(symbol.getDocumentationComment(checker)), tags.join("\n")]);
}

function valueSignature({ checker }: Context, symbol: TypeSymbol): string {
	const type = symbol.flags & SymbolFlags.Variable ? checker.getTypeOfSymbol(symbol) : undefined;
	if (type !== undefined) return `const ${symbol.name}: ${checker.typeToString(type)};`;
	return declarations(symbol)
		.map(signature)
		.join("\n")
		.replace(/^export /gm, "");
}

function typeBlocks(context: Context, symbol: TypeSymbol): string[] {
	const type = context.checker.getDeclaredTypeOfSymbol(symbol);
	const shape = describeType(context, type);
	if (shape.objects.length === 0) return [`Type: ${shape.text}`];
	if (type.isUnionType()) return [block(valueSignature(context, symbol))];

	const methods = context.checker.getPropertiesOfType(type).filter(isMethod);
	// A service's methods answer those of the RPC, whose reference describes them.
	if (symbol.name.endsWith("Service")) return [`Methods: ${codes(methods.map(({ name }) => name))}`];
	return [
		listFields(context, shape).join("\n"),
		...methods.flatMap((method) => [
			`### ${code(`${symbol.name}.${method.name}`)}`,
			block(valueSignature(context, method).replace(/^\t/gm, "")),
			documentation(context, method),
		]),
	];
}

/** @throws Error if the export has no docstring */
export function renderEntry(context: Context, symbol: TypeSymbol): string {
	if (symbol.getDocumentationComment(context.checker) === "")
		throw new Error(`${symbol.name} is public, so give it a docstring.`);

	const text = documentation(context, symbol);
	const blocks =
		symbol.flags & SymbolFlags.Value
			? [block(valueSignature(context, symbol)), text]
			: [text, ...typeBlocks(context, symbol)];
	return paragraphs([`## ${code(symbol.name)}`, ...blocks]);
}
