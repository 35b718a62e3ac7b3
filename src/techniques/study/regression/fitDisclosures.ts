/** What the sums of exact fits reveal, as noun phrases for the disclosure statement. */
import type { StudySetting } from "../contract/table.ts";
import { tokensOf } from "../formula/tokens.ts";

interface Keys {
	readonly formula: string;
	readonly weights?: string | undefined;
}

/** The sums of regression/guards.ts. */
export function guardsReveal({ weights }: Keys, { smallestCell }: StudySetting): string[] {
	return [
		`the number of complete records or persons, and nothing more if it is below ${smallestCell}`,
		"the numbers of dropped records, of values outside the schema, and of records or persons with each level or combination of levels, even a small one that stops the fit",
		"the mean, the variance and the numbers of zeros and of values above the mean for each term, outcome, offset and weight (with the sum of the values on each side of the mean, if a side has few)",
		...(weights === undefined ? [] : ["how unevenly the weights are spread over records or persons"]),
	];
}

export function usesSite(formula: string): boolean {
	const tokens = tokensOf(formula, "formula");
	const isInCluster = (i: number) => tokens[i - 2]?.value === "cluster" && tokens[i - 1]?.value === "(";
	return tokens.some(({ value }, i) => value === "site" && tokens[i + 1]?.value === "(" && !isInCluster(i));
}

/** The sum of regression/dispersion.ts. */
export function describeDispersionSum({ smallestCell }: StudySetting): string {
	return `the sum of the squared Pearson residuals, from which the dispersion follows and which an extreme count can dominate; with the deviance and the likelihood, it can give the largest count (it is not summed with fewer than ${smallestCell} residual degrees of freedom)`;
}

/** The further sums of a family that estimates its dispersion or theta: regression/estimation.ts and theta.ts. */
export function describeScaleSums(
	{ family, link }: { readonly family: string; readonly link?: string | undefined },
	{ smallestCell }: StudySetting,
): string[] {
	const limit = `the fit is refused with fewer than ${smallestCell} residual degrees of freedom`;
	if (family === "negative_binomial")
		return [
			`all sums of the Poisson fit of the same model, and sums of its squared residuals and squared means, which an extreme count can dominate (${limit})`,
			"at each theta that the fit tries, the likelihood and its derivatives by theta; together they describe the distribution of the counts, and can reveal how many records have each count, even a rare or the largest one",
		];
	return [
		`the sum of the squared Pearson residuals, from which the dispersion follows and which an extreme outcome can dominate (${limit})`,
		...(family === "gamma" ? ["the weighted sum of the outcomes' logarithms"] : []),
		...(link === "inverse"
			? ["at every step, the number of records whose fitted mean is not positive, however small"]
			: []),
	];
}

/** The sums of regression/glmFit.ts. */
export function glmReveals(keys: Keys, setting: StudySetting): string[] {
	return [
		...guardsReveal(keys, setting),
		"the numbers of outcomes that are fractions or outside the family's range",
		"at every step of the fit, how well it fits (the deviance) and weighted sums of the products of any two terms and of each term with the outcome, which include the count of every pair of levels, however small",
		"with robust errors, the same products weighted by the records' or persons' residuals",
		"possibly the values of a single record that dominates these sums, such as an extreme outlier or the only one with some pair of levels",
		...(usesSite(keys.formula)
			? [
					"because of site(), each organization's own number of records and its own totals of the outcome and of every term, and how many organizations fail a disclosure guard on each term",
				]
			: []),
	];
}
