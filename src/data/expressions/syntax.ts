/** The syntax tree, SQL's operator precedence, and the canonical text. */
import { isPlainName } from "./tokens.ts";

export type Form =
	| { readonly kind: "number"; readonly value: number }
	| { readonly kind: "text" | "date"; readonly value: string }
	| { readonly kind: "column"; readonly value: string }
	| { readonly kind: "true" | "false" | "null" }
	| { readonly kind: "prefix"; readonly operator: string }
	| { readonly kind: "binary"; readonly operator: string }
	| { readonly kind: "in" | "between"; readonly negated: boolean }
	| {
			readonly kind: "is";
			readonly negated: boolean;
			readonly test: "null" | "true" | "false" | "distinct from";
	  }
	| { readonly kind: "case"; readonly hasSubject: boolean; readonly hasElse: boolean }
	| { readonly kind: "call"; readonly name: string }
	| { readonly kind: "cast"; readonly to: "integer" | "double" | "date" };

/** A node of the syntax tree. */
export type Syntax<Kind extends Form["kind"] = Form["kind"]> = Form & {
	readonly kind: Kind;
	/** The operands, in written order. */
	readonly args: readonly Syntax[];
	/** The position of the value, operator or keyword, in code points from 1. */
	readonly position: number;
	/** Levels of this subtree. */
	readonly depth: number;
};

/** Precedence, as in PostgreSQL and DuckDB. A higher level binds more tightly. */
export const LEVEL = {
	any: 0,
	or: 1,
	and: 2,
	not: 3,
	is: 4,
	comparison: 5,
	membership: 6,
	sum: 7,
	product: 8,
	sign: 9,
	atom: 10,
} as const;

export const BINARY_LEVELS: ReadonlyMap<string, number> = new Map([
	["or", LEVEL.or],
	["and", LEVEL.and],
	...["=", "<>", "<", "<=", ">", ">="].map((symbol) => [symbol, LEVEL.comparison] as const),
	...["+", "-"].map((symbol) => [symbol, LEVEL.sum] as const),
	...["*", "/", "%"].map((symbol) => [symbol, LEVEL.product] as const),
]);

/** The number of choices that an error lists. */
export const CHOICES_SHOWN = 8;

/** Splits the operands of a `case` into its subject, its pairs of `when` and `then`, and its `else`. */
export function caseParts<Part>(
	{ hasSubject, hasElse }: Syntax<"case">,
	args: readonly Part[],
): { subject: Part | undefined; branches: [when: Part, result: Part][]; otherwise: Part | undefined } {
	const branches: [Part, Part][] = [];
	for (let at = Number(hasSubject); at + 1 < args.length; at += 2) branches.push([args[at]!, args[at + 1]!]);
	return {
		subject: hasSubject ? args[0] : undefined,
		branches,
		otherwise: hasElse ? args.at(-1) : undefined,
	};
}

export function quotedText(text: string): string {
	return `'${text.replaceAll("'", "''")}'`;
}

export function quotedName(name: string): string {
	return isPlainName(name) ? name : `"${name.replaceAll('"', '""')}"`;
}

/**
 * Writes a tree as one line that parses back to it. Readers need to know only the precedence of arithmetic:
 * `and` within `or`, an operation after `not`, and a condition within a comparison get parentheses.
 */
export function canonicalText(node: Syntax): string {
	const { args } = node;
	const value = (at: number): string => operandText(args[at]!, LEVEL.sum);
	const not = "negated" in node && node.negated ? "not " : "";
	switch (node.kind) {
		case "number":
			return String(node.value);
		case "text":
			return quotedText(node.value);
		case "date":
			return `date ${quotedText(node.value)}`;
		case "column":
			return quotedName(node.value);
		case "true":
		case "false":
		case "null":
			return node.kind;
		case "prefix":
			return `${node.operator === "not" ? "not " : node.operator}${operandText(args[0]!, LEVEL.atom)}`;
		case "binary":
			return binaryText(node);
		case "in":
			return `${value(0)} ${not}in (${args.slice(1).map(canonicalText).join(", ")})`;
		case "between":
			return `${value(0)} ${not}between ${value(1)} and ${value(2)}`;
		case "is":
			return `${value(0)} is ${not}${node.test}${args.length > 1 ? ` ${value(1)}` : ""}`;
		case "case":
			return caseText(node);
		case "call":
			return `${node.name}(${args.map(canonicalText).join(", ")})`;
		case "cast":
			return `cast(${canonicalText(args[0]!)} as ${node.to})`;
	}
}

function binaryText(node: Syntax<"binary">): string {
	const [left, right] = node.args as [Syntax, Syntax];
	const level = levelOf(node);
	const least = level === LEVEL.comparison ? LEVEL.sum : Math.max(level + 1, LEVEL.not);
	const isChain = level !== LEVEL.comparison && levelOf(left) === level;
	return `${operandText(left, isChain ? level : least)} ${node.operator} ${operandText(right, least)}`;
}

function caseText(node: Syntax<"case">): string {
	const { subject, branches, otherwise } = caseParts(node, node.args.map(canonicalText));
	return [
		subject === undefined ? "case" : `case ${subject}`,
		...branches.map(([when, result]) => `when ${when} then ${result}`),
		otherwise === undefined ? "end" : `else ${otherwise} end`,
	].join(" ");
}

function operandText(node: Syntax, leastLevel: number): string {
	return levelOf(node) < leastLevel ? `(${canonicalText(node)})` : canonicalText(node);
}

function levelOf(node: Syntax): number {
	if (node.kind === "binary") return BINARY_LEVELS.get(node.operator)!;
	if (node.kind === "prefix") return node.operator === "not" ? LEVEL.not : LEVEL.sign;
	if (node.kind === "in" || node.kind === "between") return LEVEL.membership;
	return node.kind === "is" ? LEVEL.is : LEVEL.atom;
}
