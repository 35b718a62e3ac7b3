/** The section and the methods sentence of a proportional odds model. */
import type { PrintedTable } from "#src/jobs/results/presentation.ts";
import { sliceFit } from "../categorical/result.ts";
import { labelLevels } from "../categorical/section.ts";
import type { Context, KindPresentation } from "../contract/presentation.ts";
import { describeFit } from "../glm/section.ts";
import { fitSection, fitText } from "../presentation/fitSection.ts";
import { decimalsOf, estimateText, fixed } from "../presentation/numbers.ts";
import { sortSiteCoefficients } from "../presentation/siteOrder.ts";
import { termLabel, testCells } from "../presentation/termSection.ts";
import type { OrdinalSpec } from "./keys.ts";
import type { OrdinalFit } from "./ordinal.ts";

export const ordinalPresentation: KindPresentation<OrdinalSpec, OrdinalFit> = {
	title: () => "Proportional odds regression",
	plainName: () => "ordinal regression",
	section(fit, context) {
		const slopes = splitThresholds(fit);
		const section = fitSection(slopes, context, {
			outcomeClause: `, with the levels ${labelLevels(fit, context).join(" < ")}`,
			tables: [tabulateThresholds(fit, context), ...tabulateTests(fit, context)],
			measures: describeFit(fit),
			notes: [
				"An odds ratio above 1 means higher odds of a higher level. The log odds of being at or below a level are its threshold minus the linear predictor.",
				...describeTests(fit, context),
			],
		});
		return { ...section, tables: section.tables.filter(({ rows }) => rows.length > 0) };
	},
	method(fit, context) {
		const levels = labelLevels(fit, context).join(" < ");
		const test = fit.proportionalOdds ? ". We tested proportional odds by score tests" : "";
		return `fitted the proportional odds regression ${fit.formula} of the levels ${levels}${fitText(fit, context)}${test}`;
	},
	sortSites: sortSiteCoefficients,
};

/** Returns the fit with only its slopes among the coefficients, as the tables and figures of regressions take it. */
export function splitThresholds(fit: OrdinalFit) {
	const slopes = fit.coefficients.length - (fit.levels.length - 1);
	return { ...sliceFit(fit, 0, slopes), thresholds: fit.coefficients.slice(slopes) };
}

function tabulateThresholds(fit: OrdinalFit, context: Context): PrintedTable {
	const labels = labelLevels(fit, context);
	return {
		title: "Thresholds",
		columns: ["Between", "Log odds (95% CI)", "SE"],
		rows: splitThresholds(fit).thresholds.map((threshold, k) => [
			`${labels[k]} and ${labels[k + 1]}`,
			estimateText(threshold, false),
			fixed(threshold.standardError, decimalsOf(threshold.standardError, 2, 3)),
		]),
	};
}

function tabulateTests(
	{ proportionalOdds: tests, splines = [] }: OrdinalFit,
	context: Context,
): PrintedTable[] {
	if (tests === undefined) return [];
	const rows = tests.terms.map(({ term, test }) => testCells(termLabel(term, splines, context), test));
	return [
		{
			title: "Score tests of proportional odds",
			columns: ["Term", "Chi-squared", "df", "p"],
			rows: [...rows, testCells("All terms", tests.global)],
		},
	];
}

function describeTests(fit: OrdinalFit, { spec }: Context): string[] {
	if (fit.proportionalOdds)
		return [
			"A small p-value in a score test suggests that an odds ratio differs between the thresholds. The test rejects too often if some cells are sparse, and finds even slight differences in a large cohort.",
		];
	const isWanted = (spec as OrdinalSpec).proportionalOddsTest !== false;
	if (!isWanted || splitThresholds(fit).coefficients.length === 0) return [];
	return fit.errors === "model"
		? [
				"Proportional odds were not tested, because the test needs a separate coefficient for each term at each threshold, and that would exceed the limit on parameters. Use fewer terms or outcome levels.",
			]
		: [
				"Proportional odds were not tested, because the score test is not valid with robust or clustered errors.",
			];
}
