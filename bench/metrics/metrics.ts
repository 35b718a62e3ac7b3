/** Compares every reported metric of every kind of model with its value on a large fresh sample. */
import type { Bench } from "../bench.ts";
import { POPULATIONS } from "./populations.ts";
import { MIN_JUDGED_INTERVALS, tabulateOutcomes } from "./tables.ts";
import { MODEL_KINDS, PARTICIPANTS } from "./trainedModels.ts";
import { type Outcome, runTrials, type Setting } from "./trials.ts";

type Options = {
	rows: readonly number[];
	runs: readonly number[];
	population: string;
	seed: readonly number[];
};

const POPULATION_ROWS = 20_000;
const EPSILONS = [0, 2];

export const metrics: Bench<Options> = {
	name: "metrics",
	summary: "coverage of the intervals of every model's test metrics",
	options: {
		rows: { description: "rows of all organizations together", default: [500, 5000, 50_000] },
		runs: { description: "test sets for each model, one number for each size", default: [80, 80, 50] },
		population: {
			description: "the generated population",
			default: "all",
			choices: ["all", ...POPULATIONS.map(({ name }) => name)],
		},
		seed: { description: "seed of the records and of the evaluations' noise", default: [1] },
	},
	libraries: [],
	notes: [
		`Each kind of model is trained by ${PARTICIPANTS} organizations, without noise and at epsilon 2. The additive model always has noise.`,
		`Each run draws a test set of a fifth of the rows from ${POPULATION_ROWS} fresh rows, on which the truth is computed.`,
		`A cell is one metric of one report, for one population, size and epsilon. It is judged if it has at least ${MIN_JUDGED_INTERVALS} intervals.`,
		"With noise, a regression's final metrics are compared with the truth under the caps that they state.",
		"Coverage is over the intervals that were shown. Error is the median of the absolute error divided by the truth.",
	],
	async run(options) {
		const outcomes: Outcome[] = [];
		for (const [index, setting] of listSettings(options).entries()) {
			const runs = options.runs[options.rows.indexOf(setting.rows)] ?? options.runs.at(-1)!;
			const seed = 1000 * options.seed[0]! + index;
			outcomes.push(...(await runTrials(setting, { runs, populationRows: POPULATION_ROWS, seed })));
		}
		return tabulateOutcomes(outcomes);
	},
};

function listSettings(options: Options): Setting[] {
	return POPULATIONS.filter(({ name }) => ["all", name].includes(options.population))
		.flatMap((population) => options.rows.map((rows) => ({ population, rows })))
		.flatMap((setting) => EPSILONS.map((epsilon) => ({ ...setting, epsilon })))
		.flatMap((setting) => MODEL_KINDS.map((kind) => ({ ...setting, kind })))
		.filter(({ kind, epsilon }) => kind !== "additive" || epsilon > 0);
}
