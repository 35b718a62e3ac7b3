/**
 * Collects the metrics that jobs have released about a finished model. Reusing them is post-processing and
 * costs no budget.
 */

import { type ReleasePrecision, releasedResult } from "../../../src/analysis/forecast/releasedResult.ts";
import { traitsOf } from "../../../src/catalog/techniques.ts";
import type { Specification } from "../../../src/jobs/specification.ts";
import type { Figures } from "../../../src/learning/measures/figures.ts";
import type { Estimated } from "../../../src/learning/measures/shares.ts";
import { informative } from "../../../src/techniques/training/evaluation/metricText.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { AllJobs } from "../../jobs/allJobs.ts";

/** Of accuracy, or a regression's mean absolute error. */
export interface Release {
	readonly job: string;
	readonly value: number;
	/** Evaluations have one; that of a training's round follows from its plan. */
	readonly interval?: Estimated["interval"];
}

/** Jobs of older versions have no final evaluation. Their curve stands in for it from this share of the rounds on. */
const NEARLY_TRAINED = 0.75;
/** Of each kind of job, the newest ones that are looked at. */
const MAX_JOBS = 8;

export type ReleasingJobs = Pick<AllJobs, "completed" | "show">;

/** The newest first. */
export function completedJobs(
	jobs: ReleasingJobs,
	isWanted: (spec: Specification) => boolean,
): Promise<JobDetail[]> {
	return Promise.all(
		jobs
			.completed(isWanted)
			.slice(0, MAX_JOBS)
			.map((job) => jobs.show({ job })),
	);
}

/** @param training with rounds under a coordinator: the figures of gossip are a site's own */
export async function releasesOf(training: JobDetail, jobs: ReleasingJobs): Promise<Release[]> {
	const { set } = (training.spec as unknown as Specification).data;
	const evaluations = await completedJobs(
		jobs,
		(spec) => spec.data.set === set && traitsOf(spec).evaluates?.models[0]?.job === training.id,
	);
	const releases: Release[] = evaluations.flatMap(({ id, answer }) => {
		const measures = (answer as Figures | undefined)?.measures;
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

/** The one with the narrowest interval. @param precision of the training's rounds */
export function sharpest(
	releases: readonly Release[],
	precision: ReleasePrecision,
): Required<Release> | undefined {
	const width = ({ interval: [low, high] }: Estimated) => high - low;
	return releases
		.map((release) => ({ ...releasedResult(release.value, precision), ...release }))
		.sort((a, b) => width(a) - width(b))[0];
}
