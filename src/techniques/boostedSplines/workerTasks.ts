/** The worker tasks of a job that trains boosted splines. */

import { AlthingError } from "#crypto/error.ts";
import type { CodedRecords } from "../../data/dataset.ts";
import type { JobCache } from "../../jobs/jobCache.ts";
import { recordsOf } from "../../jobs/kernel/records.ts";
import type { LocalJob } from "../../jobs/localJob.ts";
import type { SumTasks } from "../../jobs/sumRounds.ts";
import { seal } from "../../privacy/kernel/sealing.ts";
import type { ResolvedSplineJob } from "./job/splineJob.ts";
import type { SplinePlan } from "./rounds/splinePlan.ts";
import { SplineRounds } from "./rounds/splineRounds.ts";

type Job = LocalJob<ResolvedSplineJob, SplinePlan>;

export function createSplineTasks(cache: JobCache): SumTasks {
	const open = async ({ spec, plan }: Job) => {
		const rounds = new SplineRounds(spec, plan);
		return {
			rounds,
			get bytes() {
				return rounds.estimateBytes(plan.rowBytes);
			},
			close: async () => {},
		};
	};
	return {
		contribute(job: Job, { state }) {
			const records = recordsOf(job);
			if (records?.kind !== "whole")
				throw new AlthingError("workers.protocol", "boosted splines need all records of a participant");
			return cache.use(
				job,
				() => open(job),
				async ({ rounds }) => {
					const membership = { peer: job.peer, withholdsRow: job.withholdsLeftOutRow === true };
					const vector = rounds.contribute(state, records.dataset as CodedRecords, membership);
					return { result: { output: seal({ vector }, []) }, transfer: [vector.buffer as ArrayBuffer] };
				},
			);
		},
		async apply(job: Job, { state, sum, survivors }) {
			if (survivors !== job.plan.participants)
				throw new AlthingError(
					"training.incomplete_sum",
					"One of the participating organizations is missing from an aggregated sum. Submit the job again.",
				);
			return cache.use(
				job,
				() => open(job),
				async ({ rounds }) => ({ result: rounds.apply(state, sum) }),
			);
		},
	};
}
