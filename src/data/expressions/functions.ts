/** The functions of the language. */
import { nearest } from "../../yaml/nearest.ts";
import {
	boundariesBetween,
	completedBetween,
	DATE_PARTS,
	type DatePart,
	datePart,
	weekdayOf,
} from "./calendar.ts";
import type { Operator } from "./expression.ts";
import { invalid, MAX_LIST_ITEMS } from "./limits.ts";
import { excerpt, literalNumber, type Operand, type Typed, termAs, typed } from "./operands.ts";
import { applied, equal, ordered, unified } from "./operations.ts";
import type { StepList, Term } from "./stepList.ts";
import type { Syntax } from "./syntax.ts";

interface Definition {
	/** The arguments, as an error message shows them. */
	readonly usage: string;
	readonly counts: readonly [least: number, most: number];
	readonly build: (steps: StepList, ...args: Operand[]) => Typed;
}

/** Powers of ten up to this one are exact integers in float64. */
const MAX_ROUNDING_DIGITS = 15;

function operator(op: Operator, usage = "x", count = 1): Definition {
	return { usage, counts: [count, count], build: (steps, ...args) => applied(steps, op, "number", args) };
}

function unary(kind: "number" | "date", formula: (steps: StepList, x: Term) => Term): Definition {
	return {
		usage: kind === "date" ? "date" : "x",
		counts: [1, 1],
		build: (steps, x) => typed("number", formula(steps, termAs(steps, x, kind))),
	};
}

function difference(count: typeof boundariesBetween): Definition {
	return {
		usage: "'day', start, end",
		counts: [3, 3],
		build: (steps, part, start, end) =>
			typed("number", count(steps, partOf(part), termAs(steps, start, "date"), termAs(steps, end, "date"))),
	};
}

/** Like DuckDB's, `least` and `greatest` ignore nulls. */
function extreme(beats: (steps: StepList, next: Term, best: Term) => Term): Definition {
	const build: Definition["build"] = (steps, ...args) => {
		const { kind, terms } = ordered(steps, args);
		const better = (best: Term, next: Term): Term =>
			steps.apply("if", steps.apply("or", steps.apply("isNull", best), beats(steps, next, best)), next, best);
		return typed(kind, terms.reduce(better));
	};
	return { usage: "a, b, ...", counts: [1, MAX_LIST_ITEMS], build };
}

const ceil = unary("number", (steps, x) => steps.negated(steps.apply("floor", steps.negated(x))));

const coalescing: Definition = { usage: "a, b, ...", counts: [1, MAX_LIST_ITEMS], build: coalesce };

const FUNCTIONS: ReadonlyMap<string, Definition> = new Map<string, Definition>([
	...(["abs", "floor", "sqrt", "exp", "ln", "log10", "log2"] as const).map(
		(op) => [op, operator(op)] as const,
	),
	["power", operator("power", "x, exponent", 2)],
	["pow", operator("power", "x, exponent", 2)],
	["mod", operator("remainder", "a, b", 2)],
	["ceil", ceil],
	["ceiling", ceil],
	["trunc", unary("number", truncated)],
	["sign", unary("number", (steps, x) => steps.sign(x))],
	["round", { usage: "x) or round(x, digits", counts: [1, 2], build: round }],
	["log", { usage: "x) or log(base, x", counts: [1, 2], build: log }],
	["least", extreme((steps, next, best) => steps.apply("less", next, best))],
	["greatest", extreme((steps, next, best) => steps.apply("less", best, next))],
	["coalesce", coalescing],
	["ifnull", { ...coalescing, usage: "a, b", counts: [2, 2] }],
	["if", { usage: "condition, a, b", counts: [3, 3], build: either }],
	["nullif", { usage: "a, b", counts: [2, 2], build: nullif }],
	...DATE_PARTS.map((part) => [part, unary("date", (steps, date) => datePart(steps, part, date))] as const),
	["weekday", unary("date", weekdayOf)],
	["hour", { usage: "timestamp", counts: [1, 1], build: (_, timestamp) => hour(timestamp) }],
	["date_part", { usage: "'year', date", counts: [2, 2], build: namedPart }],
	["date_diff", difference(boundariesBetween)],
	["datediff", difference(boundariesBetween)],
	["date_sub", difference(completedBetween)],
	["completed_years", { usage: "start, end", counts: [2, 2], build: completedYears }],
	["bin", { usage: "x, 18, 40, 65", counts: [2, MAX_LIST_ITEMS], build: bin }],
]);

/** Functions that users know from elsewhere, and the one to use here. */
const COUNTERPARTS = new Map([
	["age", "completed_years"],
	["min", "least"],
	["max", "greatest"],
	["nvl", "coalesce"],
	["cut", "bin"],
	["dayofweek", "weekday"],
]);

/**
 * Returns the builder of a call.
 * @throws AlthingError `expression.invalid` for an unknown function or a wrong number of arguments
 */
