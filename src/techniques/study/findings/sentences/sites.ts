/** The sentences about the sites of a meta-analysis or a validation. They are in no certified state, so you can reword them. */
import { listText } from "#src/jobs/results/methods.ts";
import type { SharedSentences } from "../facts.ts";
import { quote } from "./quoting.ts";

const withTerm = (reason: string, term: string | undefined) =>
	term === undefined ? reason : `${reason} See "${term}".`;

export const SITE_SENTENCES = {
	"study.disclosive/at_site": ({ term, smallestCell }) =>
		term === undefined
			? "It has too few records, persons or events for this model."
			: `A level or value of "${term}" has fewer than ${smallestCell} records or persons there.`,
	"study.empty_level/at_site": ({ term }) =>
		withTerm("It lacks the reference level of a factor, or has only one level.", term),
	"study.collinear/at_site": ({ term }) =>
		withTerm("A term is constant at this site, or is collinear with other terms.", term),
	"study.separation/at_site": ({ term }) =>
		withTerm("It has no finite estimate, because a term predicts the outcome perfectly.", term),
	"study.not_converged/at_site": ({ term }) => withTerm("Its fit did not converge.", term),
	"study.outcome/at_site": ({ term }) =>
		withTerm("Its outcome is constant, or has values that are not valid for the model.", term),
	"study.too_many_times/at_site": ({ term }) =>
		withTerm("It streams its records, and has too many distinct event times.", term),
	"study.failed/at_site": ({ term }) =>
		withTerm("Its records have values that the fit cannot use, such as extreme ones.", term),
	"study.sites_excluded": ({ excluded, sites, hasExternalTests }) =>
		`${excluded} of ${sites} sites ${excluded === 1 ? "is" : "are"} excluded, so the ${hasExternalTests ? "fits" : "results"} describe only the others. The table of sites gives the reasons.`,
	"study.terms_omitted": ({ omitting, sites, terms }) =>
		`${omitting} of ${sites} fitted sites omitted terms that are rare or constant there: ${listText(terms.map(quote))}. A site has no estimate of a term that it omits, and its other estimates are not adjusted for it.`,
	"study.model_errors/meta_analysis": () =>
		"Model-based standard errors treat the records as independent, which is wrong for a person's repeated records and for propensity weights. Use `errors: robust`.",
	"study.advice/stratified_fit": ({ analysis }) =>
		`A single model fitted to all records keeps every site and term. The disclosure guards may still refuse it, for example if a level is rare in all sites together. Then merge or exclude the levels that the refusal names, or remove the term. To try it, run this analysis: ${analysis}`,
	"study.advice/unadjusted_fit": ({ analysis }) =>
		`If a term is constant within each site, try the following analysis, which does not adjust for sites and has the same guards against rare levels: ${analysis}`,
	"study.advice/unvalidated_fit": ({ analysis }) =>
		`This analysis fits the model to every site, without measuring its performance: ${analysis}`,
	"study.advice/ask_excluded_sites": () =>
		"A second fit that includes the excluded sites reveals their totals by subtraction, so ask those sites first.",
	"study.advice/no_cross_validation": () =>
		"With `crossValidation: false`, every site is included in the fit and in the apparent performance.",
	"study.advice/not_tested": () =>
		"It also cannot serve as an external test set for the other sites' model, because it has a level that they lack, or because the metrics would reveal information about a few of its records.",
	"study.disclosive/no_site": ({ model, smallestCell }) => {
		const needs = {
			gaussian: "complete records or persons. Widen the cohort",
			binomial: "complete records or persons with each outcome. Widen the cohort",
			cox: "records or persons with an event by the horizon, and as many who are followed until then without one. Choose another horizon",
		};
		return `No site has at least ${smallestCell} ${needs[model]}.`;
	},
	"study.disclosive/few_outcomes": () => "Too few outcomes.",
	"study.outcome/not_binary": () => "The outcome must be 0 or 1. Recode it, or set `family: gaussian`.",
	"study.withheld/fold_refused": ({ refusal }, { describe }) =>
		`The fit without it was refused: ${describe(refusal)}`,
	"study.withheld/own_level": () =>
		"It has a level that no other site has, so the model fitted to the other sites cannot predict its records.",
	"study.withheld/extreme_predictions": () =>
		"The predictions for its records are too extreme for performance to be measured.",
	"study.not_cross_validated": () =>
		"No site could be left out for cross-validation, so only the apparent performance is reported, which is optimistic. Cross-validation needs at least two sites that each pass the disclosure guards on their own, and a successful fit with one of them left out. Merge rare levels, or remove terms.",
	"study.partly_cross_validated": () =>
		"Some sites could not be left out for cross-validation, so the cross-validated performance covers fewer records than the apparent performance.",
} satisfies Partial<SharedSentences>;
