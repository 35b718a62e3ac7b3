/**
 * Secure multi-party computation (MPC), from the side of one party. These state machines synchronize the
 * parties on one attempt at each stage, exchange messages in turns, store shares before opening them, and
 * deliver the outputs. The arithmetic is in src/techniques/mpc/execution.
 *
 * ```ts
 * const job = new MpcJob({ self, parties, stages, planHash, recipients, ... });
 * perform(job.start(now));
 * perform(job.receive(from, decodeMpcMessage(bytes), now, blob));
 * Output { kind: "opened", result } carries what this party learned; { kind: "done" } ends the job.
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
export { roundBytesNeeded, roundsIn } from "./rounds/writeAhead.ts";
export { bytesNeeded, type StoredStage, standingIn } from "./writeAhead.ts";
