/** Describes a design's columns as calculations, so that a client can predict without reading the formula. */
import type { Expression } from "../contract/modelTerms.ts";
import type { StudySetting } from "../contract/table.ts";
import { describeChoice, MISSING, readBranches } from "./branches.ts";
import { COMPILED, columnAt, levelComparison, readDate } from "./numbers.ts";
import { BRANCH_FUNCTIONS } from "./spellings.ts";
import { isMissing, type Syntax, type SyntaxOf } from "./syntax.ts";

/** @param node one that `numericOf` accepts, or a category's name */
export function expressionOf(node: Syntax, setting: StudySetting): Expression {
	const of = (part: Syntax) => expressionOf(part, setting);
	if (COMPILED.has(node)) return COMPILED.get(node)!.expression;
	if (isMissing(node)) return MISSING;
	switch (node.kind) {
		case "name": {
			const column = columnAt(node, setting);
			if (column.kind === "category") return { column: column.name, levels: column.levels };
			return { column: column.name, ...(column.kind === "yes-no" && { levels: ["no", "yes"] }) };
		}
		case "group":
			return of(node.operand);
		case "unary":
			return { call: node.operator === "!" ? "==" : node.operator, of: [0, of(node.operand)] };
		case "binary":
			return operationOf(node, setting);
		case "call":
			return describeCall(node, of);
		default:
			return "value" in node ? Number(node.value) : Number.NaN;
	}
}

function describeCall(call: SyntaxOf<"call">, of: (part: Syntax) => Expression): Expression {
	if (call.name === "as.Date") return readDate(call);
	if ((BRANCH_FUNCTIONS as readonly string[]).includes(call.name)) {
		const { conditions, results, skipsMissing } = readBranches(call);
		return describeChoice(conditions.map(of), results.map(of), skipsMissing);
	}
	const operands = call.args.map(({ value }) => of(value));
	return ["I", "as.numeric", "as.integer"].includes(call.name)
		? operands[0]!
		: { call: call.name, of: operands };
}

function operationOf({ operator, left, right }: SyntaxOf<"binary">, setting: StudySetting): Expression {
	const isComparison = ["==", "!=", "%in%"].includes(operator);
	// A literal that is compared with a column's levels stands for its index among them.
	const operand = (node: Syntax, other: Syntax) =>
		(isComparison ? levelComparison(other, node, setting)?.[1].bounds[0] : undefined) ??
		expressionOf(node, setting);
	const rights =
		operator === "%in%" && right.kind === "call" ? right.args.map(({ value }) => value) : [right];
	return { call: operator, of: [operand(left, right), ...rights.map((one) => operand(one, left))] };
}
