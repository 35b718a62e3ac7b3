/** Measures how often the intervals of private regressions hold the true coefficients. */
import { hasCode } from "../../crypto/error.ts";
import type { Fit } from "../../src/techniques/study/contract/answer.ts";
import type { AnalysisKind } from "../../src/techniques/study/contract/kind.ts";
import { coxKind } from "../../src/techniques/study/cox/kind.ts";
import { glmKind } from "../../src/techniques/study/glm/kind.ts";
import { noiseOf, runExact, runPrivate, splitStudy } from "../../test/src/techniques/study/harness.ts";
import { median } from "../bench.ts";
import { formulaOf, type SimulatedModel, simulateTable } from "./regressionModels.ts";

export interface RegressionScenario {
	/** The number of records, or of persons. */
	readonly units: number;
	readonly epsilon: number;
	/** The analysis's share of the study's mu². The default is all of it. */
	readonly budgetShare?: number;
	readonly trials: number;
}

/** Returns a model's analysis on one seeded table, split among three or four participants. */
function trialOf(
	model: SimulatedModel,
	{ units, epsilon, budgetShare = 1 }: RegressionScenario,
	seed: number,
) {
	const { columns, ...split } = simulateTable(model, units, seed);
	const { setting, tables } = splitStudy(columns, { ...split, sites: 3 + (seed % 2) });
	const { rowsPerPerson } = model;
	const { family } = model.outcome;
	const kind: AnalysisKind = family === "cox" ? coxKind : glmKind;
	const formula = formulaOf(model);
	const spec = family === "cox" ? { kind: family, formula } : { kind: "glm" as const, family, formula };
	const bounds = rowsPerPerson === undefined ? undefined : { rowsPerPerson, sitesPerPerson: 1 };
	const analysis = kind.private!(spec, setting, bounds);
	return {
		fit: () => runPrivate(analysis, tables, { epsilon, budgetShare, seed }) as Fit,
		exactFit: () => runExact(kind.exact(spec, setting), tables) as Fit,
		foresee: () =>
			kind.foresee!(spec, setting, { mu: noiseOf(analysis, tables, { epsilon, budgetShare }).mu, units }),
	};
}

export function regressionCoverage(model: SimulatedModel, scenario: RegressionScenario) {
	const fits = Array.from({ length: scenario.trials }, (_, trial) =>
		trialOf(model, scenario, trial + 1).fit(),
	);
	const tallies = fits.map(({ coefficients }) => {
		const given = coefficients.filter(({ lower }) => lower !== null);
		const held = given.filter(
			({ term, lower, upper }) => lower! <= model.truth[term]! && model.truth[term]! <= upper!,
		);
		return { given: given.length, held: held.length };
	});
	const total = (of: (tally: (typeof tallies)[number]) => number) =>
		tallies.reduce((sum, one) => sum + of(one), 0);
	const given = total((one) => one.given);
	const coverage = total((one) => one.held) / given;
	return {
		fits,
		given: given / (fits.length * fits[0]!.coefficients.length),
		coverage,
		/** The Monte Carlo standard error of `coverage`. A fit's intervals are dependent, so it is clustered by fit. */
		error: Math.sqrt(total((one) => (one.held - coverage * one.given) ** 2)) / given,
		isForeseen: trialOf(model, scenario, 1).foresee().length > 0,
	};
}

/** Returns the median ratio of the fits' standard errors to those of one exact fit, or NaN if there is none. */
export function relativeWidth(
	model: SimulatedModel,
	scenario: RegressionScenario,
	fits: readonly Fit[],
): number {
	try {
		const exact = trialOf(model, scenario, 1).exactFit().coefficients;
		const ratiosOf = ({ coefficients }: Fit) =>
			coefficients.flatMap(({ standardError }, term) =>
				standardError === null ? [] : [standardError / exact[term]!.standardError!],
			);
		return median(fits.flatMap(ratiosOf));
	} catch (error) {
		if (hasCode(error, "study.disclosive")) return Number.NaN;
		throw error;
	}
}
