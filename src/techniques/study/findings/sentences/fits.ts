/** The sentences about fitting a model, and about the sums of any analysis. They are in no certified state, so you can reword them. */
import type { SharedSentences } from "../facts.ts";
import { quoteAll } from "./quoting.ts";

const describeSeparation = (terms: readonly string[]) =>
	`There is no finite estimate for ${quoteAll(terms)}, because the outcome is predicted perfectly for some records. Merge levels, remove a term, or set a larger \`ridge\`.`;

const RANGES = {
	binomial: "between 0 and 1",
	quasibinomial: "between 0 and 1",
	poisson: "0 or more",
	quasipoisson: "0 or more",
	negative_binomial: "0 or more",
	gamma: "above 0",
};

export const FIT_SENTENCES = {
	"study.outcome/out_of_range": ({ outcome, family }) =>
		`The outcome "${outcome}" must be ${RANGES[family]} in the ${family} family. Recode it, or choose another family.`,
	"study.outcome/fractional": ({ outcome, family }) => {
		const remedy =
			family === "binomial"
				? "For proportions, write the counts as cbind(successes, failures)"
				: "For rates, model the count with `offset: log(exposure)`";
		return `The outcome "${outcome}" has fractional values, which the ${family} family cannot have. ${remedy}, or set \`errors: robust\` for a quasi-likelihood fit.`;
	},
	"study.outcome/constant": ({ outcome }) =>
		`The outcome "${outcome}" has the same value in every complete record. Check the cohort and the formula.`,
	"study.collinear/terms": ({ terms }) =>
		terms.length === 1
			? `The term ${quoteAll(terms)} does not vary. Remove it from the formula, or set \`ridge\`.`
			: `The terms ${quoteAll(terms)} are collinear. Remove one of them from the formula, or set \`ridge\`.`,
	"study.collinear/knots": ({ spline }) =>
		`There are too few distinct values, or too few records, to place the knots of ${spline}. Use fewer degrees of freedom, specify the knots, or use factor().`,
	"study.separation/terms": ({ terms }) => describeSeparation(terms),
	"study.separation/sites": ({ terms }) => `${describeSeparation(terms)} An organization may have no events.`,
	"study.not_converged/fit": () =>
		"The fit did not converge. Look for extreme values and for terms that almost separate the outcomes, or set `ridge`.",
	"study.not_converged/inverse_link": () =>
		"The fit found no starting values at which every predicted mean is positive. With the inverse link, an offset or a missing intercept can cause this. Set `link: log`.",
	"study.not_converged/theta": () =>
		"The estimate of the dispersion parameter theta did not converge. Look for extreme counts, or set `family: quasipoisson`.",
	"study.infinite_theta": () =>
		"The counts vary no more than Poisson counts, so the dispersion parameter theta is infinite, and the coefficients are those of the Poisson model. Set `family: poisson`, or `family: quasipoisson` if they vary less.",
	"study.disclosive/few_degrees": ({ smallestCell }) =>
		`The model has fewer than ${smallestCell} residual degrees of freedom, so its dispersion estimate would reveal information about a few records. Remove terms, or widen the cohort.`,
	"study.withheld/perfect_fit": () => "The model fits the outcome perfectly.",
	"study.withheld/zero_variance": () => "Its variance is estimated as zero.",
	"study.imprecise": () =>
		"Rounding may have moved the estimates or their standard errors by more than 1e-5 standard errors. The fit is almost perfect, or the weights or outcomes are extreme.",
	"study.rounded_fit": ({ other, job, smallestCell, isSplit, columns, lacking }) => {
		const source = job ? `analysis ${other} of job ${job.slice(0, 12)}` : `analysis ${other}`;
		const rounded =
			"This result is rounded, by about as much as one record changes it. The log likelihood and AIC, if any, are omitted.";
		if (other === undefined && job)
			return `${rounded} This node cannot read job ${job.slice(0, 12)}, an earlier study that may have nearly the same records. Another participant's node may show exact estimates.`;
		if (other === undefined)
			return `${rounded} It would give its number of events, and another analysis has nearly the same records. For exact estimates, give both the same records with a \`where\`.`;
		if (columns !== undefined)
			return `${rounded} A count or total of \`${columns}\` differs from one of ${source} by only a few records, whose values could follow by subtraction. Of two such fits, only the one that is shown first is exact.`;
		const example = lacking === undefined ? "" : ` such as \`${lacking} is not null\``;
		const remedy = smallestCell
			? `leave out at least ${smallestCell} more records than ${isSplit ? "this" : "that"} analysis does, or whole persons if the schema names them, with a \`where\`. Each group must lose none, or as many`
			: `fit it to the records of ${isSplit ? "the subgroups" : "that analysis"}, with a \`where\`${example}. A person may have to approve that`;
		if (isSplit)
			return `${rounded} With ${source}, it is one of the fits of a cohort and its subgroups, and a few records of that cohort are in no subgroup. Their values would follow by subtraction. For exact estimates, ${remedy}.`;
		return `${rounded} Its records or events differ from those of ${source} by only a few, whose values would follow by subtraction. For exact estimates, ${remedy}.`;
	},
	"study.ridge": () =>
		"Ridge shrinks the estimates toward 0, so the intervals and p-values do not have their usual coverage. Model-based standard errors are those of a Bayesian fit with a normal prior. Robust standard errors measure how the estimates vary between samples, but not their bias.",
	"study.model_errors/glm": () =>
		"Model-based standard errors treat the records as independent and the weights as precisions, which is wrong for a person's repeated records and for propensity weights. Use `errors: robust`.",
	"study.known_weights": () =>
		"The standard errors treat the propensity weights as known, although they were estimated.",
	"study.no_weights": () =>
		"The propensity analysis that supplies the weights was refused. Correct that analysis first.",
	"study.poor_overlap": ({ extremePercent, oddsFactor, effectivePercent }) =>
		`The treatment groups overlap poorly: ${extremePercent}% of the records have odds of treatment more than ${oddsFactor} times above or below the cohort's, and the weights reduce a group's effective sample size to ${effectivePercent}% of its actual size. Restrict the cohort, or use \`estimand: overlap\`.`,
	"study.imbalance": ({ terms, maxDifference }) =>
		`After weighting, the standardized difference of ${quoteAll(terms)} exceeds ${maxDifference}. Add interactions or nonlinear terms to the propensity model.`,
	"study.overflow/sum": () =>
		"A participant's values are too large for the secure sum. Rescale the columns, weights or offset, or narrow their bounds.",
	"study.overflow/not_finite": () => "A sum is not finite. Rescale the columns, weights or offset.",
	"study.overflow/knots": () => "The pooled counts used to place a spline's knots are inconsistent.",
	"study.advice/far_values": () =>
		"Another possible cause is a value far outside its column's bounds. If it is a code for a missing value, list it under the column's `missingValues` in the schema. Otherwise, exclude its record with `where`, or widen the bounds.",
	"study.advice/many_event_times": () =>
		"It is also possible that a participant that streams its records has too many distinct event times. In that case, round the time in a derived column, or use `baseline: common`.",
	"study.too_many_sums": ({ maxSums }) =>
		`The analysis did not finish within its limit of ${maxSums} secure sums. Simplify the model.`,
	"study.failed/totals": () =>
		"The analysis cannot continue from the revealed totals. Simplify it, and check that every participant runs an unmodified node of the same version.",
} satisfies Partial<SharedSentences>;
