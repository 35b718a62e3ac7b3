/** Formats a model's test metrics with their confidence intervals. */
import {
	accuracyText,
	errorText,
	informative,
	lossText,
	TOO_NOISY,
} from "../../../src/techniques/training/evaluation/metricText.ts";
import { formatNumber, formatPercent } from "../../format.ts";
import type { ResultOf } from "../../rpc/types.ts";

type Model = ResultOf<"model.list">["models"][number];

/** The accuracy, or the mean error of a regression. */
export function scoreOf(model: Model): string {
	if (model.tooNoisy) return TOO_NOISY;
	if (model.meanError !== undefined)
		return (model.meanErrorInterval && errorText(model)) ?? formatNumber(model.meanError);
	return (model.accuracyInterval && accuracyText(model)) ?? formatPercent(model.accuracy);
}

export function lossOf(model: Model): string {
	return (model.evaluationLossInterval && lossText(model)) ?? formatNumber(informative(model).evaluationLoss);
}
