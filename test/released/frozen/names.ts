/** Finds the texts that code uses as a `name`, without running it. */
import { type SyntaxNode, walk } from "./syntax.ts";

/**
 * Lists the literals in a property or variable called `name`, and in an argument for a parameter of that name.
 * @param programs syntax trees by file. A function may be declared in any of them
 * @returns the literals by file, with `{}` for each expression of a template
 */
export function findNames(programs: Readonly<Record<string, SyntaxNode>>): Record<string, string[]> {
	const parameters = new Set<string>();
	walk(Object.values(programs), (node) => {
		const index = (node.value?.params ?? node.init?.params ?? node.params)?.findIndex(isName) ?? -1;
		if (index >= 0) parameters.add(`${(node.id ?? node.key)?.name} ${index}`);
		return true;
	});

	const findIn = (program: SyntaxNode) => {
		const names: string[] = [];
		walk(program, (node) => {
			if (node.type === "Property" && isName(node.key)) names.push(...readLiterals(node.value));
			if (node.type === "VariableDeclarator" && isName(node.id)) names.push(...readLiterals(node.init));
			const callee = (node.callee?.property ?? node.callee)?.name;
			for (const [index, argument] of node.arguments?.entries() ?? [])
				if (parameters.has(`${callee} ${index}`)) names.push(...readLiterals(argument));
			return true;
		});
		return names;
	};
	return Object.fromEntries(Object.entries(programs).map(([file, program]) => [file, findIn(program)]));
}

function isName(node: SyntaxNode): boolean {
	return (node.left ?? node).name === "name";
}

function readLiterals(node: SyntaxNode | null): string[] {
	if (node?.type === "ConditionalExpression") return [node.consequent, node.alternate].flatMap(readLiterals);
	if (node?.type === "AssignmentPattern") return readLiterals(node.right);
	if (node?.type === "TemplateLiteral") {
		const text = node.quasis.map(({ value }: SyntaxNode) => value.cooked).join("{}");
		return [text, ...node.expressions.flatMap(readLiterals)];
	}
	return typeof node?.value === "string" ? [node.value] : [];
}

/** Returns `FILE: NAME` for each pinned name that its file no longer has, or has less often. */
export function findLostNames(pinned: Record<string, string[]>, found: Record<string, string[]>): string[] {
	return Object.entries(pinned).flatMap(([file, names]) => {
		const count = (all: readonly string[], name: string) => all.filter((one) => one === name).length;
		const lost = [...new Set(names)].filter((name) => count(found[file] ?? [], name) < count(names, name));
		return lost.map((name) => `${file}: ${name}`);
	});
}
