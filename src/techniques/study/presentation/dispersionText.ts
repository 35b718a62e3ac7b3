/** What a result says about the dispersion of counts. The certified answer has only numbers, so any of this may change. */
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import type { GlmFit, MetaAnalysis, ModelType, Pearson } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { EarlierStudy } from "../contract/table.ts";
import { quotedName } from "../formula/syntax.ts";
import { hasScale } from "../regression/dispersedFamilies.ts";
import type { Context } from "./context.ts";
import { countText, decimalsOf, upTo } from "./numbers.ts";

/** One fit, or the fits of several `sites` together. */
interface CountModel
	extends Pick<GlmFit, "formula" | "errors" | "eventLevel" | "pearson" | "randomIntercepts" | "imputation"> {
	readonly family: ModelType | GlmFit["family"];
	readonly sites?: MetaAnalysis["sites"];
}

/** Below this dispersion, a 95% interval still covers in more than 92% of samples. */
const MIN_OVERDISPERSION = 1.2;
/** A dispersion must also be this many standard errors above 1. */
const MIN_STANDARD_ERRORS = 3;
/** A greater one may be a lower bound, because the sum limits each record's square. */
const MAX_EXACT_DISPERSION = 1e7;

const OVERDISPERSED = "study.overdispersed";
const UNCHECKED = "study.dispersion_unchecked";

