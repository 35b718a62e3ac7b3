/** Typed operands, and the conversions between their types. */
import type { AlthingError } from "#crypto/error.ts";
import { numberIn } from "../features/numberTexts.ts";
import { literalDay } from "./calendar.ts";
import type { CategoryType, ValueType } from "./expression.ts";
import { invalid } from "./limits.ts";
import type { StepList, Term } from "./stepList.ts";
import { canonicalText, type Syntax } from "./syntax.ts";

/** A checked subexpression. A text literal is a complete category with one value. */
export interface Typed {
	readonly term: Term;
	/** The literal `null` fits every type. */
	readonly type: ValueType | { readonly kind: "null" };
	/** Present for a timestamp column with hours. Its `term` is its day. */
	readonly hour?: Term;
}

export interface Operand extends Typed {
	readonly node: Syntax;
}

type Kind = Typed["type"]["kind"];
export type PlainKind = Exclude<Kind, "category">;

const KIND_NAMES: Readonly<Record<Kind, string>> = {
	number: "a number",
	date: "a date",
	"yes-no": "a yes/no value",
	category: "a category",
	null: "null",
};

const CONVERSION_ADVICE: Readonly<Partial<Record<`${Kind | "text"} as ${Kind}`, string>>> = {
	"text as number": 'Write numbers without quotes, and column names without quotes or in "double quotes".',
	"text as yes-no": "Write true or false, without quotes.",
	"yes-no as number": "Write cast(x as integer), or compare it with true or false.",
	"number as yes-no": "Write a condition such as x > 0, or the value true or false.",
	"category as yes-no": "Write a condition such as x = 'value', or the value true or false.",
	"category as number":
		"Give each value a number with `case`, or write cast(x as double) if all are numbers.",
	"date as number": "Use year(x), or subtract another date.",
	"number as date": "Write a date in quotes, such as '2020-01-31'.",
};

export function typed(kind: PlainKind, term: Term): Typed {
	return { term, type: { kind } };
}

/** Returns a subexpression's text for a message, shortened if it is long. */
export function excerpt(node: Syntax): string {
	const characters = [...canonicalText(node)];
	return `\`${characters.length > 60 ? `${characters.slice(0, 57).join("")}...` : characters.join("")}\``;
}

/** Returns the kind to which all operands must convert. A category may convert to another kind. */
export function commonKind(operands: readonly Operand[]): Kind {
	const kinds = operands.map(({ type }) => type.kind).filter((kind) => kind !== "null");
	return kinds.find((kind) => kind !== "category") ?? kinds[0] ?? "null";
}

/**
 * Returns an operand as a value of `kind`. Besides null, two things convert: a text literal to a date, and a
 * complete category of numbers, such as a class label, to a number.
 * @throws AlthingError `expression.invalid`
 */
export function termAs(steps: StepList, operand: Operand, kind: PlainKind): Term {
	const { term, type, node } = operand;
	if (type.kind === kind || type.kind === "null") return term;
	if (node.kind === "text" && kind === "date") return literalDay(node.value, node.position);
	if (node.kind !== "text" && kind === "number" && type.kind === "category" && type.complete) {
		const number = categoryAsNumber(steps, term, type);
		if (number !== undefined) return number;
	}
	throw mismatch(operand, kind);
}

/** Returns the number that a category spells, or undefined unless all its values are numbers. Unlisted is null. */
export function categoryAsNumber(steps: StepList, term: Term, { values }: CategoryType): Term | undefined {
	const numbers = values.map((value) => numberIn(value));
	if (numbers.length === 0 || !numbers.every((number): number is number => Number.isFinite(number)))
		return undefined;
	// Adding 0 turns -0, which JSON cannot hold, into 0.
	return steps.lookup(term, [null, ...numbers.map((number) => number + 0)]);
}

function mismatch({ type, node }: Operand, kind: Kind): AlthingError {
	const isText = node.kind === "text";
	const advice = CONVERSION_ADVICE[`${isText ? "text" : type.kind} as ${kind}`] ?? "Use values of one type.";
	const found = isText ? "a text" : KIND_NAMES[type.kind];
	return invalid(node.position, `${excerpt(node)} is ${found}, but ${KIND_NAMES[kind]} is needed. ${advice}`);
}

/** Returns the value of a number literal, which may have a sign. */
export function literalNumber(node: Syntax): number | undefined {
	if (node.kind === "number") return node.value;
	const [digits] = node.args;
	if (node.kind !== "prefix" || node.operator === "not" || digits?.kind !== "number") return undefined;
	return node.operator === "-" ? 0 - digits.value : digits.value;
}
