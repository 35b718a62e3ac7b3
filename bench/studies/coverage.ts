/** Measures the coverage of a differentially private study's 95 % intervals, on simulated tables. */
import type { Bench, Cell, Table } from "../bench.ts";
import { descriptiveCoverage, descriptiveScenarios } from "./descriptiveCoverage.ts";
import { heldOutModels } from "./heldOutModels.ts";
import { type RegressionScenario, regressionCoverage, relativeWidth } from "./regressionCoverage.ts";
import { type SimulatedModel, simulatedModels } from "./regressionModels.ts";

type Options = { trials: readonly number[] };

const orDash = (value: number): Cell => (Number.isNaN(value) ? "-" : value);

export const coverage: Bench<Options> = {
	name: "coverage",
	summary: "coverage of a private study's intervals",
	options: {
		trials: { description: "simulated tables per model, at 2,000 records and epsilon 2", default: [80] },
	},
	libraries: [],
	notes: [
		"Each trial draws a new table from a known model, and uses the encoding, clipping and noise of three or four nodes. Delta is 1e-6.",
		"Coverage is over the intervals that were given, for all coefficients. Its error is one Monte Carlo standard error.",
		"Width is the median ratio to the standard errors of an exact fit.",
		"In a study of Table 1, a GLM, Kaplan-Meier curves and a survival model, each regression has 40 % of the budget, and each of the others 10 %.",
	],
	async run({ trials: [trials = 1] }) {
		const [tuned, heldOut] = [simulatedModels(), heldOutModels()];
		const base = { units: 2000, epsilon: 2, budgetShare: 1, trials };
		const part = (divisor: number) => Math.ceil(trials / divisor);
		const regressions = [
			regressionTable("used for tuning", tuned, base),
			regressionTable("used for tuning", tuned, { ...base, epsilon: 1, trials: part(4) }),
			regressionTable("not used for tuning", heldOut, base),
			regressionTable("not used for tuning", heldOut, { ...base, budgetShare: 0.4 }),
			regressionTable("not used for tuning", heldOut, { ...base, epsilon: 8, trials: part(4) }),
			regressionTable("not used for tuning", heldOut, {
				...base,
				units: 20_000,
				budgetShare: 0.4,
				trials: part(12),
			}),
		];
		return [...regressions, { title: "Table 1 and Kaplan-Meier", rows: descriptiveRows(trials) }];
	},
};

function regressionTable(
	origin: string,
	models: readonly SimulatedModel[],
	scenario: RegressionScenario,
): Table {
	const results = models.map((model) => {
		const { fits, ...result } = regressionCoverage(model, scenario);
		return { ...result, name: model.name, width: relativeWidth(model, scenario, fits) };
	});
	const rows = results.map(({ name, given, coverage, error, isForeseen, width }) => ({
		model: name,
		"job check warns": isForeseen ? "yes" : "no",
		"given %": 100 * given,
		"coverage %": orDash(100 * coverage),
		"error, points": orDash(100 * error),
		width: orDash(width),
	}));
	const given = results.reduce((sum, one) => sum + one.given, 0);
	const held = results.reduce((sum, one) => sum + (one.given * one.coverage || 0), 0);
	const all = {
		model: "all",
		"given %": (100 * given) / models.length,
		"coverage %": orDash((100 * held) / given),
	};
	const { units, epsilon, budgetShare = 1, trials } = scenario;
	return {
		title: `Regressions ${origin}: ${units} records or persons, ${100 * budgetShare} % of the budget of epsilon ${epsilon}, ${trials} trials`,
		rows: [...rows, all],
	};
}

function descriptiveRows(trials: number) {
	return descriptiveScenarios(trials)
		.flatMap((scenario) => descriptiveCoverage(scenario))
		.map((row) => ({
			analysis: row.analysis,
			quantity: row.quantity,
			"records or persons": row.units,
			"rows each": row.rowsPerPerson ?? 1,
			epsilon: row.epsilon,
			"budget %": 100 * row.budgetShare,
			"given %": 100 * row.given,
			"coverage %": orDash(100 * row.coverage),
		}));
}
