/** A model's performance as tables, for the terminal, the dashboard, model cards and reports. */
import { MEASURES } from "../../../learning/performance/report.ts";
import { measureSpread } from "../../../learning/performance/spread.ts";
import { roundedInterval, roundedValue } from "../../../statistics/presentation/digits.ts";
import { type Cell, capitalized, cellText, type PrintedTable, type ResultTable } from "../presentation.ts";
import {
	listLeadingMeasures,
	MEASURE_LABELS,
	nameClasses,
	roundEstimate,
	type ShownCount,
	type ShownEstimate,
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

/** Returns every table that has rows. */
export function tabulatePerformance(
	shown: ShownPerformance,
	{ isBrief, hidesSites }: TableOptions = {},
): ResultTable[] {
	const { horizons = [], groups = [] } = shown;
	const sites = hidesSites ? [] : (shown.sites ?? []);
	const curves = (table: ResultTable) => (isBrief ? [] : [table]);
	const tables = [
		tabulateMeasures(undefined, shown.measures),
		...curves(tabulateCalibration("Calibration, in groups of predictions", shown.calibration)),
		...horizons.flatMap(({ time, events, measures, calibration }) => [
			tabulateMeasures(`At time ${time}${describeEvents(events)}`, measures),
			...curves(tabulateCalibration(`Calibration at time ${time}`, calibration)),
		]),
		tabulateThresholds(shown),
		...curves(tabulateDecisions(shown)),
		tabulateParts("Each class against the others", "class", nameClasses(shown)),
		tabulateParts("Subgroups", "group", groups),
		...horizons.map(({ time }) =>
			tabulateParts(`Subgroups at time ${time}`, "group", selectHorizon(groups, time)),
		),
		tabulateParts("Sites", "site", sites),
		...horizons.map(({ time }) => tabulateParts(`Sites at time ${time}`, "site", selectHorizon(sites, time))),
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

function describeEvents(events: ShownCount): string {
	const count = showCount(events);
	return count === null ? "" : `, with ${count} ${count === 1 ? "event" : "events"}`;
}

function showCount(count: ShownCount): Cell {
	return typeof count === "number" ? Math.round(count) : (count ?? null);
}

function showEstimate(estimate: ShownEstimate | undefined): Cell {
	return estimate === undefined ? null : roundEstimate(estimate);
}

function roundToThreeDigits(value: number): number {
	return Number(value.toPrecision(3));
}

function tabulateMeasures(title: string | undefined, measures: ShownMeasures): ResultTable {
	const rows = MEASURES.flatMap((name) => {
		const estimate = measures[name];
		if (estimate === undefined) return [];
		const { value, interval } = roundEstimate(estimate);
		return [[MEASURE_LABELS[name], value, { interval }]];
	});
	return { title, columns: ["measure", "value", "95 % interval"], rows };
}

function tabulateCalibration(title: string, points: readonly ShownPoint[] = []): ResultTable {
	const rows = points.map(({ records, predicted, observed }) => {
		// A prediction gets at least the digits of the outcome beside it.
		const alike = observed
			? roundedValue({ value: predicted, interval: roundEstimate(observed).interval })
			: 0;
		const short = roundToThreeDigits(predicted);
		const closer = Math.abs(alike - predicted) < Math.abs(short - predicted) ? alike : short;
		return [showCount(records), closer, showEstimate(observed)];
	});
	return { title, columns: ["records", "predicted", "observed"], rows };
}

function tabulateThresholds({ thresholds = [] }: ShownPerformance): ResultTable {
	return {
		title: "Thresholds",
		columns: ["threshold", "sensitivity", "specificity", "PPV", "NPV"],
		rows: thresholds.map((one) => [
			one.threshold,
			...[one.sensitivity, one.specificity, one.positivePredictiveValue, one.negativePredictiveValue].map(
				showEstimate,
			),
		]),
	};
}

function tabulateDecisions({ thresholds = [], decisionCurve = [] }: ShownPerformance): ResultTable {
	const listed = new Set(thresholds.map(({ threshold }) => threshold));
	return {
		title: "Decision curve",
		columns: ["threshold", "net benefit", "treating all"],
		rows: decisionCurve
			.filter(({ threshold }) => listed.has(threshold))
			.map((one) => [one.threshold, showEstimate(one.netBenefit), roundToThreeDigits(one.treatAll)]),
	};
}

function tabulateParts(title: string, heading: string, parts: readonly ShownPart[]): ResultTable {
	const counts = (["records", "events"] as const).filter((key) =>
		parts.some((part) => showCount(part[key]) !== null),
	);
	const names = listLeadingMeasures(parts);
	const rows = parts.map((part) => [
		part.name,
		...counts.map((key) => showCount(part[key])),
		...names.map((name) => showEstimate(part.measures?.[name])),
	]);
	const columns = [heading, ...counts, ...names.map((name) => MEASURE_LABELS[name])];
	return { title, columns, rows: columns.length > 1 ? rows : [] };
}

/** Returns the spread between sites of each leading measure that at least two of them have. */
export function listSpreads({ sites = [], horizons = [] }: ShownPerformance) {
	const sets = [
		{ suffix: "", parts: sites },
		...horizons.map(({ time }) => ({ suffix: ` at time ${time}`, parts: selectHorizon(sites, time) })),
	];
	return sets.flatMap(({ suffix, parts }) =>
		listLeadingMeasures(parts).flatMap((name) => {
			const estimates = parts.flatMap(({ measures }) => measures?.[name] ?? []);
			const spread = measureSpread(name, estimates);
			const round = (value: number) => roundEstimate(estimates.find((one) => one.value === value)!).value;
			if (spread === undefined) return [];
			const label = `${MEASURE_LABELS[name]}${suffix}`;
			return [{ ...spread, label, lowest: round(spread.lowest), highest: round(spread.highest) }];
		}),
	);
}

function tabulateSpread(shown: ShownPerformance): ResultTable {
	return {
		title: "Spread between sites",
		columns: ["measure", "sites", "range", "mean", "tau", "I squared", "95 % prediction interval"],
		rows: listSpreads(shown).map(({ label, sites, lowest, highest, mean, tau, iSquared, prediction }) => [
			label,
			sites,
			{ interval: [lowest, highest] },
			mean === undefined ? null : roundEstimate(mean),
			tau === undefined ? null : Number(tau.toPrecision(2)),
			iSquared === undefined ? null : `${Math.round(100 * iSquared)}%`,
			prediction === undefined ? null : { interval: roundedInterval(prediction) },
		]),
	};
}
