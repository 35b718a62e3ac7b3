/** The members of a kind that are the same for every model of an outcome with several levels. */
import { levelIn, needsOf } from "../cohort/needs.ts";
import type { Need } from "../contract/kind.ts";
import type { Input, Quantity, Summed } from "../contract/summed.ts";
import type { StudySetting } from "../contract/table.ts";
import { nameLevel } from "../contract/trialNames.ts";
import { parseFormula } from "../formula/parse.ts";
import { columnsIn } from "../formula/variables.ts";
import { guardsReveal, usesSite } from "../regression/fitDisclosures.ts";
import { summedModel } from "../summedSets.ts";
import { discloseAsModel } from "../terms/modelSums.ts";
import type { CategoricalDesign } from "./design.ts";
import { categoricalFindings } from "./findings.ts";
import type { CategoricalKeys } from "./keys.ts";

export function shareKind<Spec extends CategoricalKeys>(
	buildModel: (spec: Spec, setting: StudySetting) => CategoricalDesign,
) {
	return {
		budgetWeight: 1,
		columns: (spec: Spec, setting: StudySetting) => buildModel(spec, setting).design.columns,
		needs: (spec: Spec, setting: StudySetting) => listNeeds(buildModel(spec, setting), setting),
		findings: categoricalFindings,
		disclosedAs: discloseAsModel(
			"for an outcome with several levels, counts and sums of the terms in each level",
		),
		summed: (spec: Spec, setting: StudySetting) => [describeSums(buildModel(spec, setting), setting)],
		clusters: "errors" as const,
		// The result has no count but those that the study itself hides.
		smallCells: { listCounts: () => ({ groups: [], events: [] }), hideFields: () => ({}) },
	};
}

function listNeeds({ design, response, outcome }: CategoricalDesign, setting: StudySetting): Need[] {
	const [ofResponse, ...others] = needsOf(design, setting, undefined, response);
	return [outcome.column ? levelIn(outcome) : ofResponse!, ...others];
}

/** The sums hold each level's indicator, and not the index that stands for the level in a frame. */
function describeSums({ design, outcome }: CategoricalDesign, setting: StudySetting): Summed {
	const summed = summedModel(design, {});
	const [response, ...others] = summed.quantities;
	const indicators = outcome.levels.map(
		(level, index): Quantity => ({
			...response!,
			name: nameLevel(outcome.name, level),
			column: outcome.column?.name,
			input: outcome.name,
			groups: [1],
			values: (table) =>
				response!.values(table).map((own) => (Number.isNaN(own) ? own : Number(own === index))),
		}),
	);

	// The design lists each of the outcome's columns once as an input whose levels no guard counts.
	const { name, base, values } = outcome;
	const columns = columnsIn(parseFormula(design.formula).response, setting);
	const uncounted = columns.map((column) => design.inputs.find((one) => one.name === column && !one.values));
	const inputs: Input[] = [
		{ name, columns, role: "counted", base, values },
		...design.inputs.filter((one) => !uncounted.includes(one)),
	];
	return { ...summed, quantities: [...indicators, ...others], inputs };
}

/**
 * Returns what the sums of fit.ts and guards.ts reveal.
 * @param steps a noun phrase for the sums of Newton's steps
 */
export function listRevealed(spec: CategoricalKeys, setting: StudySetting, steps: string): string[] {
	return [
		...guardsReveal(spec, setting),
		"the numbers of records and persons in each level of the outcome, even a small one that stops the fit, and with weights each level's total weight",
		"for each numeric term, the sum of its values above its mean, which shows whether it has only two values",
		"within each level of the outcome, the numbers of records or persons with each level or combination of levels of the terms, with a value other than 0 in each term, and with each value of a term that has two, however small",
		`at every step of the fit, how well it fits (the deviance), ${steps}. These can give the count of every pair of the terms' levels, however small`,
		"with robust errors, the products of any two terms weighted by the records' or persons' residuals, which can give those counts within each level of the outcome",
		"possibly the values of a single record that dominates these sums, such as an extreme outlier or the only one with some combination of levels",
		...(usesSite(spec.formula)
			? [
					"because of site(), each organization's own number of records in each level of the outcome and its own totals of every term, and how many organizations fail a disclosure guard on each term",
				]
			: []),
	];
}
