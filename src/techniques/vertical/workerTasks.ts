/**
 * The worker tasks of split learning: this organization's contribution, and the public step after each sum.
 */

import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { prepare } from "../../data/schema.ts";
import type { CachedJob, JobCache } from "../../jobs/jobCache.ts";
import { recordsOf } from "../../jobs/kernel/records.ts";
import type { LocalJob, LocalOutcome } from "../../jobs/localJob.ts";
import type {
	AppliedSum,
	ApplyTask,
	ContributeTask,
	LocalContribution,
	SumTasks,
} from "../../jobs/sumRounds.ts";
import { sealByProtocol } from "../../privacy/kernel/sealing.ts";
import { decodeOwnPart, encodeOwnPart } from "./ownPart.ts";
import { hasClasses, VerticalParty } from "./party.ts";
import type { VerticalPlan } from "./verticalPlan.ts";
import { applyVerticalRelease } from "./verticalRelease.ts";
import type { VerticalJob } from "./verticalSpec.ts";
import { decodeVerticalState, encodeVerticalState } from "./verticalState.ts";

type Job = LocalJob<VerticalJob, VerticalPlan>;

/** A cached party with its records loaded in the aligned order. */
interface OpenParty extends CachedJob {
	readonly party: VerticalParty;
}

export function verticalWorkerTasks(sites: JobCache): SumTasks {
	return {
		contribute: (job: Job, { round, state, own }: ContributeTask): Promise<LocalOutcome<LocalContribution>> =>
			sites.use(
				job,
				async () => openParty(job),
				async ({ party }) => {
					const before = own === undefined ? undefined : decodeOwnPart(own);
					const { vector, part, participations } = party.contribute(
						round,
						decodeVerticalState(state),
						before,
					);
					const output = sealByProtocol({ vector }, party.samplerDistance);
					return {
						result: { output, own: encodeOwnPart(part), participations },
						transfer: [vector.buffer as ArrayBuffer],
					};
				},
			),
		async apply(
			{ spec, plan }: Job,
			{ round, state, sum, survivors }: ApplyTask,
		): Promise<LocalOutcome<AppliedSum>> {
			const before = decodeVerticalState(state);
			const released = applyVerticalRelease({ spec, plan, round, state: before, sum, survivors });
			return { result: { state: encodeVerticalState(released.state), metrics: { ...released.metrics } } };
		},
	};
}

function openParty(job: Job): OpenParty {
	const { spec, plan, description, submitted: holdsLabels } = job;
	const records = recordsOf(job);
	if (holdsLabels && !hasClasses(description, spec.data.classes)) {
		throw new AlthingError(
			"vertical.other_classes",
			"This organization submitted the job, so its dataset must have the labels, with the job's classes in the same order. Register the data with a schema that lists these classes, and submit again.",
		);
	}
	if (records?.kind !== "whole" || records.digest === undefined)
		throw new AlthingError("workers.protocol", "a vertical job needs its records in the common order");
	const { digest } = records;
	const dataset = prepare(records.dataset, description);
	return {
		party: new VerticalParty({ spec, plan, dataset, digest, holdsLabels, random: randomBytes }),
		bytes: dataset.features.byteLength + dataset.labels.byteLength,
		close: async () => {},
	};
}
