/**
 * Private set intersection: two organizations learn which keys they have in common, and of the others nothing but about
 * how many there are. This is one organization's side of it; keys and points are elsewhere (src/techniques/psi/workerTasks.ts).
 *
 * ```ts
 * const intersection = new SetIntersection({ self, parties, planHash, recipients, ... });
 * perform(intersection.start(now));
 * perform(intersection.receive(from, decodePsiMessage(bytes), now));
 * // on output { kind: "done" }: the list is on the disk of who learns it
 * ```
 */
export type {
	Commitment,
	ExchangeSecrets,
	InterruptedExchange,
	PairMachine,
	PsiOptions,
	PsiOutput,
	PsiTask,
	PsiTaskResult,
} from "./contract.ts";
export { SetIntersection } from "./intersection.ts";
export { CHUNK_KEYS, decodePsiMessage, encodePsiMessage, type PsiMessage } from "./messages.ts";
export { TransferIntersection, type TransferResult, type TransferTask } from "./transfer/intersection.ts";
export { paidAnswerIn, standingIn } from "./writeAhead.ts";
