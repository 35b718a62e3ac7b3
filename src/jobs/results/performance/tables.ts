/** A model's performance as tables, for the terminal, the dashboard, model cards and reports. */
import { MEASURES } from "#src/learning/performance/report.ts";
import { measureSpread } from "#src/learning/performance/spread.ts";
import { chooseDecimals, formatFixed, formatFixedInterval } from "#src/statistics/presentation/digits.ts";
import { type Cell, capitalized, cellText, type PrintedTable, type ResultTable } from "../presentation.ts";
import {
	chooseColumnDecimals,
	countsOnlyPersons,
	formatColumn,
	formatEstimate,
	formatEstimateParts,
	listLeadingMeasures,
	MEASURE_LABELS,
	nameClasses,
	type ShownCount,
	type ShownMeasures,
	type ShownPart,
	type ShownPerformance,
	type ShownPoint,
	selectHorizon,
} from "./shown.ts";

interface TableOptions {
	/** Leaves out the tables that only list the points of a figure. */
	readonly isBrief?: boolean;
	/** Leaves out each site's row, but not their spread. */
	readonly hidesSites?: boolean;
}

/** The headings of the counts. */
type CountLabels = Readonly<Record<"records" | "events", string>>;

/** Returns every table that has rows. */
export function tabulatePerformance(
	shown: ShownPerformance,
	{ isBrief, hidesSites }: TableOptions = {},
): ResultTable[] {
	const { horizons = [], groups = [] } = shown;
	const sites = hidesSites ? [] : (shown.sites ?? []);
	const curves = (table: ResultTable) => (isBrief ? [] : [table]);
	const labels: CountLabels = countsOnlyPersons(shown)
		? { records: "persons", events: "weighted events" }
		: { records: "records", events: "events" };
	// The size of a calibration group is always a sum of weights.
	const size = shown.weights === "persons" ? "persons" : "records";
	const tables = [
		tabulateMeasures(shown.capText && `Performance${shown.capText}`, shown.measures),
		...curves(tabulateCalibration("Calibration, in groups of predictions", size, shown.calibration)),
		...horizons.flatMap(({ time, events, measures, calibration }) => [
			tabulateMeasures(`At time ${time}${describeEvents(events, labels)}`, measures),
			...curves(tabulateCalibration(`Calibration at time ${time}`, size, calibration)),
		]),
		tabulateThresholds(shown),
		...curves(tabulateDecisions(shown)),
		tabulateParts("Each class against the others", "class", labels, nameClasses(shown)),
		tabulateParts("Subgroups", "group", labels, groups),
		...horizons.map(({ time }) =>
			tabulateParts(`Subgroups at time ${time}`, "group", labels, selectHorizon(groups, time)),
		),
		tabulateParts("Sites", "site", labels, sites),
		...horizons.map(({ time }) =>
			tabulateParts(`Sites at time ${time}`, "site", labels, selectHorizon(sites, time)),
		),
		tabulateSpread(shown),
	];
	return tables.filter(({ rows }) => rows.length > 0);
}

/** Returns the same tables as a paper prints them. */
export function printPerformance(shown: ShownPerformance, options?: TableOptions): PrintedTable[] {
	return tabulatePerformance(shown, options).map((table) => convertToPrinted(table, "Performance"));
}

export function convertToPrinted({ title, columns, rows }: ResultTable, defaultTitle: string): PrintedTable {
	return {
		title: title ?? defaultTitle,
		columns: columns.map(capitalized),
		rows: rows.map((row) =>
			row.map((cell, at) => {
				const text = cellText(cell) ?? "-";
				return at === 0 && columns[0] === "measure" ? capitalized(text) : text;
			}),
		),
	};
}

function describeEvents(events: ShownCount, labels: CountLabels): string {
	const count = showCount(events);
	return count === null ? "" : `, with ${count} ${count === 1 ? labels.events.slice(0, -1) : labels.events}`;
}

function showCount(count: ShownCount): Cell {
	return typeof count === "number" ? Math.round(count) : (count ?? null);
}

function tabulateMeasures(title: string | undefined, measures: ShownMeasures): ResultTable {
	const rows = MEASURES.flatMap((name) => {
		const estimate = measures[name];
		return estimate === undefined ? [] : [[MEASURE_LABELS[name], ...formatEstimateParts(estimate)]];
	});
	return { title, columns: ["measure", "value", "95 % interval"], rows };
}

