/** The test set metrics on a model card, and their caveats. */

import type { ModelCardFacts } from "../../src/learning/formats/modelCard.ts";
import { type Interval, roundedInterval } from "../../src/statistics/presentation/digits.ts";
import {
	lacksInterval,
	listMetricCaveats,
	roundedEstimate,
} from "../../src/techniques/training/evaluation/metricText.ts";
import {
	intervalNote,
	qualityRows,
	verdictsOn,
} from "../../src/techniques/training/evaluation/qualityText.ts";
import { keepsOwnLayers } from "../../src/techniques/training/job/personalizationChoice.ts";
import { usesAllRecords } from "../../src/techniques/training/job/statisticsChoice.ts";
import { monitoredBy } from "./checkpoints.ts";
import { findFamily } from "./families.ts";
import type { ModelSpec } from "./jobModel.ts";
import type { ModelMetrics } from "./records.ts";

/** Significant digits for a metric without an interval. */
const DIGITS = { exact: 4, noisy: 2 };

/** Returns the metrics, rounded to the precision that their intervals support. */
export function cardMetrics(
	spec: ModelSpec,
	shown: ModelMetrics,
): Pick<ModelCardFacts, "metrics" | "intervals" | "quality"> {
	const { data, privacy, model } = spec;
	const metrics: Record<string, number> = {};
	const intervals: Record<string, Interval> = {};
	const add = (name: string, value: number | undefined, interval?: Interval): void => {
		if (value === undefined) return;
		const digits = privacy.mechanism === "none" ? DIGITS.exact : DIGITS.noisy;
		metrics[name] = interval ? roundedEstimate(value, interval) : Number(value.toPrecision(digits));
		if (interval) intervals[name] = roundedInterval(interval);
	};
	const { label } = data.description;
	const hasError = label.kind === "number" && shown.meanError !== undefined;
	if (hasError) {
		add(`held-out ${label.column}: mean error`, shown.meanError, shown.meanErrorInterval);
		add("standard error of it, by noise", shown.meanErrorMargin);
	}
	// A built-in regression's loss is on scaled labels, and would mean nothing to a reader.
	if (!hasError || model.kind === "trainer")
		add(
			shown.lossAtCap ? "held-out loss, capped" : "held-out loss",
			shown.evaluationLoss,
			shown.evaluationLossInterval,
		);
	add("held-out accuracy", shown.accuracy, shown.accuracyInterval);
	add("held-out AUC", shown.auc, shown.aucInterval);
	add("held-out concordance", shown.concordance, shown.concordanceInterval);
	if (shown.riskHorizon !== undefined) metrics["horizon of the mean prediction"] = shown.riskHorizon;
	add("held-out R squared", shown.r2, shown.r2Interval);
	add("held-out mean prediction", shown.meanPredicted, shown.meanPredictedInterval);
	add("held-out mean prediction", shown.meanPrediction, shown.meanPredictionInterval);
	add("held-out mean label", shown.meanLabel, shown.meanLabelInterval);
	if (shown.errorCap !== undefined) metrics["cap on each error"] = shown.errorCap;
	add("held-out true rate", shown.observedRate, shown.observedRateInterval);
	for (const { name, value, interval } of shown.namedMetrics ?? []) add(`trainer's ${name}`, value, interval);
	if (shown.evaluatedRounds !== undefined) metrics["rounds of the evaluated model"] = shown.evaluatedRounds;

	const rows = shown.testRecords === undefined ? [] : qualityRows(shown, label);
	const quality = { rows, warnings: verdictsOn(shown, label, privacy.mechanism !== "none") };
	return {
		metrics,
		...(Object.keys(intervals).length > 0 && { intervals }),
		...(rows.length > 0 && { quality }),
	};
}

/**
 * Returns the caveats for the card's metrics.
 * @param rounds the number of rounds that produced the model
 */
export function metricNotes(spec: ModelSpec, shown: ModelMetrics, rounds: number): string[] {
	const { privacy, training } = spec;
	if ("records" in training && usesAllRecords({ training }))
		return ["This model has no metrics, because it was fitted to all records, including the test set."];
	const { evaluatedRounds } = shown;
	// `model evaluate` cannot run a trainer's model.
	const isUnmeasurable = spec.model.kind === "trainer" && rounds >= training.rounds;
	if (evaluatedRounds === undefined && isUnmeasurable)
		return ["This model has no metrics, because its trainer reported none for it."];
	if (evaluatedRounds === undefined)
		return [
			rounds < training.rounds
				? "This model has no metrics, because its job has not completed all rounds."
				: "This model has no metrics. Run `althing model evaluate` to compute them.",
		];
	if (shown.tooNoisy)
		return [
			"The model was evaluated, but its metrics are omitted because they are mostly noise. A larger test set or a larger epsilon would help.",
		];
	const measured = `The metrics were measured on ${whoseRecords(spec)}, and refer to ${whoseMetrics(spec, evaluatedRounds, rounds)}.`;
	const hasNoise = privacy.mechanism !== "none";
	const unit = "unit" in privacy ? privacy.unit : undefined;
	const covered = intervalNote(shown, { hasNoise, unit, label: spec.data.description.label });
	const caveats = listMetricCaveats([shown], hasNoise);
	if (!hasNoise) return [measured, ...(covered === "" ? [] : [covered]), ...caveats];
	return [
		measured,
		lacksInterval(shown)
			? "The metrics contain noise and may be very inaccurate. The software version that trained this model did not record confidence intervals. Run `althing model evaluate` to evaluate the model again."
			: covered,
		...caveats,
	];
}

/** Says so if the test set has had a part in choosing the model. */
export function choiceNotes(spec: ModelSpec, { stoppedEarly }: ModelMetrics, isBest: boolean): string[] {
	const monitored = monitoredBy(spec);
	if (monitored === undefined) return [];

	const { goal, name } = monitored;
	if (isBest)
		return [
			`This is the job's best model, with the ${goal} ${name}. It was selected on the test set, so its metrics are optimistic. Evaluate it on other records before you rely on these metrics.`,
		];
	return stoppedEarly
		? [
				`The job stopped early, because ${name} on the test set no longer improved. An earlier model is at least as good.`,
			]
		: [];
}

function whoseMetrics(spec: ModelSpec, evaluatedRounds: number, rounds: number): string {
	if (findFamily(spec).hasTestedFit)
		return "a second model that was fitted in the same way without those records. This model was fitted to all records, including the test sets, so it cannot be tested on them. Because it was trained on more records, it is usually as good or slightly better";
	if (evaluatedRounds !== rounds) return `the model after ${evaluatedRounds} rounds, not to this one`;
	const personalization = "personalization" in spec ? spec.personalization : undefined;
	if (personalization?.method === "clustered") return "the models that the organizations chose";
	return keepsOwnLayers(personalization) ? "this model with each organization's own layers" : "this model";
}

function whoseRecords(spec: ModelSpec): string {
	const { training, privacy } = spec;
	const hasSelection = "selection" in spec && spec.selection !== undefined;
	const isPart = hasSelection || ("schedule" in training && training.schedule === "buffered");
	const unit = "unit" in privacy ? privacy.unit : "record";
	const weighted =
		unit === "record" ? "" : `, with each ${unit === "client" ? "organization" : unit} weighted equally`;
	return `the test sets${isPart ? " of a subset of the organizations" : ""}${weighted}`;
}
