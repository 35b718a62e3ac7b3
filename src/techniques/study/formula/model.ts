/** Resolves a formula and its options against the public schema. */

import { refuseJob } from "../contract/addedKeys.ts";
import type { StudySetting } from "../contract/table.ts";
import { findErrorClusters, findLocalStrata } from "./clusterCalls.ts";
import { columnOf, findClusterColumn, findColumn, OTHER, SITE, withOtherLevel } from "./columns.ts";
import { expressionOf } from "./expressions.ts";
import type { Factor } from "./factors.ts";
import { columnAt, combined, type Numeric, numericColumn, numericOf } from "./numbers.ts";
import { parseExpression, parseFormula } from "./parse.ts";
import { type Computed, type Outcome, outcomeOf } from "./response.ts";
import { argumentsOf, invalid, isCall, type Syntax, textOf } from "./syntax.ts";
import { expand } from "./terms.ts";
import type { Design, DesignOptions, Quantity } from "./types.ts";
import { columnsIn, factorOf, type Variable, variableOf, withMerges, withReferences } from "./variables.ts";

/** Combinations of the levels in `strata()`. */
export const MAX_STRATA = 1000;

export interface Model extends Outcome, Pick<Design, "grouping" | "errorClusters"> {
	readonly formula: string;
	/** The variables of the terms. */
	readonly variables: readonly Variable[];
	/** The indices of each term's variables, in R's order. */
	readonly terms: readonly (readonly number[])[];
	/** A survival model's baseline hazard counts as an intercept. */
	readonly hasIntercept: boolean;
	readonly offset?: Computed<NonNullable<Design["offset"]>>;
	readonly strata: readonly Factor[];
	readonly strataColumns: readonly string[];
	/** Variables that `-` removed. As in R, their missing values still drop rows. */
	readonly removed: readonly Pick<Numeric, "values">[];
	readonly columns: readonly string[];
	/** Those that it reads in other ways than through the variables of its terms and the columns of its strata. */
	readonly otherColumns: readonly string[];
}

/** @throws AlthingError `job.invalid` */
export function modelOf(formula: string, setting: StudySetting, options: DesignOptions): Model {
	const { response, predictors } = parseFormula(formula);
	const outcome = outcomeOf(response, setting, options);
	const outcomeColumns = columnsIn(response, setting);
	if (outcomeColumns.length === 0) throw invalid(response, "The response must name a column.");
	const others = setting.columns
		.flatMap((column) => ("isCluster" in column ? [] : column.name))
		.filter((name) => !outcomeColumns.includes(name));
	const expansion = expand(predictors, others);
	const written = expansion.terms.map((term) => term.map((index) => expansion.variables[index]!));
	for (const term of written) checkTerm(term, response, options);
	const terms = written.filter(([first]) => !isCall(first!, "offset", "strata", "cluster"));
	const [present, inTerms] = [new Set(written.flat()), new Set(terms.flat())];
	const used = expansion.variables.filter((node) => inTerms.has(node));
	const offsets = offsetsOf([...present], setting, options);
	const weights = options.weights === undefined ? undefined : weightsOf(options.weights, setting);
	// A job is checked before its unlisted values are counted, so a reference that names their level must create it.
	const { reference = {} } = options;
	const againstOther = Object.keys(reference).filter((name) => reference[name] === OTHER);
	const extended = withOtherLevel(setting, againstOther);
	const variables = used.map((node) => predictorOf(node, extended));
	const removed = expansion.variables
		.filter((node) => !present.has(node))
		.map((node) => removedOf(node, setting));
	const { strata, local } = strataOf([...present], setting);
	const grouping = local ?? findClusterColumn(setting, options.grouping ?? "")?.name;
	const errorClusters = findErrorClusters([...present], setting);
	const offset = offsets.length === 0 ? undefined : totalOf(offsets, setting);
	const columns = [response, ...expansion.variables, ...offsets].flatMap((node) =>
		publicColumnsIn(node, setting),
	);
	columns.push(
		...[grouping, errorClusters].flatMap((name) => (name === undefined || name === SITE ? [] : name)),
	);
	const isOfOutcome = (name: string) => {
		const column = findColumn(setting, name)?.name ?? name;
		return outcomeColumns.includes(column) && !variables.some(({ columns }) => columns.includes(column));
	};
	const references = Object.entries(reference).filter(([name]) => !(options.response && isOfOutcome(name)));
	return {
		formula,
		...outcome,
		variables: withReferences(variables, extended, Object.fromEntries(references)).map((one) =>
			withMerges(one, setting),
		),
		terms: terms.map((term) => term.map((node) => used.indexOf(node))),
		hasIntercept: expansion.hasIntercept || outcome.time !== undefined,
		...(offset && { offset }),
		...(weights && { weights }),
		strata,
		strataColumns: [...present].flatMap((node) =>
			isCall(node, "strata") ? publicColumnsIn(node, setting) : [],
		),
		grouping,
		errorClusters,
		removed,
		otherColumns: [
			...[response, ...offsets].flatMap((node) => columnsIn(node, setting)),
			...[weights?.name, grouping, errorClusters].flatMap((name) => name ?? []),
		],
		columns: [...new Set(weights ? [...columns, weights.name] : columns)],
	};
}

