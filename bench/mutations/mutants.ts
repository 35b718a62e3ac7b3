/** Small wrong changes to the limits in a source file, which a test at the limit's edge must notice. */
import { parseAst } from "rolldown/parseAst";

export interface Mutant {
	/** Path from the repository's root. */
	readonly file: string;
	readonly line: number;
	/** Offsets of `original` in the file, in UTF-16 code units. */
	readonly start: number;
	readonly end: number;
	readonly original: string;
	readonly replacement: string;
}

interface SyntaxNode {
	readonly type: string;
	readonly start: number;
	readonly end: number;
	readonly [key: string]: unknown;
}

const OTHER_BOUNDARY: Readonly<Record<string, string>> = { "<": "<=", "<=": "<", ">": ">=", ">=": ">" };
/** Loop conditions are not limits, and mutating them may cause an infinite loop. */
const LOOPS = new Set(["ForStatement", "WhileStatement", "DoWhileStatement"]);

/**
 * Lists a file's mutants: each comparison with its boundary on the other side, and with its right side 5 % higher and
 * 5 % lower; each whole number that is added or subtracted raised by one; each `BigInt(minimum…)` one higher and lower.
 */
export function mutantsOf(file: string, source: string): Mutant[] {
	const text = ({ start, end }: SyntaxNode): string => source.slice(start, end);
	return [...nodesBelow(parseAst(source, { lang: "ts" }))].flatMap((node) =>
		replacementsOf(node, text).map((replacement) => ({
			file,
			line: source.slice(0, node.start).split("\n").length,
			start: node.start,
			end: node.end,
			original: text(node),
			replacement,
		})),
	);
}

/** Returns the source with one mutant applied. */
export function mutated(source: string, { start, end, replacement }: Mutant): string {
	return `${source.slice(0, start)}(${replacement})${source.slice(end)}`;
}

function replacementsOf(node: SyntaxNode, text: (node: SyntaxNode) => string): string[] {
	const minimum =
		node.type === "CallExpression" ? /^BigInt\(((?:\w+\.)?minimum\w+)\)$/.exec(text(node)) : null;
	if (minimum !== null) return [`BigInt(${minimum[1]} - 1)`, `BigInt(${minimum[1]} + 1)`];
	if (node.type !== "BinaryExpression") return [];
	const operator = node.operator as string;
	const [left, right] = [`(${text(node.left as SyntaxNode)})`, text(node.right as SyntaxNode)];
	if (/^[+-]$/.test(operator) && /^\d+$/.test(right)) return [`${left} ${operator} ${Number(right) + 1}`];
	const other = OTHER_BOUNDARY[operator];
	if (other === undefined) return [];
	// Scaling has no effect on zero, or on a comparison of integers with a small integer.
	const factors = /^\dn?$/.test(right) ? [] : [1.05, 0.95];
	return [
		`${left} ${other} (${right})`,
		...factors.map((factor) => `${left} ${operator} ${factor} * Number(${right})`),
	];
}

function* nodesBelow(value: unknown): Generator<SyntaxNode> {
	if (typeof value !== "object" || value === null) return;
	const node = value as SyntaxNode;
	if (typeof node.type === "string") yield node;
	for (const [key, child] of Object.entries(value)) {
		if (!(key === "test" && LOOPS.has(node.type))) yield* nodesBelow(child);
	}
}
