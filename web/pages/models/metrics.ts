/** Formats a model's test metrics with their confidence intervals. */
import {
	accuracyText,
	capText,
	errorText,
	estimateText,
	formatAuc,
	formatMeanCalibration,
	hasRareOutcome,
	informative,
	lossText,
	TOO_NOISY,
} from "#src/techniques/training/evaluation/metricText.ts";
import { formatNumber, formatPercent, MISSING } from "../../format.ts";
import type { ResultOf } from "../../rpc/types.ts";

type Model = ResultOf<"model.list">["models"][number];

export function nameScore(model: Model): string {
	if (hasRareOutcome(model)) return "Calibration";
	return model.meanError === undefined ? "Accuracy" : `Mean error${capText(model)}`;
}

/** The accuracy, the calibration for a rare outcome, or the mean error of a regression. */
export function scoreOf(model: Model): string {
	if (model.tooNoisy) return TOO_NOISY;
	if (hasRareOutcome(model)) return formatMeanCalibration(model) ?? MISSING;
	if (model.meanError !== undefined)
		return (model.meanErrorInterval && errorText(model)) ?? formatNumber(model.meanError);
	return (model.accuracyInterval && accuracyText(model)) ?? formatPercent(model.accuracy);
}

/** The AUC, R² or concordance, if the final evaluation measured it. */
export function skillOf(model: Model): { readonly title: string; readonly text: string } | undefined {
	const { auc, aucInterval, r2, r2Interval, concordance, concordanceInterval } = informative(model);
	if (concordance !== undefined)
		return { title: "Concordance", text: formatAuc(concordance, concordanceInterval)! };
	if (auc !== undefined) return { title: "AUC", text: formatAuc(auc, aucInterval)! };
	return r2 === undefined ? undefined : { title: `R²${capText(model)}`, text: estimateText(r2, r2Interval)! };
}

export function lossOf(model: Model): string {
	const isPlain = (model.evaluationLossInterval ?? model.lossAtCap ?? model.notFinite) === undefined;
	return (isPlain ? undefined : lossText(model)) ?? formatNumber(informative(model).evaluationLoss);
}
