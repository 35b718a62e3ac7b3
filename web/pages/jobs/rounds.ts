/** A job's rounds as figures to draw. Rounds count from 1 for people. */
import { formatBytes, formatNumber, formatPercent } from "../../format.ts";
import type { ResultOf } from "../../rpc/types.ts";

export type Job = ResultOf<"job.show">;
export type Round = Job["history"][number];

interface Measure {
	readonly title: string;
	readonly of: (round: Round) => number | undefined;
	readonly format: (value: number | undefined) => string;
	readonly fromZero?: boolean;
}

const QUALITY: readonly Measure[] = [
	{ title: "Accuracy", of: (round) => round.accuracy, format: formatPercent },
	{ title: "Mean error", of: (round) => round.meanError, format: formatNumber },
	{ title: "Held-out loss", of: (round) => round.evaluationLoss, format: formatNumber },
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

/** Those that any of the rounds has. */
export function measuresIn(rounds: readonly Round[]): Measure[] {
	return [...QUALITY, EPSILON, TRAFFIC].filter(({ of }) => rounds.some((round) => of(round) !== undefined));
}

/** Traffic over all rounds; of the others the latest value, since not every round evaluates. */
export function headline(measure: Measure, rounds: readonly Round[]): string {
	const values = rounds.flatMap((round) => measure.of(round) ?? []);
	return measure.format(measure === TRAFFIC ? values.reduce((sum, bytes) => sum + bytes, 0) : values.at(-1));
}

/** What to know of a {@link headline}. */
export function caveat(measure: Measure, { history, promise, neighbours }: Job): string | undefined {
	if (measure === TRAFFIC) return "sent and received";
	if (measure === EPSILON) return promise && `of ${formatNumber(promise.epsilon)}`;
	const last = history.findLast((round) => measure.of(round) !== undefined);
	return last && `round ${last.round + 1}${promise && !neighbours ? ", with noise" : ""}`;
}

/** Lines over all rounds in which any of them has a value. */
export function linesOf(
	{ of }: Measure,
	jobs: readonly { readonly label: string; readonly history: readonly Round[] }[],
) {
	const known = jobs.map(
		({ history }) =>
			new Map(history.filter((one) => of(one) !== undefined).map((one) => [one.round + 1, of(one)])),
	);
	const values = [...new Set(known.flatMap((line) => [...line.keys()]))].sort((a, b) => a - b);
	return {
		x: { label: "Round", values },
		series: jobs.map(({ label }, at) => ({ label, values: values.map((round) => known[at]!.get(round)) })),
	};
}
