/** Validation of the keys that time a job's rounds: buffered rounds and `aggregation.contributionTimeoutMs`. */

import type { JobSpec } from "./jobSchema.ts";
import type { PrivacyChoice } from "./privacyChoice.ts";
import type { TrainingChoice } from "./trainingChoice.ts";

/** The keys that time a job's rounds, whatever its model. */
interface RoundKeys extends Pick<JobSpec, "robustness"> {
	readonly aggregation: Pick<JobSpec["aggregation"], "contributionTimeoutMs">;
	readonly training: Pick<TrainingChoice, "schedule">;
}

/**
 * Explains why a job's rounds cannot wait for every participant's training, and what to change. Returns
 * undefined if they can.
 */
export function contributionTimeContradiction({
	aggregation,
	training,
	robustness,
}: RoundKeys): string | undefined {
	if (aggregation.contributionTimeoutMs === undefined) return undefined;
	if (training.schedule !== "synchronous")
		return `aggregation.contributionTimeoutMs requires training.schedule synchronous, because ${training.schedule} does not wait for the slowest participant. Remove it.`;
	if (robustness?.mode === "secret_sharing")
		return "aggregation.contributionTimeoutMs does not apply to rounds under MPC, which use only aggregation.phaseTimeoutMs. Remove it.";
	return undefined;
}

/** The keys that the rules below read. */
interface JobKeys {
	readonly training: TrainingChoice;
	readonly privacy: PrivacyChoice;
	readonly selection?: unknown;
	readonly compression?: unknown;
	readonly personalization?: unknown;
}

/** Returns the first conflict between buffered rounds and other keys, and how to resolve it. */
export function scheduleContradiction({ training, privacy, ...other }: JobKeys): string | undefined {
	const { schedule, bufferSize, maximumStaleness, evaluateEveryRounds } = training;
	if (schedule !== "buffered") {
		return (bufferSize ?? maximumStaleness) === undefined
			? undefined
			: "training.bufferSize and maximumStaleness require training.schedule buffered.";
	}
	if (bufferSize === undefined)
		return "training.bufferSize is required with training.schedule buffered. Set it to the number of contributions per round.";
	if (other.selection !== undefined)
		return "selection cannot be combined with training.schedule buffered, which takes the first participants that are ready. Remove one of them.";
	if (other.compression !== undefined)
		return "compression cannot be combined with training.schedule buffered, because the unsent part of an update is meant for the very next round.";
	if (other.personalization !== undefined)
		return "personalization cannot be combined with training.schedule buffered, because the local state is valid only for the round in which it was trained.";
	if (training.algorithm === "scaffold" || training.algorithm === "fednova")
		return `training.algorithm ${training.algorithm} cannot be combined with training.schedule buffered, because its corrections assume one model version. Use fedsgd, fedavg or fedprox.`;
	if (evaluateEveryRounds !== 1)
		return "training.evaluateEveryRounds must be 1 with training.schedule buffered, because a participant evaluates before it knows the round.";
	if (privacy.mechanism !== "distributed_gaussian") return undefined;
	if (privacy.correlation !== "none")
		return "privacy.correlation cannot be combined with training.schedule buffered, because a record's rounds must be fixed in advance.";
	if (privacy.clipping === "adaptive")
		return "privacy.clipping adaptive cannot be combined with training.schedule buffered, because one sum would mix updates that were clipped to different norms.";
	if (privacy.noiseSchedule !== "constant")
		return "privacy.noiseSchedule must be constant with training.schedule buffered";
	return undefined;
}
