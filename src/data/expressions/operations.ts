/** The type rules of comparisons, arithmetic, branches and casts. */
import { valueReader } from "../features/cellCodes.ts";
import { movedDate } from "./calendar.ts";
import {
	type Category,
	isAmong,
	isCategory,
	literalText,
	mergedCategories,
	sameCategory,
} from "./categoryRules.ts";
import type { Operator } from "./expression.ts";
import { invalid } from "./limits.ts";
import {
	categoryAsNumber,
	commonKind,
	excerpt,
	literalNumber,
	type Operand,
	type PlainKind,
	type Typed,
	termAs,
	typed,
} from "./operands.ts";
import type { StepList, Term } from "./stepList.ts";
import type { Syntax } from "./syntax.ts";

export function equal(steps: StepList, a: Operand, b: Operand): Term {
	if (isListed(a) && literalText(b) !== undefined) return isAmong(steps, a, [b]);
	if (isListed(b) && literalText(a) !== undefined) return isAmong(steps, b, [a]);
	const word = wordCode(a, b) ?? wordCode(b, a);
	if (word !== undefined) return steps.apply("equal", (a.type.kind === "yes-no" ? a : b).term, word);
	if (isCategory(a) && isCategory(b)) return sameCategory(steps, a, b);
	const kind = commonKind([a, b]);
	// The other operand of a category can only be null here.
	if (kind === "category") return steps.apply("equal", a.term, b.term);
	return steps.apply("equal", termAs(steps, a, kind), termAs(steps, b, kind));
}

/** Reads a literal as a cell of a yes-no column, as in `smoker = 'yes'`. Only a column knows what its words mean. */
function wordCode({ type, node }: Operand, literal: Operand): number | undefined {
	const text = literalText(literal);
	if (type.kind !== "yes-no" || node.kind !== "column" || text === undefined) return undefined;
	const code = valueReader({ ...type, name: node.value }, {})(text);
	if (code !== undefined) return code;
	throw invalid(
		literal.node.position,
		`${excerpt(literal.node)} is not a word for yes or no in ${excerpt(node)}. Write true or false.`,
	);
}

/** Whether an operand has a list that literals must be in. A text literal has none. */
function isListed(
	operand: Operand,
): operand is Category & { readonly node: { readonly kind: Exclude<Syntax["kind"], "text"> } } {
	return isCategory(operand) && operand.node.kind !== "text";
}

/** `subject in (items)`. */
export function among(steps: StepList, subject: Operand, items: readonly Operand[]): Term {
	if (isListed(subject) && items.every((item) => literalText(item) !== undefined))
		return isAmong(steps, subject, items);
	return items.map((item) => equal(steps, subject, item)).reduce((a, b) => steps.apply("or", a, b));
}

/** Converts operands to one type that has an order. */
export function ordered(steps: StepList, operands: readonly Operand[]): { kind: PlainKind; terms: Term[] } {
	const kind = commonKind(operands);
	if (kind !== "category") return { kind, terms: operands.map((operand) => termAs(steps, operand, kind)) };
	const { node } = operands.find(isCategory)!;
	throw invalid(node.position, `${excerpt(node)} has no order. List the values that you mean with \`in\`.`);
}

export function less(steps: StepList, a: Operand, b: Operand): Term {
	return steps.apply("less", ...ordered(steps, [a, b]).terms);
}

export function greater(steps: StepList, a: Operand, b: Operand): Term {
	return steps.apply("less", ...ordered(steps, [a, b]).terms.reverse());
}

/** Converts the results of a `case` or `coalesce` to one type. */
export function unified(
	steps: StepList,
	branches: readonly Operand[],
): { type: Typed["type"]; terms: Term[] } {
	if (commonKind(branches) === "category") return mergedCategories(steps, branches);
	const { kind, terms } = ordered(steps, branches);
	return { type: { kind }, terms };
}

/** Applies an operator to operands of one kind, which is also the kind of the result. */
export function applied(steps: StepList, op: Operator, kind: PlainKind, operands: readonly Operand[]): Typed {
	return typed(kind, steps.apply(op, ...operands.map((operand) => termAs(steps, operand, kind))));
}

/** `a + b` or `a - b`, for numbers and dates. */
export function additive(steps: StepList, op: "add" | "subtract", a: Operand, b: Operand): Typed {
	if (a.type.kind !== "date" && b.type.kind !== "date") return applied(steps, op, "number", [a, b]);
	if (op === "subtract" && (b.type.kind === "date" || b.node.kind === "text"))
		return typed("number", applied(steps, op, "date", [a, b]).term);
	const [date, days] = a.type.kind === "date" ? [a, b] : [b, a];
	if (!Number.isInteger(literalNumber(days.node) ?? 0))
		throw invalid(
			days.node.position,
			"only whole days can be added to or subtracted from a date. Write a whole number.",
		);
	return typed("date", movedDate(steps, op, date.term, termAs(steps, days, "number")));
}

export function cast(steps: StepList, operand: Operand, to: Syntax<"cast">["to"]): Typed {
	const { term, type, node } = operand;
	if (to === "date") return typed("date", termAs(steps, operand, "date"));
	if (type.kind === "yes-no" || type.kind === "null") return typed("number", term);
	if (to === "integer")
		throw invalid(
			node.position,
			"only a yes/no value can be cast to integer. Use round(x), floor(x) or cast(x as double).",
		);
	const spelled = type.kind === "category" ? categoryAsNumber(steps, term, type) : undefined;
	return typed("number", spelled ?? termAs(steps, operand, "number"));
}
