/** Improves the exact metrics of a tally where all predictions of the test set are at hand. */

import { sumOf } from "../../statistics/sumOf.ts";
import type { Predictions } from "./predictions.ts";
import { QualityTally } from "./quality/qualityTally.ts";
import { estimateValueQuality } from "./quality/valueQuality.ts";
import { exactAuc } from "./ranking.ts";
import { type Estimated, mapped } from "./shares.ts";
import type { Measures } from "./testMetrics.ts";

/** Fewer records show too little of the tail. */
const MIN_RECORDS = 50;

/**
 * A classifier's AUC is computed by sorting. A regression's intervals follow the tail of its errors, where those of the tally
 * must allow for a record at the label's bounds, however loose these are.
 * @param labelWidth the width of those bounds
 */
export function refineMeasures(
	measures: Measures<Estimated>,
	predictions: Predictions,
	labelWidth: number,
): Measures<Estimated> {
	if (predictions.classes > 0) return { ...measures, auc: exactAuc(predictions) };

	const labels = Array.from(predictions.labels);
	if (labels.length < MIN_RECORDS) return measures;

	const tally = new QualityTally({ classes: 0, width: labelWidth, edition: 5 });
	tally.add({ predictions, centre: sumOf(labels) / labels.length });
	const quality = estimateValueQuality(tally, 0);
	return {
		meanAbsoluteError: replaceInterval(measures.meanAbsoluteError, quality?.meanAbsoluteError),
		rootMeanSquaredError: replaceInterval(
			measures.rootMeanSquaredError,
			mapped(quality?.meanSquaredError, Math.sqrt),
		),
		r2: replaceInterval(measures.r2, quality?.r2),
	};
}

function replaceInterval(
	estimate: Estimated | undefined,
	better: Estimated | undefined,
): Estimated | undefined {
	if (estimate === undefined || better === undefined) return estimate;
	const [{ value }, [low, high]] = [estimate, better.interval];
	return { value, interval: [Math.min(low, value), Math.max(high, value)] };
}
