/** Compiles a formula's arithmetic and comparisons, with R's rules for missing values, which are NaN. */

import { categoryLookup } from "#src/data/features/cellCodes.ts";
import { dayOf, wordsOf } from "#src/data/features/featureColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { exp, log, log1p, log2, log10, pow } from "#src/statistics/elementary.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { unsupported } from "./advice.ts";
import { chooseResults, readBranches } from "./branches.ts";
import { columnOf, findColumn, refuseUnknown } from "./columns.ts";
import {
	absoluteBounds,
	differenceBounds,
	increasingBounds,
	powerBounds,
	productBounds,
	quotientBounds,
	sumBounds,
} from "./intervals.ts";
import { BRANCH_FUNCTIONS } from "./spellings.ts";
import {
	argumentsOf,
	invalid,
	isCall,
	isMissing,
	located,
	type Syntax,
	type SyntaxOf,
	textOf,
} from "./syntax.ts";
import type { Bounds } from "./types.ts";

export interface Numeric {
	readonly bounds: Bounds;
	/** A `logical` value is 0 or 1 in arithmetic, and a factor as a term. */
	readonly type: "real" | "integer" | "logical";
	/** Returns one value per row, which depends on that row alone. */
	values(table: StudyTable): Float64Array;
}

/** A number, with its description for clients. */
export type Described = Numeric & { readonly expression: Expression };

/** The parts of a calculation that read a factor. variables.ts compiles them first, because factors are built on numbers. */
export const COMPILED = new WeakMap<Syntax, Described>();

const DAY_MS = 86_400_000;

type Operation = (a: number, b: number) => number;

const ARITHMETIC = new Map<string, readonly [Operation, (a: Bounds, b: Bounds) => Bounds]>([
	["+", [(a, b) => a + b, sumBounds]],
	["-", [(a, b) => a - b, differenceBounds]],
	["*", [(a, b) => a * b, productBounds]],
	["/", [(a, b) => a / b, quotientBounds]],
	["^", [pow, powerBounds]],
	["pmin", [Math.min, (a, b) => [Math.min(a[0], b[0]), Math.min(a[1], b[1])]]],
	["pmax", [Math.max, (a, b) => [Math.max(a[0], b[0]), Math.max(a[1], b[1])]]],
]);

function test(holds: (a: number, b: number) => boolean): Operation {
	return (a, b) => (Number.isNaN(a) || Number.isNaN(b) ? Number.NaN : Number(holds(a, b)));
}

const LOGIC = new Map<string, Operation>([
	["==", test((a, b) => a === b)],
	["!=", test((a, b) => a !== b)],
	["<", test((a, b) => a < b)],
	["<=", test((a, b) => a <= b)],
	[">", test((a, b) => a > b)],
	[">=", test((a, b) => a >= b)],
	["&", (a, b) => (a === 0 || b === 0 ? 0 : a && b && 1)],
	["|", (a, b) => (a || b ? 1 : a + b)],
]);

/** Increasing functions, and where their domains begin. */
const INCREASING = new Map<string, readonly [(x: number) => number, number]>([
	["log", [log, 0]],
	["log2", [log2, 0]],
	["log10", [log10, 0]],
	["log1p", [log1p, -1]],
	["sqrt", [Math.sqrt, 0]],
	["exp", [exp, Number.NEGATIVE_INFINITY]],
]);

/** @throws AlthingError `job.invalid` if the schema has no such column */
export function columnAt(node: SyntaxOf<"name">, setting: StudySetting): StudyColumn {
	if (node.name === "site" && findColumn(setting, node.name) === undefined)
		throw invalid(node, 'The schema has no column "site". For an effect of the organization, write site().');
	return located(node, () => columnOf(setting, node.name));
}

/** Returns the index of a level, or -1. A yes-no column's levels also go by `TRUE`, 1 and the like, and hashed ones by their text. */
export function levelIndex(
	column: StudyColumn | undefined,
	levels: readonly string[],
	level: string,
): number {
	if (column?.kind === "category" && column.hashed)
		return categoryLookup({ values: levels, hashed: true })(level) ?? -1;
	if (column?.kind !== "yes-no") return levels.findIndex((one) => normalText(one) === normalText(level));
	const { no, yes } = wordsOf({});
	return [no, yes].findIndex((words) => words.includes(level.toLowerCase()));
}

/** Returns the values of a column that is not a category. */
export function numericColumn(column: Exclude<StudyColumn, { kind: "category" }>): Numeric {
	const values = (table: StudyTable) => table.values(column.name);
	if (column.kind === "yes-no") return { bounds: [0, 1], type: "integer", values };
	return { bounds: column.bounds, type: "real", values };
}

