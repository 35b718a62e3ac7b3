/** Describes a design's columns as calculations, so that a client can predict without reading the formula. */
import type { Expression } from "../contract/modelTerms.ts";
import type { StudySetting } from "../contract/table.ts";
import { columnAt, levelComparison } from "./numbers.ts";
import type { Syntax, SyntaxOf } from "./syntax.ts";

/** @param node one that `numericOf` accepts, or a category's name */
export function expressionOf(node: Syntax, setting: StudySetting): Expression {
	const of = (part: Syntax) => expressionOf(part, setting);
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
			return node.name === "I" ? of(node.args[0]!.value) : { call: node.name, of: [of(node.args[0]!.value)] };
		default:
			return "value" in node ? Number(node.value) : Number.NaN;
	}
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
