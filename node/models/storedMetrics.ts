/**
 * Applies `selectReportable` to stored metrics that have not been through it: those that earlier versions stored, and those
 * that were rebuilt from the journal. A job then shows the same metrics before and after an upgrade or a restore.
 */
import { hasCappedMetrics } from "../../src/jobs/stored/trainings.ts";
import { metricEntries } from "../../src/techniques/training/evaluation/namedMetrics.ts";
import {
	type ReportingJob,
	selectReportable,
} from "../../src/techniques/training/release/reportableMetrics.ts";
import type { RoundView } from "../api/jobs/jobs.ts";
import { evaluationView } from "./evaluationView.ts";

type Metrics = Readonly<Record<string, number | undefined>>;

export interface MeasuredJob {
	/** The job's resolved specification. */
	readonly spec: object;
	readonly earlierVersion?: string | undefined;
}

export function selectStoredMetrics({ spec, earlierVersion }: MeasuredJob, metrics: Metrics): Metrics {
	// A selection marks a trainer's loss with its cap. It must not be repeated, because it may have used the trainer's statement.
	if (metrics.loss === undefined || metrics.lossCap !== undefined) return metrics;
	if (!hasCappedMetrics(spec as Parameters<typeof hasCappedMetrics>[0], earlierVersion)) return metrics;

	const present = Object.entries(metrics).filter(([, value]) => value !== undefined);
	return selectReportable(spec as ReportingJob, Object.fromEntries(present) as Record<string, number>);
}

/** Like {@link selectStoredMetrics}, for a round of the history, which is stored under the RPC's field names. */
export function selectStoredRound(job: MeasuredJob, round: RoundView): RoundView {
	const stored = readBasicMetrics(round);
	const selected = selectStoredMetrics(job, stored);
	if (selected === stored) return round;

	const replaced = evaluationView(stored);
	const others = Object.entries(round).filter(([field]) => !(field in replaced));
	return { ...Object.fromEntries(others), ...evaluationView(selected) } as RoundView;
}

/** Inverts `evaluationView` for the metrics that `selectReportable` reads. */
function readBasicMetrics(round: RoundView): Metrics {
	const named = (round.namedMetrics ?? []).flatMap(({ name, value, interval }) =>
		metricEntries(name, value, interval),
	);
	return {
		loss: round.evaluationLoss,
		lossLow: round.evaluationLossInterval?.[0],
		lossHigh: round.evaluationLossInterval?.[1],
		lossCap: round.lossCap,
		accuracy: round.accuracy,
		accuracyLow: round.accuracyInterval?.[0],
		accuracyHigh: round.accuracyInterval?.[1],
		error: round.meanError,
		errorLow: round.meanErrorInterval?.[0],
		errorHigh: round.meanErrorInterval?.[1],
		errorMargin: round.meanErrorMargin,
		tooNoisy: round.tooNoisy ? 1 : undefined,
		lossTooNoisy: round.lossTooNoisy ? 1 : undefined,
		records: round.testRecords,
		...Object.fromEntries(named),
	};
}
