/** Validation of the keys that time a job's rounds: buffered rounds and `aggregation.contributionTimeoutMs`. */

import type { RoundKeys } from "./cohortTreeChoice.ts";
import type { PrivacyChoice } from "./privacyChoice.ts";
import type { TrainingChoice } from "./trainingChoice.ts";

/** Why a job's rounds cannot wait for everybody's training, and what to change; undefined if they can. */
export function contributionTimeContradiction({
	aggregation,
	training,
	robustness,
}: RoundKeys): string | undefined {
	if (aggregation.contributionTimeoutMs === undefined) return undefined;
	if (training.schedule !== "synchronous")
		return `aggregation.contributionTimeoutMs is for training.schedule synchronous: with ${training.schedule} nobody waits for the slowest; leave it out`;
	if (aggregation.cohortSize !== undefined)
		return "aggregation.contributionTimeoutMs is for one sum of all: cohorts that are quick do not wait for slow ones; leave it or aggregation.cohortSize out";
	if (robustness?.mode === "secret_sharing")
		return "aggregation.contributionTimeoutMs is for sums under masks: rounds on shares have aggregation.phaseTimeoutMs alone; leave it out";
	return undefined;
}

/** What the rules below look at of a job. */
interface JobKeys {
	readonly training: TrainingChoice;
	readonly privacy: PrivacyChoice;
	readonly selection?: unknown;
	readonly compression?: unknown;
	readonly personalization?: unknown;
}

/** The first contradiction around `training.schedule`, with the way out; undefined where there is none. */
export function scheduleContradiction({ training, privacy, ...other }: JobKeys): string | undefined {
	const { schedule, bufferSize, maximumStaleness, evaluateEveryRounds } = training;
	if (schedule !== "buffered") {
		return (bufferSize ?? maximumStaleness) === undefined
			? undefined
			: "training.bufferSize and maximumStaleness belong to training.schedule buffered";
	}
	if (bufferSize === undefined)
		return "training.bufferSize is needed with training.schedule buffered: how many contributions a round takes";
	if (other.selection !== undefined)
		return "selection contradicts training.schedule buffered, which takes whoever is ready first; leave one of them out";
	if (other.compression !== undefined)
		return "compression is not offered with training.schedule buffered: what is left out of an update is kept for the very next round";
	if (other.personalization !== undefined)
		return "personalization is not offered with training.schedule buffered: what a site keeps goes with the round that it trained for";
	if (training.algorithm === "scaffold" || training.algorithm === "fednova")
		return `training.algorithm ${training.algorithm} contradicts training.schedule buffered: its corrections belong to updates of one version; use fedsgd, fedavg or fedprox`;
	if (evaluateEveryRounds !== 1)
		return "training.evaluateEveryRounds must be 1 with training.schedule buffered: an evaluation is made before its round is known";
	if (privacy.mechanism !== "distributed_gaussian") return undefined;
	if (privacy.correlation !== "none")
		return "privacy.correlation contradicts training.schedule buffered: a record's rounds would not be fixed beforehand";
	if (privacy.clipping === "adaptive")
		return "privacy.clipping adaptive contradicts training.schedule buffered: updates of one sum would be in units of different norms";
	if (privacy.noiseSchedule !== "constant")
		return "privacy.noiseSchedule must be constant with training.schedule buffered";
	return undefined;
}
