import { expect, it } from "vitest";
import { type Outcome, survival } from "#bench/studies/outcomes.ts";
import { regressionCoverage } from "#bench/studies/regressionCoverage.ts";
import { model } from "#bench/studies/regressionModels.ts";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import { findBehaviors } from "#src/techniques/study/contract/revisions.ts";
import { coxKind } from "#src/techniques/study/cox/kind.ts";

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

it.each([
	[3, "study.piecewise_exponential", ["study.baseline_bias"]],
	[5, "study.grouped_times", []],
] as const)(
	"names the model of revision %i, and warns if it may be biased",
	{ tags: "slow" },
	(revision, code, added) => {
		const { fits } = regressionCoverage(model("early", EARLY, TERMS, 0), {
			...SCENARIO,
			trials: 1,
			revision,
		});
		const fit = fits[0] as CoxFit;
		expect(fit.warnings[0]!.code).toBe(code);

		const behaviors = findBehaviors({ revision, privacy: { mechanism: "distributed_gaussian" } });
		const shown = coxKind.presentation.diagnose!(fit, { kind: "cox", formula: fit.formula }, behaviors);
		expect(shown.map((warning) => warning.code)).toEqual(added);
	},
);
