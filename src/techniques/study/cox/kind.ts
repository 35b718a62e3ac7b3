/** The analysis `cox`. */

import { needsOf } from "../cohort/needs.ts";
import { withComparisons } from "../comparisons/withComparisons.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { CoxFit } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { parseFormula } from "../formula/parse.ts";
import { hasStart } from "../formula/response.ts";
import { withImputation } from "../imputation/imputedKind.ts";
import { type Imputing, imputingOf } from "../imputation/imputeKey.ts";
import { privateCox } from "../privateRegression/analyses.ts";
import { foreseeIntervals } from "../privateRegression/foresee.ts";
import { guardsReveal, usesSite } from "../regression/fitDisclosures.ts";
import { withStandardization } from "../risks/withStandardization.ts";
import { listModelSets } from "../summedSets.ts";
import { planBaseline } from "../survival/baselineHazard.ts";
import { exactCox } from "../survival/cox.ts";
import { EXACT_KEYS } from "../survival/coxAdditions.ts";
import { coxDesignOf, coxModelOf } from "../survival/coxModel.ts";
import { coxFindings } from "../survival/findings.ts";
import { type CoxSpec, coxKeys } from "../survival/survivalKeys.ts";
import { discloseAsModel } from "../terms/modelSums.ts";
import { addSets, describeAddedSums } from "./addedDisclosures.ts";
import { coxAsModel } from "./model.ts";
import { coxCells, coxPresentation } from "./section.ts";
import { coxAveraging } from "./standardization.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		cox: CoxFit;
	}
}

const ofCompleteRecords: AnalysisKind<CoxSpec, CoxFit> = {
	keys: coxKeys,
	budgetWeight: 4,
	columns: (spec, setting) => coxDesignOf(spec, setting).columns,
	needs: (spec, setting) => needsOf(coxDesignOf(spec, setting), setting),
	private(spec, setting, bounds) {
		const key = EXACT_KEYS.find((one) => spec[one] !== undefined);
		if (key === undefined) return privateCox(spec, coxDesignOf(spec, setting), setting, bounds);
		throw refuseJob(
			`\`${key}\` has no differentially private form in a Cox model. Remove it, or set privacy.mechanism to none.`,
		);
	},
	findings: coxFindings,
	foresee: (spec, setting, prospect) => foreseeIntervals(coxDesignOf(spec, setting), prospect),
	exact: (spec, setting) => exactCox(spec, setting, { predicts: true, copies: countCopies(spec) }),
	reveals: (spec, setting) => [
		...listFitSums(spec, setting),
		...listBaselineSums(spec, setting),
		...describeAddedSums(spec, setting),
	],
	disclosedAs: discloseAsModel(),
	summed: (spec, setting) => addSets(listModelSets(coxDesignOf(spec, setting), spec, setting), spec, setting),
	clusters: "baselines",
	takesStart: true,
	// Periods multiply both the rows and the terms.
	countRefits: ({ splitAt }) => splitAt && 2 * (splitAt.length + 1) ** 2,
	smallCells: coxCells,
	presentation: coxPresentation,
	model: coxAsModel,
	loadReport: async () => (await import("./report.ts")).coxReport,
};

export const coxKind = withComparisons(
	withImputation(withStandardization(ofCompleteRecords, coxAveraging), coxDesignOf),
	coxDesignOf,
);

function countCopies(spec: CoxSpec & Imputing): number {
	return imputingOf(spec)?.copies ?? 1;
}

