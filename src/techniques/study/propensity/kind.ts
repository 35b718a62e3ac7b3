/** The analysis `propensity`. */
import { needsOf } from "../cohort/needs.ts";
import type { Propensity } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import { glmReveals } from "../regression/fitDisclosures.ts";
import { type PropensitySpec, propensityKeys } from "../regression/keys.ts";
import { exactPropensity, propensityDesign } from "../regression/propensity.ts";
import { listModelSets } from "../summedSets.ts";
import { discloseAsModel } from "../terms/modelSums.ts";
import { propensityCells, propensityPresentation } from "./section.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		propensity: Propensity;
	}
}

export const propensityKind: AnalysisKind<PropensitySpec, Propensity> = {
	keys: propensityKeys,
	budgetWeight: 1,
	columns: (spec, setting) => propensityDesign(spec, setting).columns,
	needs: (spec, setting) => needsOf(propensityDesign(spec, setting), setting),
	reveals: (spec, setting) => [
		...glmReveals(spec, setting),
		"for each treatment group, its size, its total weight, how unevenly that is spread over records and persons, the number of extreme propensities, and each term's mean, variance and weighted mean",
	],
	exact: exactPropensity,
	disclosedAs: discloseAsModel(),
	summed: (spec, setting) => listModelSets(propensityDesign(spec, setting), spec, setting),
	givesWeights: true,
	smallCells: propensityCells,
	presentation: propensityPresentation,
	loadReport: async () => (await import("./report.ts")).propensityReport,
};
