/** Measures a test set that is held in memory, and restates the result in the shorter form that `model.evaluate` also has. */

import { decodeTime, isEvent } from "../../data/survivalLabel.ts";
import { type Estimated, gapAmong, withinUnit } from "../../learning/measures/shares.ts";
import type { TestMetrics } from "../../learning/measures/testMetrics.ts";
import { toScoredRows } from "../../learning/performance/localMeasures.ts";
import {
	concatenateRows,
	numberUnits,
	type ScoredRows,
	splitColumns,
	weighUnitsEqually,
} from "../../learning/performance/localRows.ts";
import type { Measures } from "../../learning/performance/report.ts";
import type { MeasuredRecords, RecordsToMeasure } from "./measureRecords.ts";
import type { PredictionTask } from "./scorer.ts";

/** A block of test rows that holds all rows of its persons. */
export interface ScoredBlock {
	/** Row-major. A survival model has one score for each row. */
	readonly outputs: ArrayLike<number>;
	/** Those of a second model. */
	readonly reference?: ArrayLike<number> | undefined;
	/** For survival, signed times (data/survivalLabel.ts). */
	readonly labels: ArrayLike<number>;
	/** Each row's group, or -1 for none. */
	readonly groups?: Int32Array | undefined;
	/** Each person's first row, followed by the number of rows. */
	readonly personStarts?: Uint32Array | undefined;
}

const OVERALL = [
	"accuracy",
	"auc",
	"meanAbsoluteError",
	"rootMeanSquaredError",
	"r2",
	"concordance",
] as const;
const BY_GROUP = ["accuracy", "auc", "meanAbsoluteError", "r2", "concordance"] as const;

/**
 * @param blocks at least one
 * @param predictRisks for survival, returns the row-major risks of these scores at the horizons
 */
export function joinBlocks(
	blocks: readonly ScoredBlock[],
	predicts: PredictionTask,
	predictRisks?: (scores: Float64Array) => Float64Array,
): RecordsToMeasure {
	const classes = predicts.task === "classification" ? predicts.classes.length : 0;
	let persons = 0;
	const parts = blocks.map(({ outputs, labels, personStarts }): ScoredRows => {
		const rows = toScoredRows({ classes, outputs, labels });
		if (personStarts === undefined) return rows;
		const units = numberUnits(personStarts, persons);
		persons += personStarts.length - 1;
		return { ...rows, units };
	});
	const rows = concatenateRows(parts);
	const groups = blocks[0]!.groups && Float64Array.from(blocks.flatMap((block) => Array.from(block.groups!)));
	if (predicts.task !== "survival") return { rows, groups };

	const scores = rows.predictions[0]!;
	const predictions = predictRisks ? splitColumns(predictRisks(scores), predicts.horizons.length) : [];
	const outcomes = rows.outcomes.map((label) => Number(isEvent(label)));
	return { rows: { ...rows, predictions, scores, outcomes, times: rows.outcomes.map(decodeTime) }, groups };
}

/** Returns the measures that the short form has, without their standard errors. */
export function selectMeasures(measures: Measures, names: readonly (keyof Measures)[] = OVERALL) {
	const selected: { [Name in (typeof OVERALL)[number]]?: Estimated } = {};
	for (const name of OVERALL) {
		const estimate = measures[name];
		if (estimate && names.includes(name))
			selected[name] = { value: estimate.value, interval: estimate.interval };
	}
	return selected;
}

/**
 * Returns the short form of a report.
 * @param tallied supplies the figures that only the short form has: F1, the calibration error, the rates of the groups at
 *   the threshold 0.5, and the distance to a second model
 */
export function shortenReport(
	report: MeasuredRecords,
	records: RecordsToMeasure,
	tallied?: TestMetrics,
): TestMetrics {
	const overall = {
		...tallied,
		records: report.persons ?? report.records,
		measures: { ...tallied?.measures, ...selectMeasures(report.measures) },
	};
	if (report.groups === undefined) return overall;

	const sizes = weighGroups(records, report.groups.length);
	const each = report.groups.map(({ name, measures }, at) => ({
		name,
		records: Math.round(sizes[at]!),
		measures: { ...tallied?.groups?.each[at]?.measures, ...selectMeasures(measures, BY_GROUP) },
	}));
	const gaps = { ...tallied?.groups?.gaps };
	for (const name of ["auc", "concordance", "r2", "meanAbsoluteError"] as const) {
		const gap = gapAmong(each.map(({ measures }) => measures[name]));
		const isShare = name === "auc" || name === "concordance";
		if (gap !== undefined) gaps[name] = isShare ? withinUnit(gap.value, ...gap.interval) : gap;
	}
	return { ...overall, groups: { each, gaps } };
}

/** A person counts in each group by the share of their rows. */
function weighGroups({ rows: { units }, groups }: RecordsToMeasure, count: number): Float64Array {
	const weights = units && weighUnitsEqually(units);
	const sizes = new Float64Array(count);
	for (const [row, group] of groups!.entries()) if (group >= 0) sizes[group]! += weights?.[row] ?? 1;
	return sizes;
}
