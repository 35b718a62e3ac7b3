/** The figures of a study: forest plots, survival curves and balance plots. */

import { BALANCE_THRESHOLD, balancePlots } from "../../../charts/balancePlot.ts";
import { type Figure, pagedFigures } from "../../../charts/figure.ts";
import { type ForestRow, forestPlots } from "../../../charts/forestPlot.ts";
import type { Answered } from "../../../jobs/results/reporting.ts";
import type { AnalysisAnswer, Propensity, StudyAnswer } from "../contract/answer.ts";
import { incidenceFigures } from "../cumulativeIncidence/section.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { survivalFigures } from "../kaplanMeier/section.ts";
import { metaAnalysisFigures } from "../metaAnalysis/section.ts";
import { type Context, contextsOf } from "../presentation/context.ts";
import {
	cautionNotes,
	effectName,
	effectText,
	INTERCEPT,
	noInterceptNote,
	referenceText,
} from "../presentation/fitSection.ts";
import { flowFigures, repeatedFlows } from "../presentation/flowSection.ts";
import { pText } from "../presentation/numbers.ts";
import { inOrderOfNames } from "../presentation/siteOrder.ts";
import { isOfSpline, splineFigures } from "../presentation/splineFigures.ts";
import { type AnyFit, type TermRow, termLabeler, termRows } from "../presentation/termRows.ts";
import { validationFigures } from "../validation/section.ts";

export function studyFigures(job: ResolvedStudyJob, { answer, ...outcome }: Answered): Figure[] {
	const contexts = contextsOf(job, answer as StudyAnswer, outcome);
	const noisy = job.privacy.mechanism === "none" ? "" : ", with noise";
	const { analyses } = answer as StudyAnswer;
	const repeated = repeatedFlows(analyses, contexts);
	return analyses.flatMap((one, section) => {
		const context = contexts[section]!;
		const flows = repeated[section] === undefined ? flowFigures(one, context) : [];
		const figures = [...figuresOf(inOrderOfNames(one, context), context), ...flows];
		return figures.map((figure) => ({ ...figure, title: figure.title + noisy, section }));
	});
}

function figuresOf(answer: AnalysisAnswer, context: Context): Figure[] {
	if ("refused" in answer || answer.kind === "table_one") return [];
	if (answer.kind === "meta_analysis") return metaAnalysisFigures(answer, context);
	if (answer.kind === "validation") return validationFigures(answer, context);
	if (answer.kind === "kaplan_meier") return survivalFigures(answer, context);
	if (answer.kind === "cumulative_incidence") return incidenceFigures(answer, context);
	return answer.kind === "propensity" ? balanceFigures(answer, context) : forestFigures(answer, context);
}

function forestFigures(fit: AnyFit, context: Context): Figure[] {
	const shown = termRows(fit, context).filter(
		(row) => row.kind !== "term" || (row.label !== INTERCEPT && !isOfSpline(row.coefficient.term, fit)),
	);
	const rows = shown.map((row) => forestRow(row, fit));
	const effect = effectName(fit);
	const hasHollow = rows.some(({ estimate, interval }) => estimate !== undefined && interval === undefined);
	const caption = `Squares are estimates and lines are 95% intervals; an arrow marks one that runs off the axis. The dashed line is no effect. The effect of a number is per unit.${noInterceptNote(fit)}${hasHollow ? " A hollow square has no interval, and may be far off." : ""}`;
	const pages = forestPlots({ effect, isRatio: fit.ratio !== undefined, rows });
	return [
		...pagedFigures(`${effect}s`, [caption, ...cautionNotes(fit)].join(" "), pages),
		...splineFigures(fit, context),
	];
}

function forestRow(row: TermRow, fit: AnyFit): ForestRow {
	const { label } = row;
	if (!("coefficient" in row))
		return row.kind === "factor"
			? { label, role: "heading" }
			: { label, role: "reference", effectText: referenceText(fit) };
	const { estimate, lower, upper, pValue } = row.coefficient;
	return {
		label,
		role: row.kind === "level" ? "level" : "single",
		estimate: estimate ?? undefined,
		interval: lower === null || upper === null ? undefined : [lower, upper],
		effectText: effectText(row.coefficient),
		pText: pText(pValue),
	};
}

function balanceFigures(fit: Propensity, context: Context): Figure[] {
	const labelOfTerm = termLabeler(fit, context);
	const rows = fit.balance.map(({ term, before, after }) => ({ label: labelOfTerm(term), before, after }));
	const caption = `The dashed line is the conventional threshold of ${BALANCE_THRESHOLD}.`;
	return pagedFigures("Covariate balance", caption, balancePlots(rows));
}