/** Returns what the fit itself reveals. */
export function listFitSums(spec: CoxSpec, setting: StudySetting): string[] {
	const { baseline, step, weights } = spec;
	const weighted =
		weights === undefined ? "" : ", the events' total weight and the number of fractional weights";
	return [
		...guardsReveal(spec, setting),
		`the numbers of events and of persons with one${weighted}`,
		"the numbers of times that are negative or above their bound",
		...(hasStart(parseFormula(spec.formula).response)
			? ["the number of starts that are negative, above their bound or not before their stop"]
			: []),
		"at every step of the fit, how well it fits (the log partial likelihood) and weighted sums of the terms and of the products of any two terms, which reveal more than the coefficients do",
		"with robust errors, the same products of the records' or persons' residuals",
		"possibly the values of a single record that dominates these sums, such as an extreme outlier",
		...(spec.proportionalHazardsTest
			? [
					"to test proportional hazards, the mean and the variance of the events' times (or of their logarithms, and the number at time 0), and the fit's last sums again, weighted by that time and by its square, which can show when the few events of a level occurred",
				]
			: []),
		...(baseline === "common"
			? step === undefined
				? adaptiveReveals(spec, setting)
				: [
						`for each stratum and interval of ${step}, the numbers of events, of censorings and of their persons (even small ones that stop the fit) and the events' weight, and the number of times off that grid`,
						`at every step, the risk-weighted sum of every term over each interval's events and over its censorings (each has at least ${setting.smallestCell} records or persons, but the sums can single out one with a rare level and reveal its values)`,
					]
			: [
					...(spec.competing
						? []
						: [
								"the number of pairs of records whose order of events is known, and of those that the model orders correctly",
								"how many participants stream their records, in which case the numbers of pairs cover only the others, possibly one organization",
							]),
					"the totals of one organization, if no other has events",
					"possibly single records' values, if few records, or few with some level, are at risk at an event of their own organization and stratum (only those enter the fit, while the guards count all records), or if an organization has very few records or events and the others subtract their parts",
				]),
	];
}

/** The sums of survival/baselineIntervals.ts and survival/baselineHazard.ts. */
function listBaselineSums(spec: CoxSpec, setting: StudySetting): string[] {
	if (setting.skipsBaselineHazard) return [];
	const { smallestCell } = setting;
	if (spec.step !== undefined) return ["the baseline hazard in each interval, which follows from these sums"];
	if (planBaseline(coxModelOf(spec, setting), countCopies(spec)) === undefined) return [];
	return [
		`to find where the follow-up ends, the numbers of records or persons that are followed beyond up to 56 times, which close in on the last time that ${smallestCell} of them reach (these counts can be 1)`,
		`to choose the intervals of the baseline hazard, the numbers of events in bins of time, which are quartered only while they hold at least ${2 * smallestCell} events, and by stratum the numbers of records or persons with their first event in each bin (these counts can be 1, and a time that ${2 * smallestCell} events share is revealed exactly, as nearly is that of a single event close to it)`,
		`for each stratum and each interval in which at least ${smallestCell} records or persons have an event, the number and weight of the events, and the summed risks of those followed in it and of tied events; the answer has the intervals and the baseline hazard that follows`,
	];
}

/** The sums of survival/adaptiveBaseline.ts. */
function adaptiveReveals({ formula, revealTimes }: CoxSpec, { smallestCell }: StudySetting): string[] {
	return [
		revealTimes
			? "for every single event, its stratum and its time, exactly or within one of up to 400 bins, and by stratum the numbers at risk at the ends of that bin (anyone who knows a person's time may learn that it ended in an event)"
			: `to choose the intervals, the numbers of events in bins of time, which are quartered only while they hold at least ${2 * smallestCell} events, and by stratum each bin's events and the numbers at risk at its ends (these counts can be 1, and a time that ${2 * smallestCell} events share is revealed exactly, as nearly is that of a single event close to it)`,
		"for each interval, the events' weight and the number of persons with one, even a small number that makes the intervals longer or stops the fit",
		`at every step, the risk-weighted sum of every term over those at risk in each interval (at least ${smallestCell} records or persons have an event in it, or are at risk in a stratum's only interval, but the sums can single out one with a rare level and reveal its values)`,
		...(usesSite(formula)
			? [
					"because of site(), each organization's own numbers of records and of events, its totals of every term and its summed risks in each interval, which can be one record's, and how many organizations fail a disclosure guard on each term",
				]
			: []),
	];
}
