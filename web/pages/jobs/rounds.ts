/** Extracts chart series and headline metrics from a job's rounds. Displayed rounds count from 1. */
import type { Interval } from "#src/statistics/presentation/digits.ts";
import {
	accuracyText,
	capText,
	errorText,
	estimateText,
	hasRareOutcome,
	includesSampling,
	informative,
	lacksInterval,
	lossText,
	NO_INTERVAL,
} from "#src/techniques/training/evaluation/metricText.ts";
import { formatBytes, formatNumber, formatPercent, MISSING } from "../../format.ts";
import type { ResultOf } from "../../rpc/types.ts";

export type Job = ResultOf<"job.show">;
export type Round = Job["history"][number];

interface Measure {
	readonly title: string;
	readonly of: (round: Round) => number | undefined;
	readonly format: (value: number | undefined) => string;
	readonly fromZero?: boolean;
	/**
	 * Present for metrics that may contain noise. Provides the 95% interval, and the value with its interval as
	 * text.
	 */
	readonly noisy?: {
		readonly interval: (round: Round) => Interval | undefined;
		readonly text: (round: Round) => string | undefined;
	};
}

const LOSS_TITLE = "Test loss";

const ACCURACY: Measure = {
	title: "Accuracy",
	of: (round) => informative(round).accuracy,
	format: formatPercent,
	noisy: { interval: (round) => round.accuracyInterval, text: accuracyText },
};

const QUALITY: readonly Measure[] = [
	{
		title: "AUC",
		of: (round) => informative(round).auc,
		format: formatNumber,
		noisy: {
			interval: (round) => round.aucInterval,
			text: (round) => estimateText(round.auc, round.aucInterval),
		},
	},
	{
		title: "Concordance",
		of: (round) => round.concordance,
		format: formatNumber,
		noisy: {
			interval: (round) => round.concordanceInterval,
			text: (round) => estimateText(round.concordance, round.concordanceInterval),
		},
	},
	{
		title: "R²",
		of: (round) => informative(round).r2,
		format: formatNumber,
		noisy: {
			interval: (round) => round.r2Interval,
			text: (round) => estimateText(round.r2, round.r2Interval)?.concat(capText(round)),
		},
	},
	ACCURACY,
	{
		title: "Mean error",
		of: (round) => informative(round).meanError,
		format: formatNumber,
		noisy: {
			interval: (round) => round.meanErrorInterval,
			text: (round) => errorText(round)?.concat(capText(round)),
		},
	},
	{
		title: LOSS_TITLE,
		of: (round) => informative(round).evaluationLoss,
		format: formatNumber,
		noisy: { interval: (round) => round.evaluationLossInterval, text: lossText },
	},
	{ title: "Training loss", of: (round) => round.trainingLoss, format: formatNumber },
];

// A job without differential privacy is charged nothing, which must not read as an epsilon of 0.
const EPSILON: Measure = {
	title: "Epsilon spent",
	of: (round) => round.epsilonSpent || undefined,
	format: formatNumber,
	fromZero: true,
};
export const TRAFFIC: Measure = {
	title: "Traffic",
	of: (round) => round.bytesSent + round.bytesReceived || undefined,
	format: formatBytes,
	fromZero: true,
};

/** Returns the training rounds, followed by the final evaluation. */
export function evaluatedRounds({
	history,
	finalEvaluation,
}: Pick<Job, "history" | "finalEvaluation">): Round[] {
	return finalEvaluation === undefined ? history : [...history, finalEvaluation];
}

/** A round's value, with its interval if it has one. */
export function valueText({ of, format, noisy }: Measure, round: Round): string {
	return (noisy?.interval(round) && noisy.text(round)) ?? format(of(round));
}

/** Returns the measures that at least one round has. */
export function measuresIn(rounds: readonly Round[]): Measure[] {
	const names = new Set(rounds.flatMap(({ namedMetrics = [] }) => namedMetrics.map(({ name }) => name)));
	const measures = [...QUALITY, ...[...names].map(namedMeasure), EPSILON, TRAFFIC];
	const misleading = rounds.some(hasRareOutcome) ? ACCURACY : undefined;
	return measures.filter((one) => one !== misleading && rounds.some((round) => one.of(round) !== undefined));
}

function namedMeasure(title: string): Measure {
	const metricIn = (round: Round) => informative(round).namedMetrics?.find(({ name }) => name === title);
	return {
		title,
		of: (round) => metricIn(round)?.value,
		format: formatNumber,
		noisy: {
			interval: (round) => metricIn(round)?.interval,
			text: (round) => estimateText(metricIn(round)?.value, metricIn(round)?.interval),
		},
	};
}

/** Returns the total for traffic, and otherwise the latest value, since not every round evaluates. */
export function headline(measure: Measure, rounds: readonly Round[]): string {
	const known = rounds.filter((round) => measure.of(round) !== undefined);
	if (measure === TRAFFIC) return measure.format(known.reduce((sum, round) => sum + measure.of(round)!, 0));
	const last = known.at(-1);
	return last === undefined ? MISSING : valueText(measure, last);
}

/** Returns the note shown under a {@link headline}. */
export function caveat(measure: Measure, job: Job): string | undefined {
	const { promise, neighbours, finalEvaluation } = job;
	if (measure === TRAFFIC) return "sent and received";
	if (measure === EPSILON && job.limit)
		return `this job's share of a total of ${formatNumber(job.limit.epsilon)}`;
	if (measure === EPSILON) return promise && `of ${formatNumber(promise.epsilon)}`;
	const last = evaluatedRounds(job).findLast((round) => measure.of(round) !== undefined);
	if (last === undefined) return undefined;
	const model = last === finalEvaluation ? "final model" : `before round ${last.round + 1}`;
	if (measure.title === LOSS_TITLE && last.lossAtCap) return `${model}, near its cap of ${last.lossCap}`;
	if (includesSampling(last)) return measure.noisy?.interval(last) ? `${model}, 95 % interval` : model;
	if (!promise || neighbours) return model;
	return `${model}, ${lacksInterval(last) ? NO_INTERVAL : "95 % interval of the noise"}`;
}

/** Returns one chart line per job, over all rounds in which any job has a value. */
export function linesOf(
	measure: Measure,
	jobs: readonly { readonly label: string; readonly history: readonly Round[] }[],
) {
	const { of, noisy } = measure;
	const known = jobs.map(
		({ history }) =>
			new Map(history.filter((one) => of(one) !== undefined).map((one) => [one.round + 1, one])),
	);
	const values = [...new Set(known.flatMap((line) => [...line.keys()]))].sort((a, b) => a - b);
	return {
		x: { label: "Round", values },
		series: jobs.map(({ label }, at) => {
			const rounds = values.map((round) => known[at]!.get(round));
			return {
				label,
				values: rounds.map((round) => round && of(round)),
				intervals: rounds.map((round) => round && noisy?.interval(round)),
				texts: rounds.map((round) => round && valueText(measure, round)),
			};
		}),
	};
}
