/** Distributed generation, resharing, renewal and repair of the federation's threshold key. See README.md. */
export { type KeyTask, type KeyTaskResult, runKeyTask } from "./combination.ts";
export type { AppliedRequest } from "./consent.ts";
export { decodeKeyMessage, encodeKeyMessage, type KeyMessage } from "./messages.ts";
export type { CurrentKey, KeyOutput } from "./outputs.ts";
export { refreshMs } from "./plan.ts";
export { newKeyOrder } from "./succession.ts";
export { type KeyView, ThresholdKeys } from "./thresholdKeys.ts";
export { decodeKeyWriteAhead } from "./writeAhead.ts";
