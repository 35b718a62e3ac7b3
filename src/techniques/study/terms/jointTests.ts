/** Wald tests of several coefficients at once, from a fit's covariance alone. */
import { chiSquaredTail, fTail } from "#src/statistics/distributions.ts";
import { dot, identity, invertPositiveDefinite, multiplyVector, sandwich } from "#src/statistics/matrices.ts";
import type { Fit, HypothesisTest } from "../contract/answer.ts";
import type { TermTest } from "../contract/modelTerms.ts";
import { TEST_NAMES } from "../contract/testNames.ts";
import type { Design } from "../formula/types.ts";

export type Estimates = Pick<Fit, "coefficients" | "covariance" | "degreesOfFreedom" | "errorClusters">;

/** A smaller pivot, as a share of its variance, is rounding error. */
const MIN_PIVOT = 1e-9;

/**
 * Tests for each term of the formula that all its coefficients are 0, as `car::Anova(type = 3, test = "Wald")` does.
 * A fit with `degreesOfFreedom` gets F tests.
 */
export function jointTests(design: Design, fit: Estimates): TermTest[] {
	return [...placesOfTerms(design, fit)].map(([term, places]) => {
		const test = contrastTest(fit, places, identity(places.length));
		return { term, ...(test && { test }) };
	});
}

/** Returns the indices of each term's coefficients, by its label. The fit may lack some of the design's columns. */
export function placesOfTerms({ terms }: Design, { coefficients }: Estimates): Map<string, number[]> {
	const places = new Map<string, number[]>();
	let next = 0;
	for (const [place, { term }] of coefficients.entries()) {
		// Names can repeat, as for a column `stage1` beside a factor `stage`, so the order decides.
		const found = terms.findIndex(({ name }, j) => j >= next && name === term);
		if (found < 0) continue;
		next = found + 1;
		const { label } = terms[found]!;
		if (label !== "") places.set(label, [...(places.get(label) ?? []), place]);
	}
	return places;
}

/**
 * Returns linear combinations of some coefficients, with their covariance. What is withheld gives NaN.
 * @param contrasts shape [combinations, places]
 */
export function combine(fit: Estimates, places: readonly number[], contrasts: Float64Array) {
	const estimates = Float64Array.from(places, (i) => fit.coefficients[i]!.estimate ?? Number.NaN);
	const covariance = places.flatMap((i) => places.map((j) => fit.covariance[i]![j] ?? Number.NaN));
	return {
		estimates: multiplyVector(contrasts, estimates),
		covariance: sandwich(contrasts, Float64Array.from(covariance)),
	};
}

/** Tests that the combinations of {@link combine} are all 0. */
export function contrastTest(
	fit: Estimates,
	places: readonly number[],
	contrasts: Float64Array,
): HypothesisTest | undefined {
	const { estimates, covariance } = combine(fit, places, contrasts);
	// The clusters' scores add up to 0, so their covariance has a lower rank than their number.
	if (fit.errorClusters && estimates.length >= fit.errorClusters.clusters) return undefined;

	const test = quadraticTest(TEST_NAMES.wald, estimates, covariance);
	const residual = residualDegrees(fit, places);
	if (test === undefined || residual === Number.POSITIVE_INFINITY) return test;

	const statistic = test.statistic / estimates.length;
	const degreesOfFreedom = [estimates.length, residual] as const;
	return {
		name: TEST_NAMES.waldF,
		statistic,
		degreesOfFreedom,
		pValue: fTail(statistic, ...degreesOfFreedom),
	};
}

/** After imputation each coefficient has its own degrees of freedom, and several together get the least of them. */
export function residualDegrees(
	{ coefficients, degreesOfFreedom }: Estimates,
	places: readonly number[],
): number {
	return Math.min(
		...places.map((i) => coefficients[i]!.degreesOfFreedom ?? degreesOfFreedom ?? Number.POSITIVE_INFINITY),
	);
}

/** Returns the chi-squared test that normal values have the mean 0, unless their covariance is singular. */
export function quadraticTest(
	name: string,
	values: Float64Array,
	covariance: Float64Array,
): HypothesisTest | undefined {
	const precision = invertPositiveDefinite(covariance, MIN_PIVOT);
	const statistic = precision && Math.max(0, dot(values, multiplyVector(precision, values)));
	if (statistic === undefined || !Number.isFinite(statistic)) return undefined;
	const degrees = values.length;
	return { name, statistic, degreesOfFreedom: [degrees], pValue: chiSquaredTail(statistic, degrees) };
}
