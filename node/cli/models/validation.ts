/** The file of a validation as the node needs it, and its result as text. */
import { resolve } from "node:path";
import { registeredSchemaOf } from "../../../src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { Cell, ResultTable } from "../../../src/jobs/results/presentation.ts";
import { MEASURES } from "../../../src/learning/performance/report.ts";
import { roundedInterval, roundedValue } from "../../../src/statistics/presentation/digits.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Validation, ValidationRequest } from "../../api/jobs/validation.ts";
import type { Output } from "../common/output.ts";
import { printable } from "../common/text.ts";
import { statedByFlags } from "../data/formatOptions.ts";
import { readMappingFile } from "../data/mappingFile.ts";
import { resultText } from "../jobs/resultText.ts";
import type { FileOptions } from "./predictions.ts";

type Measures = Validation["measures"];
type Estimate = NonNullable<Measures["auc"]>;
type Performance = NonNullable<Validation["groups"]>[number];

const LABELS: Readonly<Record<keyof Measures, string>> = {
	concordance: "concordance",
	auc: "AUC",
	r2: "R squared",
	calibrationIntercept: "calibration intercept",
	calibrationSlope: "calibration slope",
	meanPredicted: "mean predicted",
	meanObserved: "mean observed",
	brier: "Brier score",
	logLoss: "log loss",
	accuracy: "accuracy",
	meanAbsoluteError: "mean absolute error",
	rootMeanSquaredError: "root mean squared error",
};
/** The measures that fit in one line for each subgroup or class. */
const LEADING = ["concordance", "auc", "r2", "calibrationIntercept", "calibrationSlope"] as const;
const IDEAL =
	"A calibrated model has an intercept of 0 and a slope of 1. A positive intercept means that its predictions are too low.";

/** @throws AlthingError `usage.invalid`, or as `readMappingFile` */
export async function describeFile(
	file: string,
	options: FileOptions,
	loadSchema: () => Promise<DatasetSchema>,
	out: Pick<Output, "note">,
): Promise<Omit<ValidationRequest, "job">> {
	const stated = await statedByFlags(options);
	const described = { path: resolve(file), sheet: options.sheet, ...stated };
	if (options.mapping === undefined) return described;
	if (options.mapping === false) return { ...described, mapping: {} };

	const warn = (warning: string) => out.note(`warning: ${warning}`);
	const schema = registeredSchemaOf(await loadSchema());
	const mapping = await readMappingFile(options.mapping, schema, { path: file, stated, warn });
	return { ...described, mapping: (mapping ?? {}) as JsonObject };
}

export function formatValidation(found: Validation, out: Pick<Output, "colors">): string {
	const { measures, classes = [], horizons = [], groups = [] } = found;
	const tables = [
		...tabulateMeasures(undefined, measures),
		...tabulateCalibration("Calibration, in groups of predictions", found.calibration),
		...horizons.flatMap(({ time, events, measures, calibration }) => [
			...tabulateMeasures(`At time ${time}, with ${events} events`, measures),
			...tabulateCalibration(`Calibration at time ${time}`, calibration),
		]),
		...tabulateThresholds(found),
		...tabulateLines("Each class against the others", "class", classes),
		...tabulateLines("Subgroups", "group", groups),
		...horizons.flatMap(({ time }, at) => {
			const lines = groups.map(({ name, records, horizons = [] }) => ({ name, records, ...horizons[at]! }));
			return tabulateLines(`Subgroups at time ${time}`, "group", lines);
		}),
	];
	const summary = [
		...(tables.length === 0 ? ["There are too few records for any metric."] : [IDEAL]),
		...found.notes,
		"The intervals are 95% confidence intervals. Add --json to get all metrics and curves for each subgroup.",
		"These metrics are exact and not charged to a privacy budget, so do not share them.",
	];
	return `${printable(describeRows(found))}\n\n${resultText({ tables, summary }, out)}`;
}

function describeRows({ model, rows, records, persons, events, positiveClass }: Validation): string {
	const evaluated = records === rows ? `all ${rows} rows` : `${records} of ${rows} rows`;
	const ofPersons = persons === undefined ? "" : ` (${persons} persons)`;
	const outcome = positiveClass === undefined ? "the event" : `the label "${positiveClass}"`;
	const ofEvents = events === undefined ? "" : `, of which ${events} have ${outcome}`;
	return `Model ${model} on ${evaluated}${ofPersons}${ofEvents}.`;
}

function formatEstimate(estimate: Estimate | undefined): Exclude<Cell, string | number | { list: unknown }> {
	if (estimate === undefined) return null;
	const interval = [estimate.interval[0]!, estimate.interval[1]!] as const;
	return { value: roundedValue({ value: estimate.value, interval }), interval: roundedInterval(interval) };
}

function roundToThreeDigits(value: number): number {
	return Number(value.toPrecision(3));
}

function tabulateMeasures(title: string | undefined, measures: Measures): ResultTable[] {
	const rows = MEASURES.flatMap((name) => {
		const cell = formatEstimate(measures[name]);
		return cell === null ? [] : [[LABELS[name], cell.value!, { interval: cell.interval }]];
	});
	return rows.length === 0 ? [] : [{ title, columns: ["measure", "value", "95 % interval"], rows }];
}

function tabulateCalibration(title: string, points: Validation["calibration"] = []): ResultTable[] {
	const rows = points.map(({ records, predicted, observed }) => {
		const cell = formatEstimate(observed);
		// A prediction gets at least the digits of the outcome beside it.
		const alike = cell ? roundedValue({ value: predicted, interval: cell.interval }) : 0;
		const shown = roundToThreeDigits(predicted);
		return [
			Math.round(records),
			Math.abs(alike - predicted) < Math.abs(shown - predicted) ? alike : shown,
			cell,
		];
	});
	return rows.length === 0 ? [] : [{ title, columns: ["records", "predicted", "observed"], rows }];
}

function tabulateThresholds({ thresholds = [], decisionCurve = [] }: Validation): ResultTable[] {
	if (thresholds.length === 0) return [];
	const shown = new Set(thresholds.map(({ threshold }) => threshold));
	return [
		{
			title: "Thresholds",
			columns: ["threshold", "sensitivity", "specificity", "PPV", "NPV"],
			rows: thresholds.map((one) => [
				one.threshold,
				...[one.sensitivity, one.specificity, one.positivePredictiveValue, one.negativePredictiveValue].map(
					formatEstimate,
				),
			]),
		},
		{
			title: "Decision curve",
			columns: ["threshold", "net benefit", "treating all"],
			rows: decisionCurve
				.filter(({ threshold }) => shown.has(threshold))
				.map((one) => [one.threshold, formatEstimate(one.netBenefit), roundToThreeDigits(one.treatAll)]),
		},
	];
}

type Line = Pick<Performance, "name" | "events" | "measures"> & { readonly records?: number };

function tabulateLines(title: string, heading: string, lines: readonly Line[]): ResultTable[] {
	if (lines.length === 0) return [];
	const counts = (["records", "events"] as const).filter((key) => lines[0]![key] !== undefined);
	const names = LEADING.filter((name) => lines.some(({ measures }) => measures[name] !== undefined));
	const rows = lines.map((line) => [
		line.name,
		...counts.map((key) => line[key]!),
		...names.map((name) => formatEstimate(line.measures[name])),
	]);
	return [{ title, columns: [heading, ...counts, ...names.map((name) => LABELS[name])], rows }];
}
