/** The analysis `validation`. */

import type { Validation } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { listFitSums } from "../cox/kind.ts";
import { glmKind } from "../glm/kind.ts";
import { EXCLUDED_RECORDS } from "../siteFits/exclusions.ts";
import { isSurvival, modelNeeds, siteModelOf, withModelFamily } from "../siteFits/siteModel.ts";
import { listModelSets } from "../summedSets.ts";
import { discloseAsModel } from "../terms/modelSums.ts";
import { BINS } from "./histogram.ts";
import { type ValidationSpec, validationKeys } from "./keys.ts";
import { validationCells, validationPresentation } from "./section.ts";
import { exactValidation } from "./validation.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		validation: Validation;
	}
}

export const validationKind: AnalysisKind<ValidationSpec, Validation> = {
	keys: validationKeys,
	budgetWeight: 4,
	resolved: withModelFamily,
	columns: (spec, setting) => siteModelOf(spec, setting).design.columns,
	needs: modelNeeds,
	exact: exactValidation,
	reveals,
	disclosedAs: {
		...discloseAsModel(
			"in a validation, histograms of the predictions by outcome and, with cross-validation, each organization's own totals and performance, by name",
		),
		showsOwnTotals: () => true,
	},
	summed: (spec, setting) => listModelSets(siteModelOf(spec, setting).design, spec, setting),
	excludesSites: true,
	countRefits: ({ crossValidation }, { organizations }) =>
		crossValidation === false ? 0 : organizations.length,
	smallCells: validationCells,
	presentation: validationPresentation,
	loadReport: async () => (await import("./report.ts")).validationReport,
};

function reveals(spec: ValidationSpec, setting: StudySetting): string[] {
	const { formula, horizon, family } = spec;
	const cell = `${setting.smallestCell} records or persons`;
	const isCox = isSurvival(formula);
	return [
		...(isCox
			? listFitSums({ kind: "cox", formula, horizon }, setting)
			: glmKind.reveals({ kind: "glm", formula, family }, setting)),
		`for each organization by name, whether it has ${cell} with each outcome, without which it is excluded`,
		EXCLUDED_RECORDS,
		"the mean and variance of the predictions (in a linear model also of the residuals), and the sums of a model whose only term is the prediction",
		`a histogram of the predictions in ${BINS} bins by outcome, to which each organization adds clusters of at least ${cell} as normal curves, which show their sizes, means and variances, and for a logistic model the sums of the records' ranks in it and of their squares`,
		"for up to 10 groups of predictions, the numbers of records or persons with each outcome, even small ones that make groups merge, and for the merged groups the sums of the predictions, the outcomes and their squares",
		...(isCox
			? [
					"the mean of the organizations' log baseline hazards at the horizon, the groups' sums of weights that undo censoring, and sums of products of each record's numbers of comparable and correctly ordered pairs",
				]
			: [
					"the sums of each record's or person's squared influence on each measure that has an interval, and in a logistic model each merged group's sum of the predicted log odds",
				]),
		...(spec.crossValidation === false
			? []
			: [
					"for each organization by name, whether it passes the disclosure guards alone, and if not, why and for which term",
					"the sums of the fit once more without each organization that passes, and so by subtraction its own counts, means, variances and sums of products of the terms and the outcome, and its own baseline hazard in a Cox model",
					`the sums about predictions also for the models without each organization, and each organization's own measures of performance and calibration groups of at least ${cell} with each outcome. Differences between these tables can cover fewer`,
					"for each organization by name that has enough of each outcome but fails the guards, whether it can test the others' model, which it cannot with a level that they lack, or if its outcome, offset or predictions single out a few; and if it can, its numbers of records, persons and events, and its rounded measures of performance and calibration groups",
				]),
	];
}
