/**
 * Chooses the protocol for a job that this organization proposes, from cost estimates for the current
 * federation on this machine.
 */

import {
	AUTOMATIC,
	anyReading,
	type Circumstances,
	type OpenJob,
	protocolOf,
} from "../../src/catalog/protocolChoice.ts";
import {
	type ResolvedSpecification,
	resolveSpecification,
	techniqueNamedBy,
} from "../../src/catalog/specification.ts";
import { ALL_TECHNIQUES } from "../../src/catalog/techniques.ts";
import type { Participation } from "../../src/jobs/participation.ts";
import type { JobPlan, JobPlanRequest } from "../api/jobs/jobs.ts";
import { requireCharter } from "./admission/charterFloor.ts";
import { withSumProtection } from "./admission/sumProtection.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import { proposedJob } from "./proposedJob.ts";
import type { LocalWork } from "./tasks/localWork.ts";

/** Assumed link properties. Bandwidth is never measured, and round trip time only to connected members. */
const UNKNOWN_LINK = { roundTripMs: 40, megabitsPerSecond: 100 } as const;
/** The assumed size if this organization does not have the dataset. */
const UNKNOWN_RECORDS = 10_000;

type Given = Omit<JobPlanRequest, "spec">;

/** A job as it would be proposed now, with all members taking part. */
export interface ProposedTraining {
	readonly spec: ResolvedSpecification;
	readonly who: Participation;
	/** Notices about the job's settings. */
	readonly notices: string[];
}

export class Protocols {
	readonly #options: Pick<JobsOptions, "charter" | "datasets" | "network" | "log">;
	readonly #work: LocalWork;

	constructor(options: Pick<JobsOptions, "charter" | "datasets" | "network" | "log">, work: LocalWork) {
		this.#options = options;
		this.#work = work;
	}

	/**
	 * Resolves an automatic protocol choice to the fastest protocol.
	 * @throws AlthingError `job.invalid`, `job.below_privacy_floor`
	 */
	async chooseProtocol(job: OpenJob): Promise<OpenJob> {
		if (protocolOf(job) !== AUTOMATIC) return job;
		const protocol = await this.#work.quickestProtocol(job, this.#circumstances(job, {}));
		this.#options.log.info({ protocol, job: job.name }, "protocol chosen for a job");
		return { ...job, protocol };
	}

	/** @throws AlthingError `job.invalid`, `job.below_privacy_floor` */
	async compared(job: OpenJob, given: Given): Promise<JobPlan> {
		const training = await this.training(job);
		const circumstances = this.#circumstances(job, given, training?.who);
		const protocols = training ? [] : await this.#work.compareProtocols(job, circumstances);
		const { who, link, records } = circumstances;
		const quickest = protocols.find((one) => "seconds" in one)?.protocol;
		const said = protocolOf(job);
		return {
			...(said === AUTOMATIC || training ? { protocol: quickest } : { protocol: String(said) }),
			isChosen: said === AUTOMATIC,
			participants: who.participants,
			records,
			...link,
			protocols: [...protocols],
			...(training?.notices.length ? { notices: training.notices } : {}),
		};
	}

	/**
	 * Resolves a training job; undefined for other techniques.
	 * @throws AlthingError `job.invalid`, `job.below_privacy_floor`
	 */
	async training(job: OpenJob): Promise<ProposedTraining | undefined> {
		if (!ALL_TECHNIQUES.some(({ name, trains }) => trains && name === techniqueNamedBy(job)))
			return undefined;
		const { charter, datasets } = this.#options;
		const named = await datasets.attachedJobs.models.named(job);
		const { spec: proposed, notices } = proposedJob(named, charter(), this.#options);
		const own = datasets.get(proposed.data.set)?.description;
		const spec = withSumProtection(resolveSpecification(proposed, own), charter());
		return { spec, who: requireCharter(spec, charter()), notices };
	}

	#circumstances(job: OpenJob, { records, ...link }: Given, known?: Participation): Circumstances {
		const { charter, datasets, network } = this.#options;
		// The plan and the chosen protocol reveal something about the size, so use the public size.
		const own = datasets.forAdmission(String((job.data as { readonly set?: unknown } | undefined)?.set));
		const rules = charter();
		const who = known ?? requireCharter(anyReading(job, own?.description, rules.members.length), rules);
		const roundTrips = network
			.peers()
			.flatMap(({ connected, rttMs }) => (connected && rttMs !== undefined ? [rttMs] : []));
		return {
			who,
			link: {
				roundTripMs:
					link.roundTripMs ?? (roundTrips.length > 0 ? Math.max(...roundTrips) : UNKNOWN_LINK.roundTripMs),
				megabitsPerSecond: link.megabitsPerSecond ?? UNKNOWN_LINK.megabitsPerSecond,
			},
			records: records ?? (own === undefined ? UNKNOWN_RECORDS : own.trainingRows + own.heldOutRows),
			description: own?.description,
		};
	}
}
