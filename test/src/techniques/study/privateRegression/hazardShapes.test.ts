import { expect, it } from "vitest";
import { type Outcome, survival } from "#bench/studies/outcomes.ts";
import { regressionCoverage } from "#bench/studies/regressionCoverage.ts";
import { model } from "#bench/studies/regressionModels.ts";

const TERMS = { terms: "smoker + score", truth: { smoker: 1.6, score: 0.3 } };
const LONG_FOLLOW_UP = { censoring: (draws: { uniform(): number }) => 110 * draws.uniform() };
/** The hazard peaks and then vanishes within about a year, so most records are cured. */
const EARLY = survival(
	(hazard) => 6 * Math.sqrt(-Math.log(Math.max(0, 1 - hazard() / 0.07))),
	LONG_FOLLOW_UP,
);
const LATE = survival((hazard) => 70 + 30 * Math.sqrt(hazard() / 0.5), LONG_FOLLOW_UP);
const SCENARIO = { units: 4000, epsilon: 1.2, trials: 10 };

it.each<[string, Outcome, number]>([
	["early events", EARLY, 1],
	["early events within wide bounds", EARLY, 30],
	["late events", LATE, 1],
])("covers a strong effect with %s", { tags: "slow" }, (name, outcome, widening) => {
	const { fits, given, coverage } = regressionCoverage(
		model(name, outcome, TERMS, 0, { widening }),
		SCENARIO,
	);
	expect(given).toBeGreaterThanOrEqual(0.9);
	expect(coverage).toBeGreaterThanOrEqual(0.85);

	// The mean of ten standardized errors has a standard deviation of about 0.3.
	const errors = fits
		.map(({ coefficients }) => coefficients[0]!)
		.filter(({ withheld }) => withheld === undefined)
		.map(({ estimate, standardError }) => (estimate! - TERMS.truth.smoker) / standardError!);
	expect(Math.abs(errors.reduce((sum, error) => sum + error) / errors.length)).toBeLessThan(1);
});
