/** The metrics of a job that trains a model, round by round. */
import type { Figure } from "#src/charts/figure.ts";
import { learningCurve } from "#src/charts/learningCurve.ts";
import { capText, hasRareOutcome, informative } from "#src/techniques/training/evaluation/metricText.ts";
import { smoothed, smoothingNote } from "#src/techniques/training/evaluation/smoothing.ts";
import type { JobDetail, RoundView } from "../../api/jobs/jobs.ts";

export const METRICS = [
	{ key: "accuracy", interval: "accuracyInterval", title: "Test accuracy" },
	{ key: "meanError", interval: "meanErrorInterval", title: "Mean absolute test error" },
	{ key: "evaluationLoss", interval: "evaluationLossInterval", title: "Test loss" },
	{ key: "trainingLoss", interval: undefined, title: "Training loss" },
] as const;

/** Returns a metric's values, without those that are mostly noise. A round measures the model that it starts with. */
export function measurementsOf(
	{ history, finalEvaluation }: JobDetail,
	{ key, interval }: (typeof METRICS)[number],
) {
	// The last round of a job that stops early is also its final evaluation.
	const earlier = history.filter(({ round }) => round !== finalEvaluation?.round);
	const rounds: RoundView[] = [...earlier, ...(finalEvaluation ? [finalEvaluation] : [])].map(informative);
	return rounds.flatMap((one) => {
		const value = one[key];
		return value === undefined ? [] : [{ rounds: one.round, value, interval: interval && one[interval] }];
	});
}

export function learningFigures(given: JobDetail): Figure[] {
	const job = { ...given, history: smoothed(given.history) };
	const noise =
		job.promise === undefined
			? ""
			: ` Values are noisy, and a band is the 95% interval of their noise. Rounds without a usable measurement are left out. ${smoothingNote(job.history) ?? ""}`.trimEnd();
	const sampling =
		job.finalEvaluation?.testRecords === undefined
			? ""
			: " The last point's interval includes sampling error.";
	const caption = job.localMetrics
		? "Measured on this organization's own records, without noise."
		: `Measured over the participating organizations.${noise}${sampling}`;
	const isRare = hasRareOutcome(job.finalEvaluation ?? {});
	return METRICS.flatMap((metric) => {
		if (isRare && metric.key === "accuracy") return [];
		const measurements = measurementsOf(job, metric);
		if (measurements.length < 2) return [];
		const cap = metric.key === "meanError" ? capText(job.finalEvaluation ?? {}) : "";
		return [
			{
				title: `Learning curve: ${metric.title.toLowerCase()}${cap && `${cap} in the last point`}`,
				caption,
				svg: learningCurve(metric.title, measurements),
			},
		];
	});
}
