/** Prepares two models' row-major predictions for a comparison. Each person counts once, with the mean of their rows. */
import type { Predictions } from "../../learning/measures/predictions.ts";
import { toScoredRows } from "../../learning/performance/localMeasures.ts";
import { type MeasuredComparison, measureRecords } from "../validation/measureRecords.ts";

interface Pairing {
	/** Each row's person. */
	readonly persons?: Int32Array | undefined;
	/** Whether the other model's outputs only rank the records, and so have no Brier score or log loss. */
	readonly onlyRanks?: boolean | undefined;
	/** The names of the classes. */
	readonly classes?: readonly string[];
	readonly thresholds?: readonly number[] | undefined;
}

export function comparePredictions(
	model: Predictions,
	other: Predictions,
	{ persons, onlyRanks, classes = [], thresholds }: Pairing = {},
): MeasuredComparison {
	const rows = { ...toScoredRows(model), units: persons && Float64Array.from(persons) };
	const predicts =
		model.classes === 0 ? ({ task: "regression" } as const) : ({ task: "classification", classes } as const);
	const scored = { rows, other: { predictions: toScoredRows(other).predictions, onlyRanks } };
	return measureRecords(scored, { predicts }, undefined, thresholds).comparison!;
}
