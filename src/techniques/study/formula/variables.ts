/** Compiles the variables of a formula into numbers and factors. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { StudySetting } from "../contract/table.ts";
import { describeChoice, MISSING, readBranches } from "./branches.ts";
import { findColumn, formsGroups, groupingOf, MAX_LEVELS } from "./columns.ts";
import { compileCut } from "./cut.ts";
import { expressionOf } from "./expressions.ts";
import { describeCode, type Factor, mergeLevels, withLevels, withReference } from "./factors.ts";
import { COMPILED, columnAt, type Described, type Numeric, numericOf } from "./numbers.ts";
import { buildBasis, compilePolynomial } from "./polynomials.ts";
import {
	compileFactorCall,
	compileForcats,
	compileTextChoice,
	type Operands,
	readLevels,
} from "./recodings.ts";
import { BRANCH_FUNCTIONS, CUT_FUNCTIONS, FACTOR_FUNCTIONS, FORCATS_FUNCTIONS } from "./spellings.ts";
import type { BasisFunction } from "./splineBasis.ts";
import { splineOf } from "./splines.ts";
import {
	argumentsOf,
	invalid,
	isCall,
	located,
	namesIn,
	type Syntax,
	type SyntaxOf,
	textOf,
} from "./syntax.ts";
import type { DesignOptions } from "./types.ts";

/** For a spline or a polynomial, the number that it is a function of. */
interface NumberVariable extends Described {
	readonly bases?: readonly BasisFunction[];
}

export type Variable = { readonly name: string; readonly columns: readonly string[] } & (
	| NumberVariable
	| Factor
);

const RELEVEL_USAGE = 'Write relevel(x, ref = "level"), with the level in quotes.';

/** Returns the columns that a part of a formula reads. */
export function columnsIn(node: Syntax, setting: StudySetting): string[] {
	return [...new Set(namesIn(node).map((name) => columnAt(name, setting).name))];
}

/** @throws AlthingError `job.invalid` */
export function variableOf(node: Syntax, setting: StudySetting): Variable {
	const compiled = isFactor(node, setting) ? factorOf(node, setting) : numberOrLogical(node, setting);
	const columns = columnsIn(node, setting);
	if (!isFactor(node, setting) && columns.length === 0)
		throw invalid(node, `${textOf(node)} is the same in every row. Remove it, or name a column.`);
	return { ...compiled, name: textOf(node), columns };
}

function numberOrLogical(node: Syntax, setting: StudySetting): NumberVariable | Factor {
	if (isCall(node, "ns")) {
		const spline = splineOf(node, setting);
		return { ...spline.x, expression: expressionOf(spline.argument, setting), bases: spline.basis };
	}
	if (isCall(node, "poly")) {
		const { x, argument, described } = compilePolynomial(node, setting);
		return { ...x, expression: expressionOf(argument, setting), bases: buildBasis(described) };
	}

	const numeric = compileNumber(node, setting);
	const { type, values, expression } = numeric;
	return type === "logical" ? { name: textOf(node), levels: ["FALSE", "TRUE"], values, expression } : numeric;
}

/**
 * Compiles a column, a comparison or a call that makes a factor.
 * @throws AlthingError `job.invalid`
 */
export function factorOf(node: Syntax, setting: StudySetting): Factor {
	if (node.kind === "name") {
		const column = columnAt(node, setting);
		const grouping = { ...located(node, () => groupingOf(column)), base: column.name };
		if (column.kind !== "yes-no") return { ...grouping, column };
		return { ...grouping, column, levels: ["0", "1"], expression: expressionOf(node, setting) };
	}
	if (isCall(node, "site")) return organizationsOf(node, setting);
	if (isCall(node, "relevel")) return releveled(node, setting);
	if (isFactor(node, setting) && node.kind === "call") return compileRecoding(node, setting);
	const compiled = numberOrLogical(node, setting);
	if ("levels" in compiled) return compiled;
	if (isChoice(node)) return groupIntegers(node, compiled);
	throw invalid(
		node,
		"This calculation cannot be used as a factor, because its possible values are not known in advance. Group the values with cut(), or put the calculation in a derived column.",
	);
}

/**
 * As {@link factorOf}, and also for arithmetic that creates no fractions, such as `relapsed + 2 * died`.
 * @throws AlthingError `job.invalid`
 */
export function compileCodes(node: Syntax, setting: StudySetting): Factor {
	if (node.kind !== "binary" || !createsNoFractions(node)) return factorOf(node, setting);
	return groupIntegers(node, compileNumber(node, setting));
}

