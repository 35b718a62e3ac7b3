/**
 * The design of an analysis that counts events in the cells of a few factors. It is that of the saturated model, so the
 * guards of a regression and the local trial cover every cell.
 */
import { needsOf } from "../cohort/needs.ts";
import type { Summed } from "../contract/summed.ts";
import type { StudySetting } from "../contract/table.ts";
import { designOf } from "../formula/design.ts";
import { parseFormula } from "../formula/parse.ts";
import { invalid, isCall, type Syntax, textOf } from "../formula/syntax.ts";
import type { Design, DesignOptions } from "../formula/types.ts";
import { variableOf } from "../formula/variables.ts";
import { summedModel } from "../summedSets.ts";

interface CellFormula {
	readonly response: Syntax;
	/** Absent if the right side has only strata, or is 1. */
	readonly group: Syntax | undefined;
	readonly strata: readonly Syntax[];
}

/**
 * Reads `outcome ~ group + strata(a, b)`.
 * @param usage a sentence that shows the kind's formula
 * @throws AlthingError `job.invalid`
 */
export function readCellFormula(formula: string, usage: string): CellFormula {
	const { response, predictors } = parseFormula(formula);
	if (isCall(response, "Surv"))
		throw invalid(response, `This analysis does not accept a Surv() outcome. ${usage}`);

	const terms = listSummands(predictors).filter((term) => !(term.kind === "number" && term.value === 1));
	const [group, second] = terms.filter((term): boolean => !isCall(term, "strata"));
	if (second !== undefined) throw invalid(second, `Only one grouping term is allowed. ${usage}`);
	const strata = terms.flatMap((term) => (isCall(term, "strata") ? term.args.map(({ value }) => value) : []));
	const odd = [group, ...strata].find((term) => term && term.kind !== "name" && term.kind !== "call");
	if (odd !== undefined) throw invalid(odd, `Write a column, or a calculation inside I(). ${usage}`);
	return { response, group, strata };
}

function listSummands(node: Syntax): Syntax[] {
	if (node.kind !== "binary" || node.operator !== "+") return [node];
	return [...listSummands(node.left), ...listSummands(node.right)];
}

/**
 * Returns a design whose factors are the group, if there is one, and then the strata. A numeric column is a factor.
 * @throws AlthingError `job.invalid`
 */
export function buildCellDesign(
	{ response, group, strata }: CellFormula,
	setting: StudySetting,
	options: DesignOptions,
): Design {
	const terms = [...(group ? [group] : []), ...strata];
	const factors = terms.map((term) => {
		if ("levels" in variableOf(term, setting)) return textOf(term);
		if (term.kind === "name") return `factor(${textOf(term)})`;
		throw invalid(term, `${textOf(term)} has no levels. Group its values with cut(), or with a comparison.`);
	});
	const repeated = terms.find((_, at) => factors.indexOf(factors[at]!) < at);
	if (repeated !== undefined)
		throw invalid(repeated, `${textOf(repeated)} is in the formula twice. Remove one.`);
	return designOf(`${textOf(response)} ~ ${factors.join(" * ") || 1}`, setting, options);
}

/** Returns the members of a kind that follow from its design. */
export function describeDesignedKind<Spec>(
	build: (spec: Spec, setting: StudySetting) => Design,
	readOffset: (spec: Spec) => string | undefined = () => undefined,
) {
	return {
		budgetWeight: 1,
		columns: (spec: Spec, setting: StudySetting) => build(spec, setting).columns,
		needs: (spec: Spec, setting: StudySetting) => needsOf(build(spec, setting), setting, readOffset(spec)),
		countTerms: (spec: Spec, setting: StudySetting) => build(spec, setting).terms.length,
		summed(spec: Spec, setting: StudySetting): Summed[] {
			const design = build(spec, setting);
			return [{ ...summedModel(design, {}), ...(design.offset && { gives: "time" }) }];
		},
	};
}
