/** Compiles the variables of a formula into numbers and factors. */
import { AlthingError } from "../../../../crypto/error.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { StudyColumn, StudySetting } from "../contract/table.ts";
import { choicesFor, findColumn, type Grouping, groupingOf, MAX_LEVELS } from "./columns.ts";
import { expressionOf } from "./expressions.ts";
import { columnAt, levelIndex, type Numeric, numericOf } from "./numbers.ts";
import { type Spline, splineOf } from "./splines.ts";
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

export interface Factor extends Grouping {
	/** The column whose values are the levels, if there is one. */
	readonly column?: StudyColumn;
	/** The name of the column of whose levels each level is a union, if there is one. */
	readonly base?: string | undefined;
	/** Whether the job chose the first level as the reference. */
	readonly isChosen?: boolean;
	readonly isSite?: boolean;
	/** Present if the levels stand for the values 0 and 1 of a calculation. */
	readonly expression?: Expression;
}

/** For a spline, the number that it is a function of. */
interface NumberVariable extends Numeric {
	readonly expression: Expression;
	readonly spline?: Spline;
}

export type Variable = { readonly name: string; readonly columns: readonly string[] } & (
	| NumberVariable
	| Factor
);

export const FACTOR_FUNCTIONS = ["factor", "as.factor", "C"] as const;
const RELEVEL_USAGE = 'Write relevel(x, ref = "level"), with the level in quotes.';

/** Returns the columns that a part of a formula reads. */
export function columnsIn(node: Syntax, setting: StudySetting): string[] {
	return [...new Set(namesIn(node).map((name) => columnAt(name, setting).name))];
}

/** @throws AlthingError `job.invalid` */
export function variableOf(node: Syntax, setting: StudySetting): Variable {
	const isCategory = node.kind === "name" && columnAt(node, setting).kind === "category";
	const isFactor = isCategory || isCall(node, ...FACTOR_FUNCTIONS, "relevel", "site");
	const compiled = isFactor ? factorOf(node, setting) : numberOrLogical(node, setting);
	const columns = columnsIn(node, setting);
	if (!isFactor && columns.length === 0)
		throw invalid(node, `${textOf(node)} is the same in every row. Remove it, or name a column.`);
	return { ...compiled, name: textOf(node), columns };
}

function numberOrLogical(node: Syntax, setting: StudySetting): NumberVariable | Factor {
	if (isCall(node, "ns")) {
		const spline = splineOf(node, setting);
		return { ...spline.x, expression: expressionOf(spline.argument, setting), spline };
	}

	const numeric = numericOf(node, setting);
	const expression = expressionOf(node, setting);
	if (numeric.type !== "logical") return { ...numeric, expression };
	return { name: textOf(node), levels: ["FALSE", "TRUE"], values: numeric.values, expression };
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
	if (isCall(node, ...FACTOR_FUNCTIONS)) {
		const usage = `Write ${node.name}(x), and choose its reference with relevel() or the key \`reference\`.`;
		return factorOf(argumentsOf(node, ["x"], usage)[0]!, setting);
	}
	const compiled = numberOrLogical(node, setting);
	if ("levels" in compiled) return compiled;
	throw invalid(node, "A factor needs a column or a comparison. Put the calculation in a derived column.");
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

function withReference<Kind extends Factor>(factor: Kind, level: string): Kind {
	const { column, levels } = factor;
	const name = column?.name ?? factor.name;
	if (factor.isChosen)
		throw new AlthingError("job.invalid", `The reference of "${name}" is chosen twice. Keep one.`);
	const index = levelIndex(column, levels, level);
	if (index < 0)
		throw new AlthingError("job.invalid", `"${name}" has no level "${level}". ${choicesFor(level, levels)}`);
	return {
		...withLevels(factor, [index, ...[...levels.keys()].filter((one) => one !== index)]),
		isChosen: true,
	};
}

/** Keeps the given levels, in the given order. The others become missing. */
export function withLevels<Kind extends Factor>(factor: Kind, kept: readonly number[]): Kind {
	const indices = factor.levels.map((_, level) => (kept.includes(level) ? kept.indexOf(level) : Number.NaN));
	const values: Factor["values"] = (table) =>
		factor.values(table).map((level) => indices[level] ?? Number.NaN);
	return { ...factor, levels: kept.map((level) => factor.levels[level]!), values };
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
			"levels" in one && column !== undefined && one.column === column;
		if (!changed.some(isNamed))
			throw new AlthingError(
				"job.invalid",
				`\`reference\` names "${name}", which is not a factor among the formula's terms. Name a category, or a column inside factor().`,
			);
		changed = changed.map((one) => (isNamed(one) ? withReference(one, String(level)) : one));
	}
	return changed;
}
