/**
 * Computing on shares: organizations work out a result of all their records together, and none of them sees anything
 * else. This is one party's side of it: which attempt at a stage all are in, whose turn it is, what is stored before it
 * counts, and who learns the outputs. The vectors are elsewhere (src/techniques/mpc/execution).
 *
 * ```ts
 * const job = new MpcJob({ self, parties, stages, planHash, recipients, ... });
 * perform(job.start(now));
 * perform(job.receive(from, decodeMpcMessage(bytes), now, blob));
 * // on output { kind: "opened", result }: what this party learned; on { kind: "done" }: the end
 * ```
 */
export type { MpcOptions, MpcOutput, MpcTask, MpcTaskResult } from "./contract.ts";
export { MpcJob } from "./job.ts";
export { decodeMpcMessage, encodeMpcMessage, type MpcMessage } from "./messages.ts";
export { MAX_RESTARTS, MAX_RESTARTS_AFTER_INPUTS } from "./restarts.ts";
export type { Gone } from "./rounds/abortRecovery.ts";
export type {
	AppliedRound,
	RoundOutput,
	RoundSetting,
	RoundTask,
	RoundTaskResult,
} from "./rounds/contract.ts";
export { decodeRoundMessage, encodeRoundMessage, type RoundMessage } from "./rounds/messages.ts";
export { MpcRounds } from "./rounds/rounds.ts";
export { appliedIn, roundBytesNeeded, roundsIn } from "./rounds/writeAhead.ts";
export { bytesNeeded, CompleteStages, type StoredStage, standingIn } from "./writeAhead.ts";
