/** The methods paragraphs of a study: what was computed from which records, and what that revealed. */

import { derivationFacts } from "../../../data/derivation/derivationText.ts";
import type { Disclosure } from "../../../jobs/disclosure.ts";
import { dataSentences, listText } from "../../../jobs/results/methods.ts";
import { PAIR } from "../../../jobs/smallSums.ts";
import type { AnalysisAnswer, AnalysisResult, CoxFit, StudyAnswer, TableOne } from "../contract/answer.ts";
import { HELD } from "../contract/answer.ts";
import { incidenceMethod } from "../cumulativeIncidence/section.ts";
import { SITE } from "../formula/columns.ts";
import { clusterMethod, countedText } from "../glm/clusterSection.ts";
import { boundsOf, type ResolvedStudyJob } from "../job/studyJob.ts";
import { survivalMethod } from "../kaplanMeier/section.ts";
import { metaAnalysisText } from "../metaAnalysis/section.ts";
import { type Context, countsText } from "../presentation/context.ts";
import { errorsText } from "../presentation/fitSection.ts";
import { selectionText } from "../presentation/flowSection.ts";
import { imputationMethod } from "../presentation/imputationText.ts";
import type { AnyFit } from "../presentation/termRows.ts";
import { termMethods } from "../presentation/termSection.ts";
import { testsUsed } from "../tableOne/section.ts";
import { validationText } from "../validation/section.ts";
import { revealedParagraph } from "./revealed.ts";

const REGRESSIONS = { gaussian: "linear", binomial: "logistic", poisson: "Poisson" };
const ESTIMANDS = {
	ate: "the average treatment effect",
	att: "the average effect on the treated",
	overlap: "the average effect in the overlap population",
};

export function studyMethods(
	job: ResolvedStudyJob,
	answer: StudyAnswer,
	contexts: readonly Context[],
	disclosure: Disclosure,
): string[] {
	const { isPrivate, nameOf } = contexts[0]!;
	// A study names its columns in its analyses.
	const cohort = derivationFacts(job.data.description).filter(
		({ label }) => label !== "label" && label !== "features",
	);
	const noise = answer.organizations === PAIR ? "all of its own Gaussian noise" : "a share of Gaussian noise";
	const computed = [
		...dataSentences(job.data.set, answer.organizations, cohort),
		`The organizations combined sums over their own records by secure aggregation${isPrivate ? `, and each added ${noise}` : ""}.`,
		...personSentences(job),
		`Intervals are at 95% and tests are two-sided, without adjustment for multiple comparisons.${isPrivate ? " Both account for the noise, and all counts are noisy." : ""}`,
	];
	const analyses = answer.analyses.map((one, at) =>
		[analysisSentence(one, at, contexts[at]!), ...termMethods(one, contexts[at]!)].join(" "),
	);
	return [computed.join(" "), ...analyses, revealedParagraph(disclosure, nameOf)];
}

/** Bounding a person's rows changes what is estimated. */
function personSentences(job: ResolvedStudyJob): string[] {
	const rows = boundsOf(job)?.rowsPerPerson;
	return rows === undefined
		? []
		: [`The rows of a person at an organization were weighted down to a total of at most ${rows}.`];
}

function analysisSentence(answer: AnalysisAnswer, at: number, context: Context): string {
	if ("refused" in answer)
		return `Analysis ${at + 1} was ${answer.refused.code === HELD ? "held for a privacy officer" : "refused"} and has no result.`;
	const selection = selectionText(context.spec);
	return `In analysis ${at + 1} (${selection === undefined ? "" : `${selection}: `}${countsText(answer, context)}), we ${methodText(answer, context)}.`;
}

function methodText(result: AnalysisResult, context: Context): string {
	switch (result.kind) {
		case "table_one":
			return tableText(result, context);
		case "kaplan_meier":
			return survivalMethod(result, context);
		case "cumulative_incidence":
			return incidenceMethod(result, context);
		case "cox":
			return `fitted ${coxText(result, context)}${fitText(result, context)}`;
		case "glm": {
			const how = context.isPrivate ? " by noisy Newton steps that bound each record's influence" : "";
			return `fitted the ${REGRESSIONS[result.family]} regression ${result.formula}${how}${clusterMethod(result)}${fitText(result, context)}`;
		}
		case "meta_analysis":
			return metaAnalysisText(result, context, horizonText(context) + fitText(result, context));
		case "validation":
			return validationText(result, context);
		case "propensity":
			return `estimated propensity scores with the logistic regression ${result.formula}, derived ${context.spec.stabilized ? "stabilized " : ""}weights for ${ESTIMANDS[result.estimand]}, and assessed balance by standardized mean differences`;
	}
}

function tableText(table: TableOne, context: Context): string {
	const { isPrivate } = context;
	const summarized = `summarized numbers by mean, standard deviation and ${isPrivate ? "approximate " : ""}quartiles, and categories by counts and percentages`;
	if (table.groups.length < 2) return summarized;
	return `${summarized}, and compared ${table.by === SITE ? "the organizations" : `the groups of ${table.by}`} by ${listText(["standardized mean differences", ...testsUsed(table, context).map((test) => (test.startsWith("Welch") ? test : `the ${test}`))])}`;
}

function coxText({ method, formula, intervals, clusterStrata }: CoxFit, context: Context): string {
	if (method === "piecewise_exponential")
		return `the proportional hazards model ${formula} with one piecewise Weibull baseline for all organizations in place of Cox's partial likelihood, by noisy Newton steps that bound each record's influence${horizonText(context)}`;
	if (intervals !== undefined)
		return `the Cox model ${formula}, with a baseline hazard common to all organizations${horizonText(context)}, by an approximation to the partial likelihood in which the events of each of ${intervals} adaptively chosen intervals share one risk set, weighted by each record's follow-up in the interval`;
	const baseline =
		method === "stratified"
			? `stratified by ${clusterStrata ? countedText(clusterStrata) : "organization"}`
			: `with a baseline hazard common to all organizations, on times rounded up to multiples of ${context.spec.step}`;
	return `the Cox model ${formula}, ${baseline}${horizonText(context)}, using Efron's method for ties`;
}

function horizonText({ spec: { horizon } }: Context): string {
	return horizon === undefined ? "" : `, with follow-up censored at ${horizon}`;
}

function fitText(
	fit: Pick<AnyFit, "errors" | "errorClusters" | "imputation">,
	{ spec, hasPropensityWeights }: Context,
): string {
	const { weights, offset, ridge } = spec;
	const weighted = hasPropensityWeights
		? `the propensity weights "${weights}" (treated as known)`
		: `the weights in ${weights}`;
	return `, with ${listText([
		...(weights === undefined ? [] : [weighted]),
		...(offset === undefined ? [] : [`the offset ${offset}`]),
		...(ridge ? [`a ridge penalty of ${ridge}`] : []),
		`Wald intervals from ${errorsText(fit)}${fit.errorClusters ? " and Student's t with G − 1 degrees of freedom" : ""}`,
	])}${imputationMethod(fit, spec)}`;
}
