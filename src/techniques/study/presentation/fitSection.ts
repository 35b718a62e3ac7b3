/** The tables of a regression: its coefficients, and for a propensity model the balance. */

import { listText } from "../../../jobs/results/methods.ts";
import { capitalized, type PrintedTable } from "../../../jobs/results/presentation.ts";
import type { Coefficient, CoxFit, Propensity } from "../contract/answer.ts";
import { clusterNotes, clusterTables, countedText } from "../glm/clusterSection.ts";
import { type Context, levelClause, levelLabel, type SectionBody } from "./context.ts";
import { describeDispersion } from "./dispersionText.ts";
import { imputationNotes } from "./imputationText.ts";
import { countText, decimalsOf, estimateText, fixed, pText, testText } from "./numbers.ts";
import { hidesDegrees, partText } from "./sizes.ts";
import { type AnyFit, namedTerm, type TermRow, termLabeler, termRows } from "./termRows.ts";

export const INTERCEPT = "(Intercept)";

export const ERRORS: Record<AnyFit["errors"], string> = {
	model: "model-based standard errors",
	robust: "robust (sandwich) standard errors",
	clustered: "robust standard errors clustered by person",
};

const BASELINES: Record<CoxFit["method"], string> = {
	stratified: "It is stratified by organization.",
	common_baseline: "All organizations share one baseline hazard.",
	piecewise_exponential: "All organizations share one parametric baseline hazard.",
};

export function errorsText({ errors, errorClusters }: Pick<AnyFit, "errors" | "errorClusters">): string {
	if (errorClusters === undefined) return ERRORS[errors];
	return `cluster-robust standard errors over G = ${countedText(errorClusters)}, with the variance factor G/(G − 1)`;
}

function baselineText({ method, clusterStrata }: CoxFit): string {
	return clusterStrata ? `It is stratified by ${countedText(clusterStrata)}.` : BASELINES[method];
}

/** Such as `Odds ratio`. */
export function effectName({ ratio }: Pick<AnyFit, "ratio">): string {
	return ratio === undefined ? "Coefficient" : `${capitalized(ratio)} ratio`;
}

/** Returns the ratio or else the coefficient, with its interval. */
export function effectText(coefficient: Coefficient): string {
	const text = estimateText(coefficient.ratio ?? coefficient, coefficient.ratio !== undefined);
	return coefficient.caution === undefined ? text : `${text} †`;
}

/** Explains the marks of {@link effectText}. */
export function cautionNotes({ coefficients }: AnyFit): string[] {
	return [...new Set(coefficients.flatMap(({ caution }) => (caution === undefined ? [] : [`† ${caution}`])))];
}

export function referenceText({ ratio }: AnyFit): string {
	return `${ratio === undefined ? 0 : 1} (reference)`;
}

export function fitSection(fit: AnyFit, context: Context): SectionBody {
	const event = fit.kind === "propensity" ? fit.groups[1]?.group : fit.eventLevel;
	const eventText = levelClause(event, fit.kind === "propensity" ? "treatment" : "event");
	return {
		summary: [`Model: ${fit.formula}${eventText}.`, ...(fit.kind === "cox" ? [baselineText(fit)] : [])],
		tables: [
			coefficientTable(fit, context),
			...(fit.kind === "glm" ? clusterTables(fit) : []),
			...(fit.kind === "propensity" ? balanceTables(fit, context) : []),
		],
		notes: [
			...cautionNotes(fit),
			...measuresOf(fit),
			...(fit.kind === "glm" ? describeDispersion(fit, context) : []),
			inferenceNote(fit, context),
			...(fit.kind === "glm" ? clusterNotes(fit) : []),
			...imputationNotes(fit, context),
			...withheldNotes(fit, context),
		],
	};
}

