/** Compares every reported metric of every kind of model with its value on a large fresh sample. */
import type { Bench, Cell, Table } from "../bench.ts";
import { POPULATIONS } from "./populations.ts";
import { describeCell, findCoverage, MIN_COVERAGE, type Summary, summarize, summarizeBy } from "./summary.ts";
import { MODEL_KINDS, PARTICIPANTS } from "./trainedModels.ts";
import { type Outcome, REPORTS, runTrials, type Setting } from "./trials.ts";

type Options = {
	rows: readonly number[];
	runs: readonly number[];
	population: string;
	seed: readonly number[];
};

const POPULATION_ROWS = 100_000;
const EPSILONS = [0, 2];
/** With fewer intervals, a coverage of 95 % falls below 90 % by chance too often to judge it. */
const MIN_JUDGED_INTERVALS = 100;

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
		"Coverage is over the intervals that were shown. Error is the median of the absolute error divided by the truth.",
	],
	async run(options) {
		const outcomes: Outcome[] = [];
		for (const [index, setting] of listSettings(options).entries()) {
			const runs = options.runs[options.rows.indexOf(setting.rows)] ?? options.runs.at(-1)!;
			const seed = 1000 * options.seed[0]! + index;
			outcomes.push(...(await runTrials(setting, { runs, populationRows: POPULATION_ROWS, seed })));
		}
		return [
			...REPORTS.map((report) => tabulateMetrics(report, outcomes)),
			tabulateBy("Each kind of model", outcomes, ({ kind, epsilon }) => ({ model: kind, epsilon })),
			tabulateBy("Each population", outcomes, ({ population, rows }) => ({
				population: population.name,
				rows,
			})),
			tabulateWidths(outcomes),
			tabulateShortfalls(outcomes),
		];
	},
};

function listSettings(options: Options): Setting[] {
	return POPULATIONS.filter(({ name }) => ["all", name].includes(options.population))
		.flatMap((population) => options.rows.map((rows) => ({ population, rows })))
		.flatMap((setting) => EPSILONS.map((epsilon) => ({ ...setting, epsilon })))
		.flatMap((setting) => MODEL_KINDS.map((kind) => ({ ...setting, kind })))
		.filter(({ kind, epsilon }) => kind !== "additive" || epsilon > 0);
}

function toPercent(share: number): Cell {
	return Number.isFinite(share) ? Number((100 * share).toFixed(1)) : "-";
}

function describeSummary(summary: Summary): Record<string, Cell> {
	return {
		"shown %": toPercent(summary.shown / summary.runs),
		"coverage %": toPercent(findCoverage(summary)),
	};
}

function findLowestCoverage(outcomes: readonly Outcome[]): Cell {
	const judged = summarizeBy(outcomes, describeCell).filter(
		({ intervals }) => intervals >= MIN_JUDGED_INTERVALS,
	);
	return toPercent(Math.min(...judged.map(findCoverage)));
}

function tabulateMetrics(report: Outcome["report"], all: readonly Outcome[]): Table {
	const groups = Map.groupBy(
		all.filter((outcome) => outcome.report === report),
		({ metric, setting }) => `${metric} ${setting.epsilon}`,
	);
	const rows = [...groups.values()].map((outcomes) => {
		const [{ metric, setting }, summary] = [outcomes[0]!, summarize(outcomes)];
		return {
			metric,
			epsilon: setting.epsilon,
			...describeSummary(summary),
			"lowest cell %": findLowestCoverage(outcomes),
			"error %": toPercent(summary.relativeError),
		};
	});
	return { title: `Report: ${report}`, rows: rows.toSorted((a, b) => a.metric.localeCompare(b.metric)) };
}

function tabulateBy(
	title: string,
	all: readonly Outcome[],
	describe: (setting: Setting) => Record<string, Cell>,
): Table {
	const groups = Map.groupBy(all, ({ setting }) => JSON.stringify(describe(setting)));
	const rows = [...groups.values()].map((outcomes) => ({
		...describe(outcomes[0]!.setting),
		...describeSummary(summarize(outcomes)),
	}));
	return { title, rows };
}

function tabulateWidths(all: readonly Outcome[]): Table {
	const leading = all.filter(
		({ report, metric }) => report === "final evaluation" && ["AUC", "R²"].includes(metric),
	);
	const rows = summarizeBy(leading, describeCell).map(
		({ population, metric, rows, epsilon, ...summary }) => ({
			population,
			metric,
			rows,
			epsilon,
			...describeSummary(summary),
			"mean width": summary.intervals === 0 ? "-" : summary.width,
		}),
	);
	return { title: "AUC and R² of the final evaluation", rows };
}

function tabulateShortfalls(all: readonly Outcome[]): Table {
	const rows = summarizeBy(all, describeCell)
		.filter((cell) => findCoverage(cell) < MIN_COVERAGE)
		.map(({ report, metric, population, rows, epsilon, runs, intervals, misses }) => ({
			report,
			metric,
			population,
			rows,
			epsilon,
			runs,
			intervals,
			misses,
			judged: intervals >= MIN_JUDGED_INTERVALS ? "yes" : "no",
		}));
	return { title: `Cells below ${100 * MIN_COVERAGE} %`, rows };
}
