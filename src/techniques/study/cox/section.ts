/** The section and the methods sentence of a Cox model. */

import { listText } from "#src/jobs/results/methods.ts";
import { capitalized, type PrintedTable } from "#src/jobs/results/presentation.ts";
import type { CoxFit } from "../contract/answer.ts";
import type { KindPresentation, SmallCells } from "../contract/presentation.ts";
import { type Context, levelClause } from "../presentation/context.ts";
import {
	countedText,
	describeMeasures,
	fitSection,
	fitText,
	horizonText,
} from "../presentation/fitSection.ts";
import { listModelEvents } from "../presentation/groupCounts.ts";
import { testText } from "../presentation/numbers.ts";
import { diagnoseRidge } from "../presentation/ridgeWarning.ts";
import { sortSiteCoefficients } from "../presentation/siteOrder.ts";
import { testCells } from "../presentation/termSection.ts";
import { namePeriods } from "../survival/splitFollowUp.ts";
import type { CoxSpec } from "../survival/survivalKeys.ts";
import { presentBaseline } from "./baselineSection.ts";

const BASELINES: Record<CoxFit["method"], string> = {
	stratified: "It is stratified by organization.",
	common_baseline: "All organizations share one baseline hazard.",
	piecewise_exponential: "All organizations share one piecewise baseline hazard.",
};

export const coxPresentation: KindPresentation<CoxSpec, CoxFit> = {
	title: (fit) => (fit?.competing ? "Fine-Gray regression" : "Proportional hazards regression"),
	plainName: () => "survival regression",
	section(fit, context) {
		const baseline = presentBaseline(fit.baselineHazard);
		return fitSection(fit, context, {
			outcomeClause: levelClause(fit.eventLevel),
			summary: [baselineText(fit), ...describeAdditions(fit)],
			tables: [...tabulateChanges(fit), ...baseline.tables],
			measures: describeFit(fit),
			notes: baseline.notes,
		});
	},
	method: (fit, context) => `fitted ${coxText(fit, context)}${describePeriods(fit)}${fitText(fit, context)}`,
	statesEvents: true,
	diagnose: diagnoseRidge,
	sortSites: sortSiteCoefficients,
};

export const coxCells: SmallCells<CoxFit> = {
	listCounts: (fit) => ({ groups: [], events: listModelEvents(fit) }),
	hideFields: () => ({}),
};

/** Only a stored private fit can have this warning. New ones group the times. */
function assumesPowerOfTime({ warnings }: CoxFit): boolean {
	return warnings.some(({ code }) => code === "study.piecewise_exponential");
}

function baselineText({ method, clusterStrata, intervals }: CoxFit): string {
	if (method === "common_baseline" && intervals !== undefined)
		return `${BASELINES[method]} The fit uses ${intervals} time intervals to approximate a fit to the pooled records.`;
	return clusterStrata ? `It is stratified by ${countedText(clusterStrata)}.` : BASELINES[method];
}

function describeAdditions({ competing, split }: CoxFit): string[] {
	return [
		...(competing
			? [
					`Competing events: ${competing.map((level) => `"${level}"`).join(", ")}. The estimates are subdistribution hazard ratios.`,
				]
			: []),
		...(split ? [`The follow-up is split into the periods ${listText(namePeriods(split))}.`] : []),
	];
}

function tabulateChanges({ split }: CoxFit): PrintedTable[] {
	const rows = (split?.terms ?? []).flatMap(({ term, test }) => (test ? [testCells(term, test)] : []));
	const title = "Wald tests of equal hazard ratios in all periods";
	return rows.length === 0 ? [] : [{ title, columns: ["Term", "Statistic", "df", "p"], rows }];
}

function describeFit({
	concordance,
	logLikelihood,
	method,
	imputation,
	competing,
	tests = [],
}: CoxFit): string[] {
	return [
		...describeMeasures([
			["concordance", concordance, 3],
			["log partial likelihood", logLikelihood, 1],
		]),
		...(method === "stratified" && concordance === undefined && !imputation && !competing
			? [
					"The concordance is not available. It requires comparable pairs of records, and every organization must load its records into memory instead of streaming them.",
				]
			: []),
		...tests.map((test) => `${capitalized(test.name)} test: ${testText(test)}.`),
	];
}

function describePeriods({ split }: CoxFit): string {
	if (split === undefined) return "";
	const terms = listText(split.terms.map(({ term }) => term));
	return `, with hazard ratios of ${terms} for each of the periods ${listText(namePeriods(split))}`;
}

function coxText(fit: CoxFit, context: Context): string {
	const { method, formula, intervals, clusterStrata } = fit;
	const model = assumesPowerOfTime(fit)
		? "with one piecewise Weibull baseline"
		: "on grouped times, with one baseline";
	if (method === "piecewise_exponential")
		return `the proportional hazards model ${formula} ${model} for all organizations in place of Cox's partial likelihood, by noisy Newton steps that bound each record's influence${horizonText(context)}`;
	const ties = `${context.spec.ties === "breslow" ? "Breslow" : "Efron"}'s method for ties`;
	const named = fit.competing
		? `the Fine-Gray model ${formula} with ${listText([...fit.competing])} as competing`
		: `the Cox model ${formula}`;
	const censoring = fit.competing
		? ", with Kaplan-Meier weights for censoring within each stratum (treated as known)"
		: "";
	if (intervals !== undefined)
		return `${named}, with a baseline hazard common to all organizations${horizonText(context)}, by an approximation to the partial likelihood in which the events of each of ${intervals} adaptively chosen intervals share one risk set, weighted by each record's follow-up in the interval${censoring}${context.spec.ties ? `, using ${ties}` : ""}`;
	const baseline =
		method === "stratified"
			? `stratified by ${clusterStrata ? countedText(clusterStrata) : "organization"}`
			: `with a baseline hazard common to all organizations, on times rounded up to multiples of ${context.spec.step}`;
	return `${named}, ${baseline}${horizonText(context)}${censoring}, using ${ties}`;
}
