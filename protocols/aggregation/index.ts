/**
 * Secure aggregation (Bonawitz et al. 2017, Bell et al. 2020) for cohorts of up to 1024 members.
 *
 * Each participant hides its vector under a self mask and pairwise masks, and verifiably shares the seeds.
 * Secrets are revealed only for the one sum that BFT consensus decides on. Leaders rotate and are not trusted
 * for privacy.
 *
 * @example
 * ```ts
 * const sum = new SecureSum(options);
 * perform(sum.start(now));
 * perform(sum.startFrom(hashOfTheModel, now));
 * on output { kind: "input_wanted", iteration }: charge the budget durably, then
 * perform(sum.provideInput(iteration, values, now));
 * on a message: perform(sum.receive(from, message, now, blob));
 * on output { kind: "released", sum }: done
 * ```
 *
 * See README.md for the privacy argument, and docs/reference/protocol/aggregation.md for the rules.
 */

export type { BufferRules } from "./cohort/admission.ts";
export { completeThreshold, graphSeedOf } from "./cohort/cohortGraph.ts";
export { type CohortParameters, cohortParameters, corruptionAmong } from "./cohort/cohortParameters.ts";
export { countNeeded, findShortfall, type Shortfall, type SumTerms } from "./cohort/roundNeeds.ts";
export type { AggregationConfig } from "./configuration/configuration.ts";
export { MAX_SLICES } from "./fast/messages.ts";
export { PairKeys } from "./fast/pairKeys.ts";
export { lacksKeyHolders } from "./sum/beaconKey.ts";
export type { FastOptions } from "./sum/fastPath.ts";
export { SecureSum, type SumEffects } from "./sum/secureSum.ts";
export {
	DEFAULT_TIMING,
	type LeaderTiming,
} from "./sum/sumDecision.ts";
export {
	type SumMessage,
	type SumRecord,
	sumMessages,
	sumRecordSchema,
} from "./sum/sumMessages.ts";
export type { SecureSumOptions, SessionRules } from "./sum/sumOptions.ts";
export type { SumOutput } from "./sum/sumOutput.ts";
export { type SumValue, sumValueSchema, valueHash } from "./sum/sumValue.ts";
export { buffersOf, type PieceResult, runPiece, type VectorPiece } from "./tasks/pieces.ts";
export {
	type AggregationTask,
	type AggregationTaskResult,
	aggregateInPieces,
	runAggregationTask,
} from "./tasks/tasks.ts";
export type {
	PublicComputation,
	PublicComputations,
} from "./wire/computations.ts";
export { MAX_COMPLETE_COHORT } from "./wire/limits.ts";
export { type AggregationMessage, decodeMessage, encodeMessage } from "./wire/messages.ts";