/** @throws AlthingError `job.invalid` */
export function numericOf(node: Syntax, setting: StudySetting): Numeric {
	if (COMPILED.has(node)) return COMPILED.get(node)!;
	switch (node.kind) {
		case "number":
		case "logical":
			if (Number.isFinite(Number(node.value))) return constant(Number(node.value));
			throw invalid(
				node,
				`${textOf(node)} cannot be used in a calculation. To test for a missing value, use is.na(). If you mean a column with this name, put the name in backticks.`,
			);
		case "name": {
			const column = columnAt(node, setting);
			if (column.kind !== "category") return numericColumn(column);
			const example = `${textOf(node)} == ${JSON.stringify(column.levels[0])}`;
			throw invalid(node, `"${column.name}" is a category, not a number. Compare it, as in ${example}.`);
		}
		case "group":
			return numericOf(node.operand, setting);
		case "unary":
			return combined(
				node.operator === "!" ? "==" : node.operator,
				constant(0),
				numericOf(node.operand, setting),
			);
		case "binary":
			return operationOf(node, setting);
		case "call":
			return callOf(node, setting);
		default:
			throw invalid(
				node,
				`${textOf(node)} is not a number or a column. Put an unusual column name in \`backticks\`.`,
			);
	}
}

/** @param operator of arithmetic, comparison or logic */
export function combined(operator: string, left: Numeric, right: Numeric): Numeric {
	const [apply, boundsOf] = ARITHMETIC.get(operator) ?? [LOGIC.get(operator)!];
	const values = (table: StudyTable) => {
		const firsts = left.values(table);
		const seconds = right.values(table);
		return firsts.map((first, row) => apply(first, seconds[row]!));
	};
	if (boundsOf === undefined) return { bounds: [0, 1], type: "logical", values };
	const isInteger = left.type !== "real" && right.type !== "real" && operator !== "/" && operator !== "^";
	return { bounds: boundsOf(left.bounds, right.bounds), type: isInteger ? "integer" : "real", values };
}

function constant(value: number): Numeric {
	const type = Number.isInteger(value) ? "integer" : "real";
	return { bounds: [value, value], type, values: ({ rows }) => new Float64Array(rows).fill(value) };
}

function operationOf(node: SyntaxOf<"binary">, setting: StudySetting): Numeric {
	const { operator, left, right } = node;
	if (operator === ":") throw invalid(node, "In a calculation, multiply with * and list values with c().");
	if (operator === "~") throw invalid(node, "~ belongs in case_when(), between a condition and its result.");
	if (operator === "%in%") return membershipOf(node, setting);
	const isEquality = operator === "==" || operator === "!=";
	const operands = isEquality
		? (levelComparison(left, right, setting) ?? levelComparison(right, left, setting))
		: undefined;
	return combined(operator, ...(operands ?? [numericOf(left, setting), numericOf(right, setting)]));
}

/** If a column with levels meets a literal, returns the indices of the rows' levels and of the literal. */
export function levelComparison(
	node: Syntax,
	literal: Syntax,
	setting: StudySetting,
): [Numeric, Numeric] | undefined {
	const isLiteral = literal.kind === "text" || literal.kind === "number" || literal.kind === "logical";
	const column = node.kind === "name" && isLiteral ? columnAt(node, setting) : undefined;
	if (column?.kind !== "category" && column?.kind !== "yes-no") return undefined;
	const levels = column.kind === "category" ? column.levels : ["no", "yes"];
	const level =
		literal.kind === "number" || literal.kind === "text" ? String(literal.value) : textOf(literal);
	const index = levelIndex(column, levels, level);
	if (index < 0) {
		const { message, facts } = refuseUnknown(`"${column.name}" has no level "${level}".`, level, levels);
		throw invalid(literal, message, facts);
	}
	const values = (table: StudyTable) => table.values(column.name);
	return [{ bounds: [0, levels.length - 1], type: "integer", values }, constant(index)];
}

/** As in R, a missing value is in no list. */
function membershipOf({ left, right }: SyntaxOf<"binary">, setting: StudySetting): Numeric {
	const usage = 'Write a column and a list of values, as in stage %in% c("II", "III").';
	if (left.kind !== "name" || !isCall(right, "c") || right.args.length === 0) throw invalid(right, usage);
	const pairs = right.args.map<[Numeric, Numeric]>(
		({ value }) =>
			levelComparison(left, value, setting) ?? [numericOf(left, setting), numericOf(value, setting)],
	);
	if (pairs.some(([, { bounds }]) => bounds[0] !== bounds[1])) throw invalid(right, usage);
	const listed = new Set(pairs.map(([, { bounds }]) => bounds[0]));
	const values = (table: StudyTable) => pairs[0]![0].values(table).map((value) => Number(listed.has(value)));
	return { bounds: [0, 1], type: "logical", values };
}

