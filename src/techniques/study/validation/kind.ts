/** The analysis `validation`. */

import type { Validation } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import type { Summed } from "../contract/summed.ts";
import type { StudySetting } from "../contract/table.ts";
import { listFitSums } from "../cox/kind.ts";
import { glmKind } from "../glm/kind.ts";
import { listPooledSums } from "../performance/disclosure.ts";
import { EXCLUDED_RECORDS } from "../siteFits/exclusions.ts";
import { modelNeeds, siteModelOf, withModelFamily } from "../siteFits/siteModel.ts";
import { listModelSets } from "../summedSets.ts";
import { discloseAsModel } from "../terms/modelSums.ts";
import { type ValidationSpec, validationKeys } from "./keys.ts";
import { buildQuestion } from "./performance.ts";
import type { Scoring } from "./scores.ts";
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
			"in a validation, a histogram of the predictions, the outcomes in each of its ranges, for a Cox model the approximate time and the event of single records and, with cross-validation, each organization's own totals and performance, by name",
		),
		showsOwnTotals: () => true,
	},
	summed: listSummedSets,
	excludesSites: true,
	countRefits: ({ crossValidation }, { organizations }) =>
		crossValidation === false ? 0 : organizations.length,
	smallCells: validationCells,
	presentation: validationPresentation,
	loadReport: async () => (await import("./report.ts")).validationReport,
};

function listSummedSets(spec: ValidationSpec, setting: StudySetting): Summed[] {
	const { design } = siteModelOf(spec, setting);
	const sets = listModelSets(design, spec, setting);
	if (design.time === undefined) return sets;

	// The sums of the concordance can show single times, which are a set's first quantity.
	return sets.map(({ quantities, ...set }) => ({
		...set,
		quantities: quantities.with(0, { ...quantities[0]!, listed: { step: undefined } }),
	}));
}

function reveals(spec: ValidationSpec, setting: StudySetting): string[] {
	const { formula, horizon, family } = spec;
	const cell = `${setting.smallestCell} records or persons`;
	const type = siteModelOf(spec, setting).type as Scoring["type"];
	const isCox = type === "cox";
	return [
		...(isCox
			? listFitSums({ kind: "cox", formula, horizon }, setting)
			: glmKind.reveals({ kind: "glm", formula, family }, setting)),
		`for each organization by name, whether it has ${cell} with each outcome, without which it is excluded`,
		EXCLUDED_RECORDS,
		...listPooledSums(buildQuestion({ type, horizon }), setting),
		...(isCox ? ["the mean of the organizations' log baseline hazards at the horizon"] : []),
		...(spec.crossValidation === false
			? []
			: [
					"for each organization by name, whether it passes the disclosure guards alone, and if not, why and for which term",
					"the sums of the fit once more without each organization that passes, and so by subtraction its own counts, means, variances and sums of products of the terms and the outcome, and its own baseline hazard in a Cox model",
					`the sums about predictions also for the models without each organization, and each organization's own measures of performance and calibration groups, in which each outcome has none or at least ${cell}. Differences between these tables, or between the bins of the two sets of predictions, can cover a single record`,
					"for each organization by name that has enough of each outcome but fails the guards, whether it can test the others' model, which it cannot with a level that they lack, or if its outcome, offset or predictions single out a few; and if it can, its numbers of records, persons and events, and its rounded measures of performance and calibration groups",
				]),
	];
}
