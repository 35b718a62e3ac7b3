/**
 * Collects the metrics that jobs have released about a finished model. Reusing them is post-processing and
 * costs no budget.
 */

import { type ReleasePrecision, releasedResult } from "#src/analysis/forecast/releasedResult.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { Estimated } from "#src/learning/measures/shares.ts";
import type { TestMetrics } from "#src/learning/measures/testMetrics.ts";
import { informative } from "#src/techniques/training/evaluation/metricText.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { AllJobs } from "../../jobs/allJobs.ts";
import type { CompletedJob } from "../../jobs/knownJobs.ts";

/** A released accuracy, or a regression's mean absolute error. */
export interface Release {
	readonly job: string;
	readonly value: number;
	/** Present for evaluation jobs. For a training round, it is derived from the plan. */
	readonly interval?: Estimated["interval"];
}

/**
 * Jobs from earlier releases have no final evaluation. Their learning curve is used instead, from this
 * fraction of the rounds on.
 */
const NEARLY_TRAINED = 0.75;
/** How many of the newest jobs of each kind are considered. */
const MAX_JOBS = 8;

export type ReleasingJobs = Pick<AllJobs, "completed" | "show">;

/** Returns matching completed jobs, newest first. */
export async function completedJobs(
	jobs: ReleasingJobs,
	isCandidate: (job: CompletedJob) => boolean,
	isWanted: (spec: Specification) => boolean,
): Promise<JobDetail[]> {
	const found = await jobs.completed(isWanted, { isCandidate, limit: MAX_JOBS });
	return Promise.all(found.map((job) => jobs.show({ job })));
}

/** @param training a job with coordinated rounds; gossip metrics are local to each node */
export async function releasesOf(training: JobDetail, jobs: ReleasingJobs): Promise<Release[]> {
	const { set, description } = (training.spec as unknown as Specification).data;
	const evaluations = await completedJobs(
		jobs,
		({ evaluated }) => evaluated === training.id,
		(spec) =>
			spec.data.set === set &&
			traitsOf(spec).evaluates?.models[0]?.job === training.id &&
			// An evaluation on a part of the cohort measures something else.
			spec.data.description?.derivation?.where === description?.derivation?.where,
	);
	const releases: Release[] = evaluations.flatMap(({ id, answer }) => {
		const measures = (answer as TestMetrics | undefined)?.measures;
		const figure = measures?.accuracy ?? measures?.meanAbsoluteError;
		return figure === undefined ? [] : [{ job: id, ...figure }];
	});
	const { finalEvaluation, history, rounds } = training;
	const late = finalEvaluation
		? [finalEvaluation]
		: history.filter(({ round }) => round >= NEARLY_TRAINED * rounds);
	const value = late
		.map(informative)
		.map(({ accuracy, meanError }) => accuracy ?? meanError)
		.findLast((figure) => figure !== undefined);
	return value === undefined ? releases : [...releases, { job: training.id, value }];
}

/**
 * Returns the release with the narrowest interval.
 * @param precision the precision of the training job's rounds
 */
export function sharpest(
	releases: readonly Release[],
	precision: ReleasePrecision,
): Required<Release> | undefined {
	const width = ({ interval: [low, high] }: Estimated) => high - low;
	return releases
		.map((release) => ({ ...releasedResult(release.value, precision), ...release }))
		.sort((a, b) => width(a) - width(b))[0];
}