/** Leaves out the columns that only name clusters. */
function publicColumnsIn(node: Syntax, setting: StudySetting): string[] {
	if (isCall(node, "cluster")) return [];
	if (!isCall(node, "strata")) return columnsIn(node, setting);
	return [
		...new Set(
			node.args.flatMap(({ value }) => (findLocalStrata(value, setting) ? [] : columnsIn(value, setting))),
		),
	];
}

function checkTerm(term: readonly Syntax[], response: Syntax, { survival }: DesignOptions): void {
	for (const node of term) {
		if (isCall(node, "strata") && !survival)
			throw invalid(
				node,
				"strata() belongs in a cox analysis, or in a glm analysis as the term strata(site()). Write the column as a term instead.",
			);
		if (isCall(node, "offset", "strata", "cluster") && term.length > 1)
			throw invalid(node, `${node.name}() cannot be part of an interaction. Add it as a term of its own.`);
		if (textOf(node) === textOf(response))
			throw invalid(node, "The response cannot be a term too. Remove it.");
	}
}

function predictorOf(node: Syntax, setting: StudySetting): Variable {
	const variable = variableOf(node, setting);
	if (!("levels" in variable) || variable.levels.length >= 2) return variable;

	// The schema of a proposed training names only the proposer's own categories.
	const problem =
		node.kind === "name"
			? `The schema lists fewer than two levels of ${variable.name}. Remove the term. If the records have more levels, list them all with \`althing data describe --categories\`, and have every member register its file with that schema.`
			: `${variable.name} has fewer than two levels. Remove it.`;
	throw invalid(node, problem);
}

/** A removed category may have any number of levels. */
function removedOf(node: Syntax, setting: StudySetting): Pick<Numeric, "values"> {
	if (node.kind !== "name") return variableOf(node, setting);
	const { name } = columnAt(node, setting);
	return { values: (table) => table.values(name) };
}

function offsetsOf(variables: readonly Syntax[], setting: StudySetting, { offset }: DesignOptions): Syntax[] {
	const written = variables.flatMap((node) =>
		isCall(node, "offset") ? argumentsOf(node, ["object"], "Write offset(x).") : [],
	);
	return offset === undefined ? written : [...written, parseOffset(offset, setting)];
}

export function parseOffset(offset: string, setting: StudySetting): Syntax {
	if (findColumn(setting, offset) === undefined) return parseExpression(offset, "offset");
	return { key: "offset", position: 1, kind: "name", name: offset };
}

function totalOf(offsets: readonly Syntax[], setting: StudySetting): Model["offset"] {
	const parts = offsets.map((node) => numericOf(node, setting));
	const { bounds, values } = parts.reduce((sum, part) => combined("+", sum, part));
	const expression = offsets
		.map((node) => expressionOf(node, setting))
		.reduce((sum, part) => ({ call: "+", of: [sum, part] }));
	return { name: offsets.map(textOf).join(" + "), bounds, values, expression };
}

/** @throws AlthingError `job.invalid` if the column cannot hold weights */
export function weightsOf(name: string, setting: StudySetting): Computed<Quantity> {
	const column = columnOf(setting, name);
	const numeric = column.kind === "category" || column.kind === "date" ? undefined : numericColumn(column);
	if (numeric === undefined || numeric.bounds[0] < 0)
		throw refuseJob(
			`"${name}" cannot be used as weights. Name a numeric column whose lower bound is 0 or more.`,
		);
	return { name: column.name, bounds: numeric.bounds, values: numeric.values };
}

function strataOf(variables: readonly Syntax[], setting: StudySetting) {
	const strata: Factor[] = [];
	let local: string | undefined;
	let combinations = 1;
	for (const call of variables.filter((node) => isCall(node, "strata"))) {
		if (call.args.length === 0 || call.args.some(({ name }) => name !== undefined))
			throw invalid(call, "strata() takes columns only, as in strata(stage, sex).");
		for (const { value } of call.args) {
			const column = findLocalStrata(value, setting);
			if (column !== undefined) {
				if (local !== undefined)
					throw invalid(
						value,
						"strata() supports only one cluster column. Keep the one with the smaller clusters.",
					);
				local = column;
				continue;
			}

			const factor = factorOf(value, setting);
			combinations *= factor.levels.length;
			if (combinations > MAX_STRATA)
				throw invalid(value, `This produces more than ${MAX_STRATA} strata. Stratify by fewer columns.`);
			strata.push(factor);
		}
	}
	return { strata, local };
}