export function functionOf({ name, args, position }: Syntax<"call">): Definition["build"] {
	const definition = FUNCTIONS.get(name);
	if (definition === undefined) {
		const names = [...FUNCTIONS.keys()];
		const meant = COUNTERPARTS.get(name) ?? nearest(name, names);
		const advice = meant === undefined ? `Use one of ${names.sort().join(", ")}.` : `Did you mean ${meant}?`;
		throw invalid(position, `there is no function ${name}. ${advice}`);
	}
	const { usage, counts, build } = definition;
	if (args.length < counts[0] || args.length > counts[1])
		throw invalid(position, `${name} has the wrong number of arguments. Write ${name}(${usage}).`);
	return build;
}

function partOf({ node }: Operand): DatePart {
	const written = node.kind === "text" ? node.value.toLowerCase() : "";
	const part = DATE_PARTS.find((name) => written === name || written === `${name}s`);
	if (part === undefined)
		throw invalid(node.position, "the unit is unknown. Write 'day', 'month' or 'year'.");
	return part;
}

function hour({ hour, node }: Operand): Typed {
	if (hour !== undefined) return typed("number", hour);
	throw invalid(
		node.position,
		`${excerpt(node)} has no time of day. Use a timestamp column whose \`parts\` in the schema include \`hour\`.`,
	);
}

function namedPart(steps: StepList, part: Operand, date: Operand): Typed {
	const unit = part.node.kind === "text" ? part.node.value.toLowerCase() : "";
	if (unit === "hour") return hour(date);
	if (unit === "weekday") return typed("number", weekdayOf(steps, termAs(steps, date, "date")));
	return typed("number", datePart(steps, partOf(part), termAs(steps, date, "date")));
}

function completedYears(steps: StepList, start: Operand, end: Operand): Typed {
	return typed(
		"number",
		completedBetween(steps, "year", termAs(steps, start, "date"), termAs(steps, end, "date")),
	);
}

function round(steps: StepList, x: Operand, places?: Operand): Typed {
	const value = termAs(steps, x, "number");
	if (places === undefined) return typed("number", steps.rounded(value));
	const digits = literalNumber(places.node) ?? Number.NaN;
	if (!Number.isInteger(digits) || Math.abs(digits) > MAX_ROUNDING_DIGITS)
		throw invalid(
			places.node.position,
			`write the digits as a whole number from -${MAX_ROUNDING_DIGITS} to ${MAX_ROUNDING_DIGITS}.`,
		);
	const scale = Number(`1e${Math.abs(digits)}`);
	const [there, back] = digits < 0 ? (["divide", "multiply"] as const) : (["multiply", "divide"] as const);
	const rounded = steps.apply(back, steps.rounded(steps.apply(there, value, scale)), scale);
	// A number so large that scaling overflows has no digits to drop.
	return typed("number", steps.coalesce(rounded, value));
}

function truncated(steps: StepList, x: Term): Term {
	return steps.apply("multiply", steps.sign(x), steps.apply("floor", steps.apply("abs", x)));
}

function log(steps: StepList, first: Operand, second?: Operand): Typed {
	const log10 = (x: Operand): Term => steps.apply("log10", termAs(steps, x, "number"));
	return typed(
		"number",
		second === undefined ? log10(first) : steps.apply("divide", log10(second), log10(first)),
	);
}

function coalesce(steps: StepList, ...args: Operand[]): Typed {
	const { type, terms } = unified(steps, args);
	return { type, term: terms.reduceRight((fallback, value) => steps.coalesce(value, fallback)) };
}

function either(steps: StepList, condition: Operand, a: Operand, b: Operand): Typed {
	const { type, terms } = unified(steps, [a, b]);
	return { type, term: steps.apply("if", termAs(steps, condition, "yes-no"), ...terms) };
}

function nullif(steps: StepList, a: Operand, b: Operand): Typed {
	const { type, term } = b.type.kind === "date" ? typed("date", termAs(steps, a, "date")) : a;
	return { type, term: steps.apply("if", equal(steps, a, b), null, term) };
}

/** Each bin includes its lower edge. The edges are literals, so the list of bins is public. */
function bin(steps: StepList, x: Operand, ...edges: Operand[]): Typed {
	const kind = x.type.kind === "date" ? "date" : "number";
	const value = termAs(steps, x, kind);
	const names = edges.map(edgeName);
	const cuts = edges.map((edge) => termAs(steps, edge, kind));
	const unsorted = edges.find((_, at) => at > 0 && Number(cuts[at]) <= Number(cuts[at - 1]));
	if (unsorted !== undefined) throw invalid(unsorted.node.position, "write the edges in increasing order.");
	const [below, above] = kind === "date" ? ["before", "later"] : ["under", "over"];
	const values = [
		...names.map((name, at) => (at === 0 ? `${below} ${name}` : `${names[at - 1]} to ${below} ${name}`)),
		`${names.at(-1)} and ${above}`,
	];
	const edgesAbove = steps.sum(...cuts.map((cut) => steps.apply("less", value, cut)));
	return {
		type: { kind: "category", values, complete: true },
		term: steps.apply("subtract", cuts.length, edgesAbove),
	};
}

function edgeName({ node }: Operand): string {
	const name = node.kind === "text" || node.kind === "date" ? node.value : literalNumber(node)?.toString();
	if (name === undefined) throw invalid(node.position, "write each edge as a plain number or date.");
	return name;
}
