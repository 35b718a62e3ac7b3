/** Draws the curves of a final evaluation, for the model card, reports and the dashboard. */
import type { Figure } from "../../src/charts/figure.ts";
import { qualityCurves } from "../../src/charts/qualityCurves.ts";
import {
	estimateText,
	informative,
	type ShownMetrics,
} from "../../src/techniques/training/evaluation/metricText.ts";
import {
	findPositiveClass,
	hasManyClasses,
	type ShownLabel,
} from "../../src/techniques/training/evaluation/qualityText.ts";

/** @returns undefined if the evaluation has no curve, or is mostly noise */
export function qualityFigure(metrics: ShownMetrics, label: ShownLabel | undefined): Figure | undefined {
	const { roc, calibration, auc, aucInterval } = informative(metrics);
	if (roc === undefined && calibration === undefined) return undefined;

	const isMany = hasManyClasses(label);
	const titles = isMany
		? { predictedTitle: "Probability of the predicted class", observedTitle: "Accuracy" }
		: {
				predictedTitle: `Predicted risk of "${findPositiveClass(label) ?? "class 1"}"`,
				observedTitle: "Observed rate",
			};
	const sentences = [
		roc &&
			`In the ROC plot, the diagonal corresponds to random guessing.${isMany ? " The curve is the mean of the one-vs-rest curves of the classes." : ""}`,
		calibration &&
			"In the calibration plot, the diagonal corresponds to perfect calibration. The bars are 95% intervals.",
	];
	return {
		title: "Quality on the test set",
		caption: sentences.filter(Boolean).join(" "),
		svg: qualityCurves({
			roc: roc && { points: roc, note: `AUC ${estimateText(auc, aucInterval)}` },
			calibration: calibration && { points: calibration, ...titles },
		}),
	};
}
