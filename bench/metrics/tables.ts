/** Arranges the outcomes of the trials as tables. */
import type { Cell, Table } from "../bench.ts";
import { describeCell, findCoverage, MIN_COVERAGE, type Summary, summarize, summarizeBy } from "./summary.ts";
import { type Outcome, REPORTS, type Setting } from "./trials.ts";

/** With fewer intervals, a coverage of 95 % falls below 90 % by chance too often to judge it. */
export const MIN_JUDGED_INTERVALS = 100;

export function tabulateOutcomes(outcomes: readonly Outcome[]): Table[] {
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