function tabulateCalibration(title: string, size: string, points: readonly ShownPoint[] = []): ResultTable {
	const estimates = points.map(({ observed }) => observed);
	const observed = formatColumn(estimates);
	// Predictions get at least the digits of the outcomes beside them, and three of the largest prediction.
	const largest = Math.max(0, ...points.map(({ predicted }) => Math.abs(predicted)));
	const decimals = Math.max(chooseColumnDecimals(estimates), chooseDecimals([[largest, largest]]));
	const rows = points.map(({ records, predicted }, at) => [
		showCount(records),
		formatFixed(predicted, decimals),
		observed[at]!,
	]);
	return { title, columns: [size, "predicted", "observed"], rows };
}

function tabulateThresholds({ thresholds = [] }: ShownPerformance): ResultTable {
	const keys = ["sensitivity", "specificity", "positivePredictiveValue", "negativePredictiveValue"] as const;
	const figures = keys.map((key) => formatColumn(thresholds.map((one) => one[key])));
	return {
		title: "Thresholds",
		columns: ["threshold", "sensitivity", "specificity", "PPV", "NPV"],
		rows: thresholds.map(({ threshold }, at) => [threshold, ...figures.map((column) => column[at]!)]),
	};
}

function tabulateDecisions({ thresholds = [], decisionCurve = [] }: ShownPerformance): ResultTable {
	const listed = new Set(thresholds.map(({ threshold }) => threshold));
	const points = decisionCurve.filter(({ threshold }) => listed.has(threshold));
	const decimals = chooseColumnDecimals(points.map(({ netBenefit }) => netBenefit));
	return {
		title: "Decision curve",
		columns: ["threshold", "net benefit", "treating all"],
		rows: points.map(({ threshold, netBenefit, treatAll }) => [
			threshold,
			netBenefit === undefined ? null : formatEstimate(netBenefit, decimals),
			formatFixed(treatAll, decimals),
		]),
	};
}

function tabulateParts(
	title: string,
	heading: string,
	labels: CountLabels,
	parts: readonly ShownPart[],
): ResultTable {
	const counts = (["records", "events"] as const).filter((key) =>
		parts.some((part) => showCount(part[key]) !== null),
	);
	const names = listLeadingMeasures(parts);
	const figures = names.map((name) => formatColumn(parts.map(({ measures }) => measures?.[name])));
	const rows = parts.map((part, at) => [
		part.name,
		...counts.map((key) => showCount(part[key])),
		...figures.map((column) => column[at]!),
	]);
	const columns = [
		heading,
		...counts.map((key) => labels[key]),
		...names.map((name) => MEASURE_LABELS[name]),
	];
	return { title, columns, rows: columns.length > 1 ? rows : [] };
}

/** Returns the spread between sites of each leading measure that at least two of them have. */
export function listSpreads(shown: ShownPerformance) {
	return measureSpreads(shown).map(({ spread }) => spread);
}

/** Each spread has the decimals of its measure in the table of sites. */
function measureSpreads({ sites = [], horizons = [] }: ShownPerformance) {
	const sets = [
		{ suffix: "", parts: sites },
		...horizons.map(({ time }) => ({ suffix: ` at time ${time}`, parts: selectHorizon(sites, time) })),
	];
	return sets.flatMap(({ suffix, parts }) =>
		listLeadingMeasures(parts).flatMap((name) => {
			const estimates = parts.flatMap(({ measures }) => measures?.[name] ?? []);
			const spread = measureSpread(name, estimates);
			if (spread === undefined) return [];
			const label = `${MEASURE_LABELS[name]}${suffix}`;
			return [{ spread: { ...spread, label }, decimals: chooseColumnDecimals(estimates) }];
		}),
	);
}

function tabulateSpread(shown: ShownPerformance): ResultTable {
	const rows = measureSpreads(shown).map(({ spread, decimals }) => {
		const { label, sites, lowest, highest, mean, tau, iSquared, prediction } = spread;
		return [
			label,
			sites,
			`${formatFixed(lowest, decimals)} to ${formatFixed(highest, decimals)}`,
			mean === undefined ? null : formatEstimate(mean, decimals),
			tau === undefined ? null : formatFixed(tau, decimals),
			iSquared === undefined ? null : `${Math.round(100 * iSquared)}%`,
			prediction === undefined ? null : formatFixedInterval(prediction, decimals),
		];
	});
	return {
		title: "Spread between sites",
		columns: ["measure", "sites", "range", "mean", "tau", "I squared", "95 % prediction interval"],
		rows,
	};
}