/** @throws AlthingError `job.invalid` unless the node is true or false in each row */
export function requireCondition<Value extends Numeric>(node: Syntax, value: Value): Value {
	if (isZeroOrOne(value)) return value;
	throw invalid(node, `${textOf(node)} is not a condition. Compare it with a value, as in age > 50.`);
}

export function isZeroOrOne({ type, bounds }: Numeric): boolean {
	return type !== "real" && bounds[0] >= 0 && bounds[1] <= 1;
}

function compileChoice(call: SyntaxOf<"call">, setting: StudySetting): Numeric {
	const branches = readBranches(call);
	const conditions = branches.conditions.map((node) => requireCondition(node, numericOf(node, setting)));
	const results = branches.results.map((node) => (isMissing(node) ? undefined : numericOf(node, setting)));
	const known = results.filter((one) => one !== undefined);
	if (known.length === 0) throw invalid(call, "Every branch returns NA. Give at least one branch a value.");

	const ends = known.flatMap(({ bounds }) => bounds);
	const isLogical = branches.results.every(
		(node, at) => node.kind === "logical" || (results[at]?.type ?? "logical") === "logical",
	);
	const whole = isLogical ? "logical" : "integer";
	return {
		bounds: [Math.min(...ends), Math.max(...ends)],
		type: known.some(({ type }) => type === "real") ? "real" : whole,
		values: (table) =>
			chooseResults(
				conditions.map(({ values }) => values(table)),
				results.map((one) => (one ?? constant(Number.NaN)).values(table)),
				branches.skipsMissing,
			),
	};
}

function compileMissingTest(call: SyntaxOf<"call">, setting: StudySetting): Numeric {
	const node = argumentsOf(call, ["x"], "Write is.na(x).")[0]!;
	const name = node.kind === "name" ? columnAt(node, setting).name : undefined;
	const read: Numeric["values"] = name ? (table) => table.values(name) : numericOf(node, setting).values;
	const values = (table: StudyTable) => read(table).map((value) => Number(Number.isNaN(value)));
	return { bounds: [0, 1], type: "logical", values };
}

/** Returns the days since 1970 of a call such as `as.Date("2020-01-31")`. */
export function readDate(call: SyntaxOf<"call">): number {
	const usage = 'Write as.Date("2020-01-31").';
	const node = argumentsOf(call, ["x"], usage)[0]!;
	const text = node.kind === "text" && /^\d{4}-\d\d-\d\d$/.test(node.value) ? node.value : "";
	const day = text === "" ? Number.NaN : dayOf(text);
	if (Number.isFinite(day) && new Date(day * DAY_MS).toISOString().startsWith(text)) return day;
	throw invalid(node, usage);
}

function callOf(call: SyntaxOf<"call">, setting: StudySetting): Numeric {
	const operands = (...names: string[]) =>
		argumentsOf(call, names, `Write ${call.name}(${names.join(", ")}).`).map((one) =>
			numericOf(one, setting),
		);
	if ((BRANCH_FUNCTIONS as readonly string[]).includes(call.name)) return compileChoice(call, setting);
	if (call.name === "is.na") return compileMissingTest(call, setting);
	if (call.name === "as.Date") return constant(readDate(call));
	if (call.name === "pmin" || call.name === "pmax")
		return combined(call.name, ...(operands("x", "y") as [Numeric, Numeric]));
	if (call.name === "as.numeric" || call.name === "as.integer") {
		const operand = operands("x")[0]!;
		if (operand.type !== "real") return { ...operand, type: "integer" };
		if (call.name === "as.numeric") return operand;
	}

	const increasing = INCREASING.get(call.name);
	if (increasing === undefined && call.name !== "I" && call.name !== "abs") throw unsupported(call);
	const usage = `Write ${call.name}(x)${call.name === "log" ? ", log2(x) or log10(x)" : ""}.`;
	const operand = numericOf(argumentsOf(call, ["x"], usage)[0]!, setting);
	if (call.name === "I") return operand;
	const apply = increasing?.[0] ?? Math.abs;
	const bounds = increasing
		? increasingBounds(operand.bounds, ...increasing)
		: absoluteBounds(operand.bounds);
	return { bounds, type: "real", values: (table) => operand.values(table).map((value) => apply(value)) };
}
