/** The curves, forest plots and tidy rows of a validation. */

import { type Figure, pagedFigures } from "#src/charts/figure.ts";
import { type ForestRow, forestPlots } from "#src/charts/forestPlot.ts";
import { qualityCurves } from "#src/charts/qualityCurves.ts";
import type { Performance, Validation } from "../contract/answer.ts";
import type { KindReport } from "../contract/presentation.ts";
import { describeFinding } from "../findings/shared.ts";
import { fitRows } from "../presentation/commonRows.ts";
import type { Context } from "../presentation/context.ts";
import { timeText } from "../presentation/numbers.ts";
import { forestPlace, siteRows } from "../presentation/siteTables.ts";
import { partText } from "../presentation/sizes.ts";
import { MEASURES } from "./performance.ts";
import { type Labeled, type Measure, measureText, POOLED, performancesOf, TITLES } from "./section.ts";

/** The value of a model that guesses, or of one that is calibrated. */
const NEUTRAL: Partial<Record<Measure, number>> = { auc: 0.5, concordance: 0.5, slope: 1 };

export const validationReport: KindReport<Validation> = {
	rows: (result) => [...fitRows(result.fit), ...validationRows(result)],
	figures: validationFigures,
};

function validationFigures(result: Validation, context: Context): Figure[] {
	const all = performancesOf(result, context.nameOf);
	const pooled = all.slice(0, result.crossValidated ? 2 : 1);
	const sites = all.slice(pooled.length);
	return [
		...pooled.map(({ label, performance }) =>
			curvesFigure(`${label} performance`, performance, result, context),
		),
		...MEASURES.flatMap((measure) => siteForest(measure, sites, result.crossValidated, context)),
		...sites
			.filter(({ performance }) => performance.calibration.length > 1)
			.map(({ label, performance }) =>
				curvesFigure(
					`Calibration at ${label} of the model fitted to the other sites`,
					performance,
					result,
					context,
				),
			),
	];
}

function curvesFigure(
	title: string,
	{ roc, auc, calibration }: Performance,
	{ model }: Validation,
	{ spec }: Context,
): Figure {
	const isOutcome = model === "gaussian";
	const quantity = isOutcome ? "mean" : `risk${model === "cox" ? ` by time ${timeText(spec.horizon!)}` : ""}`;
	const points = calibration.flatMap(({ predicted, observed }) =>
		observed.estimate === null
			? []
			: [{ predicted, observed: observed.estimate, interval: forestPlace(observed).interval }],
	);
	return {
		title,
		caption: `${roc ? "The ROC curve is approximate, and that of a model that guesses is the diagonal. " : ""}Each dot is a group of records with similar predictions, and a bar its 95% interval. A calibrated model follows the diagonal.`,
		svg: qualityCurves({
			roc: roc && { points: roc, note: `AUC ${measureText(auc)}` },
			calibration: {
				points,
				isOutcome,
				predictedTitle: `Predicted ${quantity}`,
				observedTitle: `Observed ${quantity}`,
			},
		}),
	};
}

function siteForest(
	measure: Measure,
	sites: readonly Labeled[],
	pooled: Performance | undefined,
	context: Context,
): Figure[] {
	const neutral = NEUTRAL[measure];
	if (neutral === undefined || !sites.some(({ performance }) => performance[measure])) return [];
	const column = [...sites.map(({ performance }) => performance[measure]), pooled?.[measure]];
	const rowOf = ({ label, performance }: Labeled, role: ForestRow["role"]): ForestRow => ({
		label,
		role,
		...(performance[measure] && forestPlace(performance[measure])),
		effectText: measureText(performance[measure], column),
		pText: partText(performance.records, context),
	});
	const rows = [
		...sites.map((one) => rowOf(one, "single")),
		...(pooled ? [rowOf({ label: POOLED, performance: pooled }, "pooled")] : []),
	];
	const effect = measure === "slope" ? "Calibration slope" : TITLES[measure];
	const caption = `Each site's records were predicted by the model fitted to the other sites. Lines and the diamond are 95% intervals. The dashed line marks a model that ${measure === "slope" ? "is calibrated" : "is no better than chance"}.`;
	const pages = forestPlots({ effect, isRatio: false, rows, neutral, titles: ["Site left out", "Records"] });
	return pagedFigures(`${effect} by site left out`, caption, pages);
}

/** A row's `group` is `Apparent`, `Cross-validated` or a site. Its `level` numbers a calibration group or a point of the ROC curve. */
function validationRows(result: Validation) {
	const { logBaselineHazard, sites } = result;
	return [
		...(logBaselineHazard === undefined
			? []
			: [{ quantity: "logBaselineHazard", estimate: logBaselineHazard }]),
		...performancesOf(result, String, "").flatMap(({ label: group, performance }) => [
			...siteRows(performance, group),
			...MEASURES.flatMap((quantity) =>
				performance[quantity] ? [{ quantity, group, ...performance[quantity] }] : [],
			),
			...performance.calibration.flatMap(({ records, predicted, observed }, at) => [
				{ quantity: "calibrationRecords", group, level: at + 1, estimate: records },
				{ quantity: "predicted", group, level: at + 1, estimate: predicted },
				{ quantity: "observed", group, level: at + 1, ...observed },
			]),
			...(performance.roc ?? []).flatMap(([falsePositives, truePositives], at) => [
				{ quantity: "falsePositiveRate", group, level: at + 1, estimate: falsePositives },
				{ quantity: "truePositiveRate", group, level: at + 1, estimate: truePositives },
			]),
		]),
		...sites.flatMap((one) => {
			if ("excluded" in one) return siteRows(one, one.site);
			return one.withheld === undefined
				? []
				: [{ quantity: "withheld", group: one.site, note: describeFinding(one.withheld) }];
		}),
	];
}
