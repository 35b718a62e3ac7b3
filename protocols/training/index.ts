/**
 * The federated training protocol, as each participant runs it.
 *
 * In every round, each participant contributes a masked vector, with noise if the job is differentially
 * private. BFT consensus decides on one sum. Only that sum is unmasked, and every node applies it locally.
 * The next round's decision names the result that it starts from, which certifies that result. If the
 * coordinator crashes or misbehaves, the next in line takes over.
 * @example
 * ```ts
 * const job = new TrainingJob({ self, federationId, jobId, electorate, initialState, ... });
 * perform(job.start(now));
 * perform(job.receive(from, decodeTrainingMessage(bytes), now, blob));
 * // on output { kind: "round", content }: a checkpoint; on { kind: "done" }: the end
 * ```
 */

export { CertifiedRounds } from "./certifiedRounds.ts";
export { blobsNamed, blobsNeeded, type NamedBlob } from "./checkpoint.ts";
export type {
	JobParticipants,
	ResultSplit,
	TrainingJobOptions,
	TrainingOutput,
	TrainingTask,
	TrainingTaskResult,
} from "./contract.ts";
export { ResultReceiver } from "./delivery/receiver.ts";
export { TrainingJob } from "./job.ts";
export { hashOfState, type JobState, type StoredState, storedState } from "./jobState.ts";
export { decodeTrainingMessage, encodeTrainingMessage, type TrainingMessage } from "./messages.ts";
export { recordsThatCount } from "./recordsThatCount.ts";
export { type RoundResult, resultHash } from "./result.ts";
