/** Reads lme4's random terms, such as `(x | clinic)` or `(1 | region/clinic)`, against the public schema. */
import type { StudySetting } from "../contract/table.ts";
import { findClusterColumn, findColumn, groupingOf } from "../formula/columns.ts";
import { parseFormula } from "../formula/parse.ts";
import { invalid, located, type Syntax, type SyntaxOf, textOf } from "../formula/syntax.ts";
import { tokensOf } from "../formula/tokens.ts";
import { clusterOf, listBars } from "./clusterTerm.ts";
import { type Grouping, type GroupingColumn, isWithin } from "./groupings.ts";

const MAX_LEVELS = 2;
/** In one grouping, besides the organization and the person. */
const MAX_GROUPING_COLUMNS = 3;

export interface RandomTerm {
	readonly bar: SyntaxOf<"binary">;
	/** The model's response with the term's left side. It has blanks elsewhere, so that errors point to the right character. */
	readonly formula: string;
}

/** The random terms of one grouping. */
export interface StatedLevel {
	readonly grouping: Grouping;
	readonly terms: readonly RandomTerm[];
}

/**
 * Returns one level or two. If the formula shows that one lies within the other, the inner one comes first.
 * @throws AlthingError `job.invalid`
 */
export function readLevels(formula: string, setting: StudySetting): StatedLevel[] {
	const levels: { grouping: Grouping; terms: RandomTerm[] }[] = [];
	for (const { operand: bar, position } of listBars(parseFormula(formula).predictors))
		for (const factors of expandNesting(bar.right)) {
			const grouping = readGrouping(factors, setting);
			const term = { bar, formula: keepLeftSide(formula, position, bar.position) };
			const same = levels.find((one) => isWithin(one.grouping, grouping) && isWithin(grouping, one.grouping));
			if (same) same.terms.push(term);
			else if (levels.length < MAX_LEVELS) levels.push({ grouping, terms: [term] });
			else
				throw invalid(
					bar.right,
					"A model takes at most two nested groupings. Make the largest a fixed term, as in site() + (1 | clinic/person).",
				);
		}
	const [first, second] = levels;
	return second && isWithin(second.grouping, first!.grouping) ? levels.toReversed() : levels;
}

/** Returns the factors of each grouping. `a/b` stands for `a` and `b:a`. */
function expandNesting(node: Syntax): Syntax[][] {
	if (node.kind === "group") return expandNesting(node.operand);
	if (node.kind !== "binary" || node.operator !== "/") return [listFactors(node)];
	const outer = expandNesting(node.left);
	return [...outer, ...expandNesting(node.right).map((inner) => [...inner, ...outer.at(-1)!])];
}

function listFactors(node: Syntax): Syntax[] {
	if (node.kind === "group") return listFactors(node.operand);
	if (node.kind !== "binary") return [node];
	if (node.operator === ":") return [...listFactors(node.left), ...listFactors(node.right)];
	throw invalid(
		node,
		"Crossed effects are not supported. Join nested groups with /, as in (1 | region/clinic).",
	);
}

/** Any column may divide a cluster further, because its parts then lie within one organization too. */
function readGrouping(factors: readonly Syntax[], setting: StudySetting): Grouping {
	const isPlain = (node: Syntax) =>
		node.kind === "name" &&
		node.name !== setting.personColumn &&
		findColumn(setting, node.name) !== undefined &&
		findClusterColumn(setting, node.name) === undefined;
	// Without a factor that names clusters, `clusterOf` says how to declare one.
	const anchors = factors.every(isPlain) ? factors : factors.filter((node) => !isPlain(node));
	const clusters = anchors.map((node) => clusterOf(node, setting));

	const columns = new Map<string, GroupingColumn>();
	for (const node of factors) {
		const column =
			node.kind === "name" && node.name !== setting.personColumn && findColumn(setting, node.name);
		if (!column) continue;
		const { name } = column;
		if (isPlain(node))
			columns.set(
				name,
				located(node, () => groupingOf(column)),
			);
		else {
			const levels = column.kind === "category" && !column.isCluster ? column.levels : undefined;
			columns.set(name, { name, values: (table) => table.values(name), ...(levels && { levels }) });
		}
	}
	if (columns.size > MAX_GROUPING_COLUMNS)
		throw invalid(factors[0]!, `A grouping takes at most ${MAX_GROUPING_COLUMNS} columns. Remove some.`);
	return {
		name: factors.map(textOf).join(":"),
		hasPerson: clusters.some(({ cluster }) => cluster === "person"),
		columns: [...columns.values()],
	};
}

function keepLeftSide(formula: string, opening: number, bar: number): string {
	const tilde = tokensOf(formula, "formula").find(({ kind, value }) => kind === "symbol" && value === "~")!;
	return [...formula]
		.slice(0, bar - 1)
		.fill(" ", tilde.position, opening)
		.join("");
}
