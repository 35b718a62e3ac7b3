/** The figures and tidy rows of Kaplan-Meier curves. */

import { type Figure, pagedFigures } from "#src/charts/figure.ts";
import { findAxisFloor, survivalPlots } from "#src/charts/survivalPlot.ts";
import type { KaplanMeier } from "../contract/answer.ts";
import type { KindReport, TidyRow } from "../contract/presentation.ts";
import { COUNTS, eventRows, fieldRows, pointRows, testRows } from "../presentation/commonRows.ts";
import { type Context, labelOf, withUnit } from "../presentation/context.ts";
import { listComparisonRows } from "../presentation/contrastTables.ts";
import { pStatement, timeText } from "../presentation/numbers.ts";
import { atRiskTexts, type Curves, groupLabel, lastTime, riskTimes, weightNotes } from "./section.ts";

export const kaplanMeierReport: KindReport<KaplanMeier> = {
	rows: (result) => [...curveRows(result), ...eventRows(result.eventLevel)],
	figures: survivalFigures,
};

function survivalFigures(result: KaplanMeier, context: Context): Figure[] {
	const { logRank } = result;
	const [title, test] =
		context.spec.weights === undefined
			? ["Kaplan-Meier estimates", "Log-rank"]
			: ["Weighted Kaplan-Meier estimates", "Weighted log-rank"];
	const name = result.strata ? `Stratified ${test.toLowerCase()}` : test;
	return curveFigures(result, context, { title, test: logRank && `${name} ${pStatement(logRank.pValue)}` });
}

export function curveFigures(
	result: Curves,
	context: Context,
	{ title, test, isIncidence }: { title: string; test: string | undefined; isIncidence?: boolean },
): Figure[] {
	const times = riskTimes(result, context);
	const { by, curves } = result;
	const pages = survivalPlots({
		timeTitle: withUnit(result.time, context),
		lastTime: lastTime(result),
		ticks: times.map((value) => ({ value, label: timeText(value) })),
		curves: curves.map((curve) => ({
			label: groupLabel(result, curve, context),
			points: curve.points,
			atRisk: atRiskTexts(result, curve, times, context),
		})),
		hasSteps: !context.isPrivate && !result.isGrouped,
		isIncidence,
		note: test && `${test}${curves.length > 2 ? ` (all ${curves.length} groups)` : ""}`,
	});
	const caption = context.isPrivate
		? "Lines join the estimates at the ends of the time intervals, and stop where the noise obscures the number at risk. Bands are pointwise 95% intervals that include the noise."
		: `Bands are pointwise 95% intervals on the ${result.intervalScale ?? "log-log"} scale. ${result.isGrouped ? "Lines join the estimates at the ends of groups of events." : "Ticks on a curve mark censoring."}`;
	const axis = isIncidence || findAxisFloor(curves) === 0 ? [] : ["The vertical axis does not start at 0."];
	return pagedFigures(
		`${title}${by === undefined ? "" : ` by ${labelOf(by, context)}`}`,
		[caption, ...axis, ...weightNotes(context)].join(" "),
		pages,
	);
}

function curveRows({ curves, logRank, riskContrasts = [], restrictedMeans }: KaplanMeier): TidyRow[] {
	return [
		...curves.flatMap((curve) => [
			...pointRows(curve, "survival"),
			{ quantity: "median", group: curve.group, ...curve.median },
			...fieldRows(curve, COUNTS, { group: curve.group }),
		]),
		...testRows(logRank),
		...listComparisonRows("risk", { estimates: [], contrasts: riskContrasts }),
		...(restrictedMeans ? listComparisonRows("restrictedMean", restrictedMeans) : []),
	];
}
