/** Splits the terms that give each cluster an effect, such as `(1 | person)` or `strata(site())`, off a formula. */

import type { ClusterUse } from "../contract/spec.ts";
import type { StudySetting } from "../contract/table.ts";
import { requireClusterColumn } from "../formula/clusterCalls.ts";
import { findColumn } from "../formula/columns.ts";
import { parseFormula } from "../formula/parse.ts";
import { invalid, isCall, type Syntax, type SyntaxOf, textOf } from "../formula/syntax.ts";
import { type Token, tokensOf } from "../formula/tokens.ts";

/** All rows of a cluster are at one organization. */
export type Cluster = "site" | "person" | "column";

export interface ClusterTerm {
	readonly cluster: Cluster;
	/** Present if the clusters are those of a column. */
	readonly column?: string;
	/** False for `strata()`, whose intercepts are fixed effects. */
	readonly isRandom: boolean;
}

/** Whether the right side of a `glm`'s formula has such a term. */
export function hasClusterTerm(predictors: Syntax): boolean {
	return candidatesIn(predictors).length > 0;
}

type Bar = SyntaxOf<"group"> & { readonly operand: SyntaxOf<"binary"> };

/** Returns the random terms of a formula's right side. */
export function listBars(predictors: Syntax): Bar[] {
	return candidatesIn(predictors).filter(isBar);
}

/** Whether a formula's random terms are more than the intercepts of one name. randomTerms.ts reads those. */
export function hasComponents(formula: string): boolean {
	return listBars(parseFormula(formula).predictors).some(
		({ operand: { left, operator, right } }, at) =>
			at > 0 ||
			operator === "||" ||
			textOf(left) !== "1" ||
			right.kind === "binary" ||
			right.kind === "group",
	);
}

/**
 * Returns undefined for a formula without such a term, or with {@link hasComponents}.
 * @throws AlthingError `job.invalid` for strata beside another such term, or for another grouping
 */
export function clusterTermOf(formula: string, setting: StudySetting): ClusterTerm | undefined {
	const term = onlyCandidate(formula);
	if (term === undefined) return undefined;

	if (isBar(term)) return { ...clusterOf(term.operand.right, setting), isRandom: true };
	if (textOf(term) === "strata(site())") return { cluster: "site", isRandom: false };
	const advice =
		"In a glm analysis, strata() accepts only site() or a cluster column. Add any other column as an ordinary term.";
	return {
		cluster: "column",
		column: requireClusterColumn(groupsIn(term), setting, advice),
		isRandom: false,
	};
}

/** Returns the name that such a term groups by, which may be a column's. */
export function groupingName(formula: string): string | undefined {
	const term = onlyCandidate(formula);
	const groups = term && groupsIn(term);
	return groups?.kind === "name" ? groups.name : undefined;
}

function groupsIn(term: Syntax): Syntax {
	if (isBar(term)) return term.operand.right;
	return term.kind === "call" && term.args.length === 1 ? term.args[0]!.value : term;
}

/** Returns the formula of a `glm` with blanks for those terms, so that errors still point to the right character. */
export function sharedFormula(formula: string): string {
	const tokens = tokensOf(formula, "formula");
	const characters = [...formula];
	for (const term of listCandidates(formula)) {
		const first = tokens.findIndex(({ position }) => position === term.position);
		const before = tokens[first - 1]!;
		const start = before.value === "+" ? before.position : term.position;
		characters.fill(" ", start - 1, closingOf(tokens.slice(first)).position);
		if (before.value !== "+") characters[start - 1] = "1";
	}
	return characters.join("");
}

/** Returns the formula that the design of any kind of analysis is made from. */
export function formulaOfTerms(formula: string, { clusters }: ClusterUse): string {
	return clusters === "intercepts" ? sharedFormula(formula) : formula;
}

function listCandidates(formula: string): Syntax[] {
	const terms = candidatesIn(parseFormula(formula).predictors);
	if (terms.length === 1 || terms.every(isBar)) return terms;
	throw invalid(
		terms[1]!,
		"A glm takes strata() only once, and not together with random terms. For persons within organizations, write site() + (1 | person).",
	);
}

function onlyCandidate(formula: string): Syntax | undefined {
	const [term] = listCandidates(formula);
	return hasComponents(formula) ? undefined : term;
}

function isBar(node: Syntax): node is Bar {
	return (
		node.kind === "group" && node.operand.kind === "binary" && ["|", "||"].includes(node.operand.operator)
	);
}

/** Returns the added terms that have the form `(a | b)` or `strata(...)`. */
function candidatesIn(node: Syntax): Syntax[] {
	if (node.kind === "binary" && node.operator === "+") return [node.left, node.right].flatMap(candidatesIn);
	if (node.kind === "binary" && node.operator === "-") return candidatesIn(node.left);
	return isBar(node) || isCall(node, "strata") ? [node] : [];
}

/** @throws AlthingError `job.invalid` unless the node names the organization, the person or a column of clusters */
export function clusterOf(node: Syntax, setting: StudySetting): Omit<ClusterTerm, "isRandom"> {
	if (textOf(node) === "site()") return { cluster: "site" };
	const name = node.kind === "name" ? node.name : undefined;
	if (name !== undefined && name === setting.personColumn) return { cluster: "person" };

	// A column that is called `site` need not hold the organization.
	const isKeyword = name !== undefined && findColumn(setting, name) === undefined;
	if (isKeyword && name === "site") return { cluster: "site" };
	if (isKeyword && name === "person") {
		// With `onePerPerson`, the schema names a person although the rows are independent.
		if (setting.hasPersons || setting.personColumn !== undefined) return { cluster: "person" };
		throw invalid(
			node,
			"The schema has no person column. Set its key `person` to the column that identifies each person.",
		);
	}
	const person = textOf({ ...node, kind: "name", name: setting.personColumn ?? "person" });
	const advice = `Write (1 | site()) or (1 | ${person}), or add the column as a factor.`;
	return { cluster: "column", column: requireClusterColumn(node, setting, advice) };
}

/** Returns the parenthesis that closes the first one. */
function closingOf(tokens: readonly Token[]): Token {
	let depth = 0;
	return tokens.find(({ kind, value }) => {
		if (kind === "symbol" && value === "(") depth++;
		return kind === "symbol" && value === ")" && --depth === 0;
	})!;
}