/** Whether a call only chooses among values that have no new fractions, as `pmin(children, 2)` does. */
function isChoice(node: Syntax): boolean {
	if (isCall(node, "pmin", "pmax")) return node.args.every(({ value }) => createsNoFractions(value));
	return isCall(node, ...BRANCH_FUNCTIONS) && readBranches(node).results.every(createsNoFractions);
}

/** Whether a calculation gives an integer if its columns hold integers. */
function createsNoFractions(node: Syntax): boolean {
	if (node.kind === "name") return true;
	if (node.kind === "number") return !(Math.abs(node.value % 1) > 0);
	if (node.kind === "group" || node.kind === "unary") return createsNoFractions(node.operand);
	if (node.kind !== "binary") return isChoice(node);
	if (["+", "-", "*"].includes(node.operator)) return [node.left, node.right].every(createsNoFractions);
	return !["/", "^"].includes(node.operator);
}

/** As for a column, the levels are the integers within the bounds, and any other value is missing. */
function groupIntegers(node: Syntax, { bounds, values, expression }: Described): Factor {
	const column = { name: textOf(node), kind: "number", bounds } as const;
	if (!formsGroups(column))
		throw invalid(node, `${column.name} can have more than ${MAX_LEVELS} values. Group them with cut().`);
	const grouping = groupingOf(column);
	const conditions = grouping.levels.map((level) => ({ call: "==", of: [expression, Number(level)] }));
	return {
		...grouping,
		values: (table) => grouping.values({ ...table, values: () => values(table) }),
		code: describeChoice(conditions, [...conditions.keys(), MISSING], false),
	};
}

function compileRecoding(call: SyntaxOf<"call">, setting: StudySetting): Factor {
	const isAmong = (names: readonly string[]) => names.includes(call.name);
	const operands: Operands = {
		setting,
		number: (node) => compileNumber(node, setting),
		factor(node) {
			const factor = factorOf(node, setting);
			const isPlain = call.args.length === 1 && isAmong(FACTOR_FUNCTIONS);
			if (factor.isSite && !isPlain)
				throw invalid(node, "site() cannot be recoded. Write it as a term of its own.");
			return factor;
		},
	};
	if (isAmong(FACTOR_FUNCTIONS)) return compileFactorCall(call, operands);
	if (isAmong(FORCATS_FUNCTIONS)) return compileForcats(call, operands);
	if (isAmong(CUT_FUNCTIONS)) return compileCut(call, setting, operands.number);
	if (isAmong(BRANCH_FUNCTIONS)) return withPossibleLevels(compileTextChoice(call, operands), call, setting);
	return operands.factor(argumentsOf(call, ["x"], `Write ${call.name}(x).`)[0]!);
}

function organizationsOf(call: SyntaxOf<"call">, { organizations }: StudySetting): Factor {
	argumentsOf(call, [], "Write site().");
	if (organizations.length > MAX_LEVELS)
		throw invalid(call, `site() allows at most ${MAX_LEVELS} organizations. Remove it.`);
	return {
		name: "site()",
		levels: organizations,
		isSite: true,
		values: ({ rows, organization }) => new Float64Array(rows).fill(organization),
	};
}

function releveled(call: SyntaxOf<"call">, setting: StudySetting): Factor {
	const [operand, level] = argumentsOf(call, ["x", "ref"], RELEVEL_USAGE) as [Syntax, Syntax];
	// R reads a number here as a position among the levels, which is easily mistaken for the level itself.
	if (level.kind !== "text") throw invalid(level, RELEVEL_USAGE);
	if (namesIn(operand).length === 0)
		throw invalid(operand, "relevel() needs a column. The reference of site() is the first organization.");
	const factor = factorOf(operand, setting);
	return located(level, () => withReference(factor, level.value));
}

/** Whether a part of a formula gives levels, and not a number. */
export function isFactor(node: Syntax, setting: StudySetting): boolean {
	if (node.kind === "name") return columnAt(node, setting).kind === "category";
	if (isCall(node, "I")) return node.args[0]?.value.kind === "call" && isFactor(node.args[0].value, setting);
	if (isCall(node, ...BRANCH_FUNCTIONS))
		return readBranches(node).results.some((result) => result.kind === "text" || isFactor(result, setting));
	return isCall(
		node,
		...FACTOR_FUNCTIONS,
		...CUT_FUNCTIONS,
		...FORCATS_FUNCTIONS,
		"relevel",
		"as.character",
		"site",
	);
}

/**
 * Compiles a calculation, which may compare a factor with its levels, or take their numbers.
 * @throws AlthingError `job.invalid`
 */
