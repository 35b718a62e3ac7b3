/** Measures the bias and coverage of imputed fits, on simulated tables. docs/reference/study-accuracy.md quotes a run of 50 trials. */
import { recovery, SCENARIOS } from "../../test/src/techniques/study/imputation/simulation.ts";
import type { Bench } from "../bench.ts";

type Options = Record<"scenarios" | "trials" | "records" | "copies", readonly number[]>;

const ALL = Object.entries(SCENARIOS);

export const imputation: Bench<Options> = {
	name: "imputation",
	summary: "bias and coverage of a study's estimates after imputation",
	options: {
		scenarios: { description: "the scenarios to run, by number", default: ALL.map((_, at) => at + 1) },
		trials: { description: "simulated tables per scenario", default: [100] },
		records: { description: "records per table, at all organizations together", default: [1000] },
		copies: { description: "imputations per table", default: [10] },
	},
	libraries: [],
	notes: [
		"Each trial draws a seeded table from a known model, removes values from one or both of its columns, and fits it through the nodes' encoding.",
		"The figures are of the first column's coefficient. The error is one Monte Carlo standard error of the mean.",
	],
	async run({ scenarios, trials: [trials = 1], records: [records = 1], copies: [copies] }) {
		const chosen = ALL.filter((_, at) => scenarios.includes(at + 1));
		const rows = chosen.map(([name, scenario]) => {
			const imputed = recovery(scenario, trials, { rows: records, impute: { copies } });
			return {
				scenario: name,
				truth: scenario.truth,
				"mean estimate": imputed.mean,
				error: imputed.error,
				"standard error over scatter": imputed.standardError / (imputed.error * Math.sqrt(trials)),
				"coverage %": 100 * imputed.coverage,
				"warned %": 100 * imputed.warned,
				sweeps: imputed.sweeps,
				"unsettled %": 100 * imputed.unsettled,
			};
		});
		return [{ title: `${trials} tables of ${records} records, ${copies} copies`, rows }];
	},
};
