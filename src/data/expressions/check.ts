/** Parses and type-checks an expression. Only its text and the public schema decide whether it is accepted. */
import { describeMisspelling } from "../../yaml/nearest.ts";
import { cyclesOf } from "../features/timestamps.ts";
import { shortList } from "../shortList.ts";
import { hourOf, literalDay, validDate } from "./calendar.ts";
import type { ColumnType, Expression, ValueType } from "./expression.ts";
import { functionOf } from "./functions.ts";
import { checkLength, invalid, ListedValues } from "./limits.ts";
import { type Operand, type Typed, termAs, typed } from "./operands.ts";
import { additive, among, applied, cast, equal, greater, less, unified } from "./operations.ts";
import { parse } from "./parse.ts";
import { StepList, type Term } from "./stepList.ts";
import { CHOICES_SHOWN, canonicalText, caseParts, quotedName, type Syntax } from "./syntax.ts";

interface Scope {
	readonly steps: StepList;
	readonly columns: ReadonlyMap<string, ColumnType>;
}

type Binary = (steps: StepList, a: Operand, b: Operand) => Typed;

const BINARY: ReadonlyMap<string, Binary> = new Map<string, Binary>([
	["+", (steps, a, b) => additive(steps, "add", a, b)],
	["-", (steps, a, b) => additive(steps, "subtract", a, b)],
	["*", (steps, a, b) => applied(steps, "multiply", "number", [a, b])],
	["/", (steps, a, b) => applied(steps, "divide", "number", [a, b])],
	["%", (steps, a, b) => applied(steps, "remainder", "number", [a, b])],
	["and", (steps, a, b) => applied(steps, "and", "yes-no", [a, b])],
	["or", (steps, a, b) => applied(steps, "or", "yes-no", [a, b])],
	["=", (steps, a, b) => typed("yes-no", equal(steps, a, b))],
	["<>", (steps, a, b) => typed("yes-no", steps.not(equal(steps, a, b)))],
	["<", (steps, a, b) => typed("yes-no", less(steps, a, b))],
	[">", (steps, a, b) => typed("yes-no", greater(steps, a, b))],
	["<=", (steps, a, b) => typed("yes-no", steps.not(greater(steps, a, b)))],
	[">=", (steps, a, b) => typed("yes-no", steps.not(less(steps, a, b)))],
]);

/**
 * Checks an expression, which may come from an untrusted peer.
 * @param columns the type of each column that it may read, by name in NFC
 * @param listed shared by the expressions of one job
 * @throws AlthingError `expression.invalid`, with `facts.position`, or `expression.too_large`
 */
export function checkExpression(
	written: string,
	columns: ReadonlyMap<string, ColumnType>,
	listed = new ListedValues(),
): Expression {
	const tree = parse(written);
	const text = canonicalText(tree);
	checkLength(text, "characters after formatting");
	const list = new StepList(listed);
	const { type, term } = operandOf(tree, { steps: list, columns });
	if (type.kind === "null")
		throw invalid(tree.position, "the result is always null. Use a column or a value.");
	// The schema repeats the list of a result.
	if (type.kind === "category") listed.count(type.values.length);
	const steps = list.finish(term);
	const read = steps.flatMap((step) => (step.op === "column" ? [step.name] : []));
	return { text, type: bareType(type), columns: read, steps };
}

/** Drops the other keys of a schema's column, such as its name and bounds. */
function bareType(type: ValueType): ValueType {
	if (type.kind !== "category") return { kind: type.kind };
	const { kind, values, hashed, complete, ambiguous } = type;
	return {
		kind,
		values,
		...(hashed && { hashed }),
		...(complete && { complete }),
		...(ambiguous && { ambiguous }),
	};
}

function operandOf(node: Syntax, scope: Scope): Operand {
	return { ...typedOf(node, scope), node };
}

function typedOf(node: Syntax, scope: Scope): Typed {
	const { steps } = scope;
	const operands = () => node.args.map((arg) => operandOf(arg, scope)) as [Operand, Operand, ...Operand[]];
	switch (node.kind) {
		case "number":
			return typed("number", node.value);
		case "text":
			return { type: { kind: "category", values: [node.value], complete: true }, term: 0 };
		case "date":
			return typed("date", literalDay(node.value, node.position));
		case "true":
		case "false":
			return typed("yes-no", Number(node.kind === "true"));
		case "null":
			return typed("null", null);
		case "column":
			return column(node, scope);
		case "prefix":
			return prefixed(steps, node.operator, operands()[0]);
		case "binary": {
			const [a, b] = operands();
			refuseNullEquality(node, a, b);
			if (node.operator !== "-") refuseTimestampPair([a, b]);
			return BINARY.get(node.operator)!(steps, a, b);
		}
		case "in":
		case "between":
		case "is": {
			const holds = predicate(steps, node, ...refuseTimestampPair(operands()));
			return typed("yes-no", node.negated ? steps.not(holds) : holds);
		}
		case "case":
			return chosen(steps, node, operands());
		case "call":
			return functionOf(node)(steps, ...operands());
		case "cast":
			return cast(steps, operands()[0], node.to);
	}
}

