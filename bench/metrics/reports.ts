/** Collects the figures that each kind of report shows, under the names of truth.ts. */
import { evaluationView } from "../../node/models/evaluationView.ts";
import { measureRecords } from "../../src/analysis/validation/measureRecords.ts";
import { joinBlocks, selectMeasures } from "../../src/analysis/validation/testBlocks.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { unitOf } from "../../src/learning/formats/describedRecords.ts";
import type { Predictions } from "../../src/learning/measures/predictions.ts";
import { Tally } from "../../src/learning/measures/tally.ts";
import { testMetricsOf } from "../../src/learning/measures/testMetrics.ts";
import { shapeOf } from "../../src/techniques/evaluation/request.ts";
import { SCORE_BINS } from "../../src/techniques/evaluation/technique.ts";
import type { RoundMetrics } from "../../src/techniques/training/evaluation/metrics.ts";
import { informative } from "../../src/techniques/training/evaluation/metricText.ts";
import { drawNormal, type Random } from "./populations.ts";

export interface Figure {
	readonly value: number;
	readonly interval?: readonly [number, number] | undefined;
}

/** A figure is undefined if the report leaves it out. */
export type Figures = Readonly<Record<string, Figure | undefined>>;

/** The noise multiplier of one Gaussian release at epsilon 2 and delta 1e-6, times that of three shares of which one is known. */
const EVALUATION_MULTIPLIER = 2.23 * Math.sqrt(3 / 2);

function toFigure(value: number | undefined, interval?: readonly [number, number]): Figure | undefined {
	return value === undefined ? undefined : { value, interval };
}

/** Returns what a model's card shows of a final evaluation. */
export function readFinalEvaluation(metrics: RoundMetrics, schema: DatasetSchema, isFull: boolean): Figures {
	const shown = informative(evaluationView(metrics));
	const loss = toFigure(shown.evaluationLoss, shown.evaluationLossInterval);
	const unit = unitOf(schema);
	if (unit === undefined) {
		const basic = { accuracy: toFigure(shown.accuracy, shown.accuracyInterval), "log loss": loss };
		if (!isFull) return basic;
		return {
			AUC: toFigure(shown.auc, shown.aucInterval),
			...basic,
			"mean predicted": toFigure(shown.meanPredicted, shown.meanPredictedInterval),
			"observed rate": toFigure(shown.observedRate, shown.observedRateInterval),
			"majority accuracy": toFigure(shown.majorityAccuracy),
			"baseline loss": toFigure(shown.baselineLoss),
		};
	}

	const basic = { "mean absolute error": toFigure(shown.meanError, shown.meanErrorInterval) };
	if (!isFull) return basic;
	const toRoot = (square: number) => unit.factor * Math.sqrt(square);
	return {
		"R²": toFigure(shown.r2, shown.r2Interval),
		...basic,
		RMSE:
			loss &&
			toFigure(toRoot(loss.value), loss.interval && [toRoot(loss.interval[0]), toRoot(loss.interval[1])]),
		bias: toFigure(shown.bias, shown.biasInterval),
		"mean label": toFigure(shown.meanLabel, shown.meanLabelInterval),
		"mean prediction": toFigure(shown.meanPrediction, shown.meanPredictionInterval),
		"baseline error": toFigure(shown.baselineError),
	};
}

interface TestRecords {
	readonly predictions: Predictions;
	readonly personStarts: Uint32Array | undefined;
}

function measureExactly({ predictions, personStarts }: TestRecords, { label }: DatasetSchema) {
	const predicts =
		label.kind === "class"
			? ({ task: "classification", classes: label.classes } as const)
			: ({ task: "regression" } as const);
	const records = joinBlocks([{ ...predictions, personStarts }], predicts);
	return selectMeasures(measureRecords(records, { predicts }, undefined, []).measures);
}

/** Returns what `althing model evaluate` shows: exactly at one node, or across the federation at epsilon 2. */
export function simulateModelEvaluation(
	records: TestRecords,
	schema: DatasetSchema,
	noise: Random | undefined,
): Figures {
	const tally = new Tally({
		...shapeOf(schema, undefined),
		scoreBins: SCORE_BINS,
		sites: 0,
		hasReference: false,
	});
	tally.add(records);
	const deviation = noise === undefined ? 0 : EVALUATION_MULTIPLIER * Math.sqrt(tally.squaredNorm);
	if (noise !== undefined) tally.sums.set(tally.sums.map((sum) => sum + deviation * drawNormal(noise)));

	const tallied = testMetricsOf(tally, deviation ** 2, { groups: [], sites: [] }).measures;
	const measures = noise === undefined ? { ...tallied, ...measureExactly(records, schema) } : tallied;
	if (tally.shape.classes === 0)
		return {
			"R²": measures.r2,
			"mean absolute error": measures.meanAbsoluteError,
			RMSE: measures.rootMeanSquaredError,
		};
	return {
		AUC: measures.auc,
		accuracy: measures.accuracy,
		F1: measures.f1,
		"calibration error": measures.calibrationError,
	};
}
