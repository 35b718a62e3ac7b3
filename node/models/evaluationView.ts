/** Converts a round's metrics to their RPC field names. */
import type { RoundMetrics } from "../../src/techniques/training/evaluation/metrics.ts";
import type { HeldOutMetrics } from "../api/jobs/metrics.ts";

export function evaluationView(
	metrics: { readonly [Name in keyof RoundMetrics]?: number | undefined },
): HeldOutMetrics {
	const view: HeldOutMetrics = {
		evaluationLoss: metrics.loss,
		evaluationLossInterval: intervalOf(metrics.lossLow, metrics.lossHigh),
		accuracy: metrics.accuracy,
		accuracyInterval: intervalOf(metrics.accuracyLow, metrics.accuracyHigh),
		meanError: metrics.error,
		meanErrorInterval: intervalOf(metrics.errorLow, metrics.errorHigh),
		meanErrorMargin: metrics.errorMargin,
		tooNoisy: metrics.tooNoisy === undefined ? undefined : true,
		lossTooNoisy: metrics.lossTooNoisy === undefined ? undefined : true,
	};
	return Object.fromEntries(Object.entries(view).filter(([, value]) => value !== undefined));
}

function intervalOf(low: number | undefined, high: number | undefined): [number, number] | undefined {
	return low === undefined || high === undefined ? undefined : [low, high];
}