function column({ value: name, position }: Syntax<"column">, { steps, columns }: Scope): Typed {
	const type = columns.get(name);
	if (type === undefined)
		throw invalid(
			position,
			`there is no column ${quotedName(name)}. ${columnAdvice(name, [...columns.keys()])}`,
			describeMisspelling(name, [...columns.keys()]),
		);
	const codes = steps.column(name);
	if (type.kind === "category" && type.codes)
		return { type, term: steps.apply("if", steps.apply("less", codes, 0), -1, codes) };
	if (type.kind !== "date" && type.kind !== "timestamp") return { type, term: codes };

	const day = validDate(steps, steps.apply("floor", codes));
	const hasHour = type.kind === "timestamp" && cyclesOf(type).includes("hour");
	return { ...typed("date", day), ...(hasHour && { hour: hourOf(steps, codes, day) }) };
}

function columnAdvice(name: string, names: readonly string[]): string {
	if (/^current_(?:date|timestamp)$/i.test(name))
		return "A result cannot depend on the current date. Write a date, such as '2020-01-31'.";
	const { meant } = describeMisspelling(name, names).misspelling;
	if (meant !== undefined) return `Did you mean ${quotedName(meant)}?`;
	return `Use one of ${shortList(names.map(quotedName), CHOICES_SHOWN)}, and put text values in 'single quotes'.`;
}

/** Codes hold no minutes, and to compare only the days of two timestamps would go unnoticed. */
function refuseTimestampPair<Operands extends readonly Operand[]>(operands: Operands): Operands {
	const [, second] = operands.filter(({ hour }) => hour !== undefined);
	if (second === undefined) return operands;
	throw invalid(
		second.node.position,
		"two timestamps cannot be compared. Compare their days with cast(x as date), or their hours with hour(x).",
	);
}

/** SQL accepts `x = null`, which no row satisfies. With noise, the empty cohort would cost budget and go unnoticed. */
function refuseNullEquality({ operator }: Syntax<"binary">, ...operands: Operand[]): void {
	const literal = operands.find(({ node }) => node.kind === "null");
	if (literal === undefined || (operator !== "=" && operator !== "<>")) return;
	const test = operator === "=" ? "is null" : "is not null";
	throw invalid(literal.node.position, `\`${operator} null\` is never true. Write \`${test}\`.`);
}

function prefixed(steps: StepList, operator: string, operand: Operand): Typed {
	if (operator === "not") return typed("yes-no", steps.not(termAs(steps, operand, "yes-no")));
	const value = termAs(steps, operand, "number");
	return typed("number", operator === "-" ? steps.negated(value) : value);
}

function predicate(
	steps: StepList,
	node: Syntax<"in" | "between" | "is">,
	subject: Operand,
	...rest: Operand[]
): Term {
	if (node.kind === "is") return tested(steps, node.test, subject, rest[0]);
	if (node.kind === "in") return among(steps, subject, rest);
	return steps.not(steps.apply("or", less(steps, subject, rest[0]!), greater(steps, subject, rest[1]!)));
}

/** The forms of `is`, which never give null. */
function tested(steps: StepList, test: Syntax<"is">["test"], subject: Operand, other?: Operand): Term {
	const isNull = ({ term }: Operand) => steps.apply("isNull", term);
	if (test === "null") return isNull(subject);
	if (test === "distinct from") {
		const areNull = steps.apply("and", isNull(subject), isNull(other!));
		return steps.not(steps.coalesce(equal(steps, subject, other!), areNull));
	}
	const holds = termAs(steps, subject, "yes-no");
	return steps.coalesce(test === "true" ? holds : steps.not(holds), 0);
}

function chosen(steps: StepList, node: Syntax<"case">, operands: readonly Operand[]): Typed {
	const { subject, branches, otherwise } = caseParts(node, operands);
	const conditions = branches.map(([when]) =>
		subject === undefined ? termAs(steps, when, "yes-no") : equal(steps, subject, when),
	);
	const results = branches.map(([, result]) => result);
	const { type, terms } = unified(steps, otherwise === undefined ? results : [...results, otherwise]);
	const term = conditions.reduceRight<Term>(
		(rest, condition, at) => steps.apply("if", condition, terms[at] ?? null, rest),
		terms[branches.length] ?? null,
	);
	return { type, term };
}