function coefficientTable(fit: AnyFit, context: Context): PrintedTable {
	const rows = termRows(fit, context);
	const hasRatio = fit.ratio !== undefined;
	const columns = [
		"Variable",
		`${effectName(fit)} (95% CI)`,
		"p",
		...(hasRatio ? ["Coefficient"] : []),
		"SE",
		"Term",
	];
	const cellsOf = (row: TermRow): string[] => {
		if (!("coefficient" in row))
			return [
				row.label,
				row.kind === "reference" ? referenceText(fit) : "",
				row.joint ? pText(row.joint.pValue) : "",
			];
		const { term, estimate, standardError, pValue } = row.coefficient;
		const decimals = decimalsOf(standardError ?? estimate, 2, hasRatio ? 3 : 0);
		return [
			row.label,
			effectText(row.coefficient),
			pText(pValue),
			...(hasRatio ? [fixed(estimate, decimals)] : []),
			fixed(standardError, decimals),
			namedTerm(term, context),
		];
	};
	// The terms only differ from the labels if there is a factor.
	const shown = rows.some(({ kind }) => kind === "factor") ? columns : columns.slice(0, -1);
	return {
		title: `${effectName(fit)}s`,
		columns: shown,
		rows: rows.map(cellsOf).map((cells) => shown.map((_, at) => cells[at] ?? "")),
		indented: rows.flatMap(({ kind }, at) => (kind === "level" || kind === "reference" ? [at] : [])),
	};
}

function balanceTables(fit: Propensity, context: Context): PrintedTable[] {
	const { groups, balance } = fit;
	const labelOfTerm = termLabeler(fit, context);
	const treatment = fit.formula.split("~")[0]!.trim();
	return [
		{
			title: "Treatment groups",
			columns: ["Group", "Records", "Effective sample size"],
			rows: groups.map((one) => [
				levelLabel(treatment, one.group, context),
				partText(one.records, context),
				context.size ? partText(one.effectiveRecords, context) : fixed(one.effectiveRecords, 1),
			]),
		},
		{
			title: "Balance: standardized mean differences, treated minus control",
			columns: ["Term", "Before weighting", "After weighting"],
			rows: balance.map(({ term, before, after }) => [labelOfTerm(term), fixed(before, 3), fixed(after, 3)]),
		},
	];
}

function measuresOf(fit: AnyFit): string[] {
	const glm = fit.kind === "glm" ? fit : undefined;
	const measures: [string, number | undefined, number][] = [
		["concordance", fit.kind === "cox" ? fit.concordance : undefined, 3],
		["deviance", glm?.deviance, 1],
		["null deviance", glm?.nullDeviance, 1],
		["residual variance", glm?.family === "gaussian" ? glm.dispersion : undefined, 1],
		["AIC", glm?.aic, 1],
		[fit.kind === "cox" ? "log partial likelihood" : "log likelihood", fit.logLikelihood, 1],
	];
	const known = measures.flatMap(([name, value, least]) =>
		value === undefined ? [] : [`${name} ${fixed(value, decimalsOf(value, 3, least))}`],
	);
	const tests = fit.kind === "cox" ? (fit.tests ?? []) : [];
	return [
		...(known.length === 0 ? [] : [`${capitalized(known.join("; "))}.`]),
		...(fit.kind === "cox" && fit.method === "stratified" && fit.concordance === undefined && !fit.imputation
			? ["There is no concordance: it needs comparable pairs, and every organization's records in memory."]
			: []),
		...tests.map((test) => `${capitalized(test.name)} test: ${testText(test)}.`),
	];
}

function inferenceNote(fit: AnyFit, context: Context): string {
	const { errorClusters, degreesOfFreedom } = fit;
	const student =
		degreesOfFreedom === undefined
			? ""
			: ` and Student's t${hidesDegrees(fit, context) ? "" : ` with ${countText(degreesOfFreedom)} df`}`;
	const intercept =
		fit.ratio !== undefined && hasIntercept(fit)
			? ` The intercept gives the baseline ${fit.ratio}, not a ratio.`
			: noInterceptNote(fit);
	return `Wald intervals and two-sided tests, with ${errorsText(fit)}${errorClusters ? "" : " (SE)"}${student}.${intercept}`;
}

function hasIntercept({ coefficients }: AnyFit): boolean {
	return coefficients[0]?.term === INTERCEPT;
}

/** Returns a sentence with a leading space, or nothing. */
export function noInterceptNote(fit: AnyFit): string {
	if (
		fit.kind === "cox" ||
		"siteStrata" in fit ||
		fit.clusterStrata ||
		fit.ratio === undefined ||
		hasIntercept(fit)
	)
		return "";
	return ` The model has no intercept, so each level of a factor without a reference gives its baseline ${fit.ratio}, not a ratio.`;
}

function withheldNotes({ coefficients }: AnyFit, context: Context): string[] {
	const withheld = coefficients.filter((one) => one.withheld !== undefined);
	return [...Map.groupBy(withheld, (one) => one.withheld)].map(
		([reason, group]) =>
			`No interval for ${listText(group.map(({ term }) => namedTerm(term, context)))}: ${reason}`,
	);
}
