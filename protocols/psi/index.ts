/**
 * Two-party private set intersection (PSI), as one party's state machine. The parties learn their intersection and
 * the length of each other's padded list. The work on keys and points is in src/techniques/psi/workerTasks.ts.
 *
 * ```ts
 * const intersection = new SetIntersection({ self, parties, planHash, recipients, ... });
 * perform(intersection.start(now));
 * perform(intersection.receive(from, decodePsiMessage(bytes), now));
 * // on output { kind: "done" }: each recipient has stored the intersection
 * ```
 */
export type {
	Commitment,
	ExchangeSecrets,
	InterruptedExchange,
	PsiOptions,
	PsiOutput,
	PsiTask,
	PsiTaskResult,
} from "./contract.ts";
export { SetIntersection } from "./intersection.ts";
export { CHUNK_KEYS, decodePsiMessage, encodePsiMessage, type PsiMessage } from "./messages.ts";
export { standingIn } from "./writeAhead.ts";
