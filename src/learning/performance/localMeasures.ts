/** Measures and compares predictions that are held in memory, with bins that follow from the predictions themselves. */

import { sumOf } from "../../statistics/sumOf.ts";
import { type Predictions, widthOf } from "../measures/predictions.ts";
import { measurePerformance } from "./index.ts";
import { chooseFineEdges, planFromRows, type Question } from "./localPlan.ts";
import { runOnRows, type ScoredRows, splitColumns } from "./localRows.ts";
import { comparePerformance } from "./paired/index.ts";
import { fitAuc } from "./paired/rankings.ts";
import type { Row } from "./passes.ts";
import type { CountedPerformance, PairedPerformance } from "./report.ts";

/** What a second model predicts for the same rows. */
export interface OtherPredictions extends Pick<ScoredRows, "predictions" | "scores"> {
	/** Whether a classifier's outputs are not probabilities. A survival model that only ranks has no `predictions`. */
	readonly onlyRanks?: boolean | undefined;
}

export function measureRows(rows: ScoredRows, question: Question): CountedPerformance {
	return runOnRows(rows, measurePerformance(planFromRows(rows, question)));
}

/** Returns the other model's own performance, without the figures that its outputs do not support. */
export function measureOther(
	rows: ScoredRows,
	other: OtherPredictions,
	question: Question,
): CountedPerformance {
	const found = measureRows(...viewOther(rows, other, question));
	if (!other.onlyRanks || question.task !== "classification") return found;
	const { records, units, events = 0, measures } = found;
	return { records, units, events, measures: { auc: measures.auc } };
}

export function compareRows(
	rows: ScoredRows,
	other: OtherPredictions,
	question: Question,
): PairedPerformance {
	if (rows.outcomes.length === 0) return { measures: {} };
	const predictions = [...rows.predictions, ...other.predictions, ...(other.scores ? [other.scores] : [])];
	const plans = [planFromRows(rows, question), planFromRows(...viewOther(rows, other, question))] as const;
	return runOnRows({ ...rows, predictions }, comparePerformance(...plans, other.onlyRanks));
}

function viewOther(
	rows: ScoredRows,
	{ predictions, scores }: OtherPredictions,
	question: Question,
): [ScoredRows, Question] {
	const hasNoRisks = question.task === "survival" && predictions.length === 0;
	return [{ ...rows, predictions, scores }, hasNoRisks ? { ...question, horizons: [] } : question];
}

/** Converts row-major outputs. */
export function toScoredRows({ classes, outputs, labels }: Predictions): ScoredRows {
	return {
		predictions: splitColumns(outputs, widthOf({ classes }), labels.length),
		outcomes: Float64Array.from(labels),
	};
}

/**
 * Returns a classifier's AUC without an interval, in one pass for each class. An output that is NaN counts as 0.
 * @returns undefined if all labels are equal
 */
export function computeAuc(given: Predictions): number | undefined {
	const { predictions, outcomes } = toScoredRows(given);
	const aucs = predictions.flatMap((outputs, output) => {
		const scores = outputs.map((score) => (Number.isNaN(score) ? 0 : score));
		const positive = predictions.length === 1 ? 1 : output;
		const isCase = (row: Row) => row.outcome === positive;
		const target = { output: 0, edges: chooseFineEdges(scores.toSorted()), isCase, weigh: () => 1 };
		return runOnRows({ predictions: [scores], outcomes }, fitAuc(target))?.value ?? [];
	});
	return aucs.length === 0 ? undefined : sumOf(aucs) / aucs.length;
}