/** Returns a warning if the counts are overdispersed, or if that could not be checked. */
export function diagnoseDispersion(
	result: CountModel,
	spec: AnalysisSpec & { readonly offset?: string | undefined },
	earlier?: EarlierStudy,
): AnswerWarning[] {
	const assumesOne = result.errors === "model" && !hasScale(result.family);
	const hasOffset = spec.offset !== undefined || /\boffset\s*\(/.test(result.formula);
	const keys = { hasWeights: spec.weights !== undefined, hasOffset };
	const warning = assumesOne && checkDispersion(result, earlier, keys);
	return warning ? [warning] : [];
}

function checkDispersion(
	result: CountModel,
	earlier: EarlierStudy | undefined,
	{ hasWeights, hasOffset }: Record<"hasWeights" | "hasOffset", boolean>,
): AnswerWarning | undefined {
	const { family } = result;
	const isBinary = result.eventLevel !== undefined;
	const unchecked = (reason: string) => ({
		code: UNCHECKED,
		message: `The dispersion was not checked, because ${reason}. The intervals and p-values assume that the counts vary no more than the ${family === "poisson" ? "Poisson" : "binomial"} distribution allows, and are too small otherwise. ${describeRemedy(result)}`,
	});

	if (earlier !== undefined) {
		const mayBeGrouped = family === "binomial" && hasWeights && !isBinary;
		if (family !== "poisson" && !mayBeGrouped) return undefined;
		return unchecked("an earlier version computed the study");
	}

	const sites = (result.sites ?? []).flatMap((one) => ("pearson" in one ? [one.pearson!] : []));
	const [worst] = sites.filter(isOverdispersed).sort((a, b) => b.dispersion! - a.dispersion!);
	const found = result.pearson && isOverdispersed(result.pearson) ? result.pearson : worst;
	if (found) {
		const where = found === result.pearson ? "" : " at one site";
		const estimate = `Pearson's dispersion is ${formatDispersion(found.dispersion!)}${where}, and the model assumes 1.`;
		// An event after little person-time has a huge Pearson residual, but no more influence than any other event.
		if (isBinary)
			return {
				code: OVERDISPERSED,
				message: `${estimate} For an outcome of 0 or 1, the dispersion does not measure the bias of the standard errors, so the quasipoisson family would not correct them. The dispersion is large if some events had very small expected counts, as they do after a short follow-up, and may mean that the rate changes over time. ${describeRemedy(result, "For intervals that do not rely on the Poisson variance,")}`,
			};

		const scaling =
			hasOffset && family === "poisson"
				? " Events in records with little exposure can inflate the dispersion far more than the standard errors, so the quasipoisson family may correct too much."
				: suggestFamilies(result);
		const copies =
			hasWeights && family === "poisson"
				? " If each weight is a count of identical records, the weights inflate this estimate. In that case, divide it by the mean weight."
				: "";
		return {
			code: OVERDISPERSED,
			message: `The counts are overdispersed: ${estimate} The intervals may be too narrow and the p-values too small. ${describeRemedy(result)}${scaling}${copies}`,
		};
	}

	if (result.pearson?.statistic === null) return unchecked("the fit has too few residual degrees of freedom");
	if (sites.some(({ statistic }) => statistic === null))
		return unchecked("a site's fit has too few residual degrees of freedom");
	return undefined;
}

function isOverdispersed({ dispersion, standardError }: Pearson): boolean {
	if (dispersion === null || standardError === null) return false;
	return dispersion > Math.max(MIN_OVERDISPERSION, 1 + MIN_STANDARD_ERRORS * standardError);
}

/** Random intercepts have no robust errors, so their remedy is another model. */
function describeRemedy(result: CountModel, goal = "For intervals that allow for overdispersion,"): string {
	const random = result.randomIntercepts;
	const robust =
		'set `errors: robust` (with `althing fit`, `--errors robust`; in R and Python, errors = "robust")';
	if (random === undefined) return `${goal} ${robust}.`;
	if (random.cluster === "person")
		return `${goal} remove the random term and ${robust}. The errors are then clustered by person.`;
	if (random.column === undefined)
		return `${goal} replace the random term with strata(site()), and ${robust}.`;

	const column = quotedName(random.column);
	return `${goal} replace the random term with cluster(${column}) or strata(${column}), and ${robust}.`;
}

/** Returns a sentence with a leading space, or nothing. */
function suggestFamilies({ family, randomIntercepts, sites }: CountModel): string {
	if (randomIntercepts || sites) return "";
	return ` Or set the family to ${family === "poisson" ? "`negative_binomial` or `quasipoisson`" : "`quasibinomial`"}.`;
}

function formatDispersion(dispersion: number): string {
	return dispersion > MAX_EXACT_DISPERSION
		? `more than ${countText(MAX_EXACT_DISPERSION)}`
		: upTo(dispersion, 2);
}

/** Returns the notes under a model's tables. */
export function describeDispersion(result: CountModel, { isPrivate, size, nameOf }: Context): string[] {
	if (isPrivate && result.family === "poisson")
		return [
			"A private study does not measure the dispersion. The intervals assume that it is 1, and may be too narrow if the counts vary more. With noise, robust standard errors correct for that only in part.",
		];
	const { pearson } = result;
	if (pearson === undefined || pearson.dispersion === null) return [];

	const isEstimated = hasScale(result.family);
	const value = isEstimated
		? upTo(pearson.dispersion, decimalsOf(pearson.dispersion, 3))
		: formatDispersion(pearson.dispersion);
	const estimate = `Pearson's dispersion is ${value}`;
	const ofModel = isEstimated
		? "The standard errors are scaled by this dispersion."
		: "The standard errors assume a dispersion of 1.";
	const allowance =
		result.errors === "model" ? ofModel : "The robust standard errors allow for this dispersion.";
	if (result.sites) {
		const sites = result.sites.flatMap((one) => {
			const dispersion = "pearson" in one ? (one.pearson?.dispersion ?? null) : null;
			return dispersion === null ? [] : [`${nameOf(one.site)} ${formatDispersion(dispersion)}`];
		});
		return [`${estimate} over all sites (${sites.join("; ")}). ${allowance}`];
	}

	// The degrees of freedom are approximate if a range stands for the size.
	const degrees = size ? "" : ` on ${countText(pearson.degreesOfFreedom)} residual degrees of freedom`;
	const given = result.randomIntercepts ? ", given the random intercepts" : "";
	const copies = result.imputation ? ", averaged over the imputed copies" : "";
	return [`${estimate}${degrees}${given}${copies}. ${allowance}`];
}

/** Returns the tidy rows of a model and of its sites. */
export function listDispersionRows(result: Pick<CountModel, "pearson" | "sites">, context: Context) {
	const { sites = [] } = result;
	return [result, ...sites].flatMap((one) => {
		if (!("pearson" in one) || one.pearson === undefined) return [];
		const { dispersion: estimate, statistic, degreesOfFreedom } = one.pearson;
		const place = "site" in one && { group: one.site };
		return [
			{
				quantity: "pearsonDispersion",
				...place,
				estimate,
				statistic,
				...(!context.size && { degreesOfFreedom }),
			},
		];
	});
}