export function compileNumber(node: Syntax, setting: StudySetting): Described {
	const prepared = compileFactorUses(node, setting);
	return { ...numericOf(prepared, setting), expression: expressionOf(prepared, setting) };
}

/** Returns a copy of a calculation, in which the parts that read a computed factor are {@link COMPILED}. */
function compileFactorUses(node: Syntax, setting: StudySetting): Syntax {
	const within = (part: Syntax) => compileFactorUses(part, setting);
	const compiled = compileFactorUse(node, setting);
	if (compiled !== undefined) {
		const copy = { ...node };
		COMPILED.set(copy, compiled);
		return copy;
	}
	if (node.kind === "group" || node.kind === "unary") return { ...node, operand: within(node.operand) };
	if (node.kind === "binary") return { ...node, left: within(node.left), right: within(node.right) };
	if (node.kind !== "call") return node;
	return { ...node, args: node.args.map((one) => ({ ...one, value: within(one.value) })) };
}

function compileFactorUse(node: Syntax, setting: StudySetting): Described | undefined {
	// The organizations are not known when a job is checked, so nothing may be compared with them.
	const isComputed = (part: Syntax) =>
		part.kind === "call" && namesIn(part).length > 0 && isFactor(part, setting);
	if (isCall(node, "as.numeric", "as.integer") && node.args.length === 1 && isComputed(node.args[0]!.value)) {
		const factor = factorOf(node.args[0]!.value, setting);
		// R would number only the values that occur, which the schema does not tell.
		if (factor.code === undefined && factor.column?.kind !== "category")
			throw invalid(
				node,
				"List the factor's levels, as in factor(x, levels = c(1, 2, 4)), or use the numeric value directly.",
			);
		const values: Numeric["values"] = (table) => factor.values(table).map((level) => level + 1);
		const expression = { call: "+", of: [describeCode(factor), 1] };
		return { type: "integer", bounds: [1, factor.levels.length], values, expression };
	}
	if (node.kind !== "binary" || !["==", "!=", "%in%"].includes(node.operator) || !isComputed(node.left))
		return undefined;

	const { operator, left, right } = node;
	const factor = factorOf(left, setting);
	const listed = readLevels(right, factor, setting);
	if (operator !== "%in%" && listed.length > 1)
		throw invalid(right, "To compare with several levels, use %in%.");
	const holds = (level: number) =>
		Number.isNaN(level) && operator !== "%in%"
			? level
			: Number(listed.includes(level) === (operator !== "!="));
	return {
		type: "logical",
		bounds: [0, 1],
		values: (table) => factor.values(table).map(holds),
		expression: { call: operator, of: [describeCode(factor), ...listed] },
	};
}

/** Leaves out the levels that no row can have, if the factor follows from one category. */
function withPossibleLevels(factor: Factor, node: Syntax, setting: StudySetting): Factor {
	const [name, ...others] = columnsIn(node, setting);
	const column = others.length === 0 ? findColumn(setting, name ?? "") : undefined;
	if (column?.kind !== "category") return factor;

	const codes = Float64Array.from([...column.levels.keys(), Number.NaN]);
	const read = () => codes;
	const table = {
		rows: codes.length,
		values: read,
		codes: read,
		outside: () => 0,
		unitStarts: new Uint32Array(),
		organization: 0,
	};
	const possible = new Set(factor.values(table));
	return withLevels(
		factor,
		[...factor.levels.keys()].filter((level) => possible.has(level)),
	);
}

/**
 * Applies the key `reference`.
 * @throws AlthingError `job.invalid` if it names anything but a factor among the variables and one of its levels
 */
export function withReferences(
	variables: readonly Variable[],
	setting: StudySetting,
	reference: DesignOptions["reference"] = {},
): readonly Variable[] {
	let changed = variables;
	for (const [name, level] of Object.entries(reference)) {
		const column = findColumn(setting, name);
		const isNamed = (one: Variable): one is Variable & Factor =>
			"levels" in one &&
			column !== undefined &&
			(one.code === undefined ? one.column === column : one.columns.join() === column.name);
		if (!changed.some(isNamed))
			throw refuseJob(
				`\`reference\` names "${name}", which is not a factor among the formula's terms. Name a category, or a column inside factor().`,
			);
		changed = changed.map((one) => (isNamed(one) ? withReference(one, String(level)) : one));
	}
	return changed;
}

/** Applies the merges that the pooled counts have decided. */
export function withMerges(variable: Variable, { merges }: StudySetting): Variable {
	const groups = merges?.get(variable.name);
	if (groups === undefined || !("levels" in variable)) return variable;
	return { ...mergeLevels(variable, groups), columns: variable.columns };
}
