/** Signs the statements of a decision again, for every protocol that contains one. */
import { type SignedStatement, type Slot, signStatement } from "#protocols/decision/index.ts";
import type { Signer } from "../../harness/target.ts";

/** @param slotOf the slot that a message belongs to */
export function decisionSigner<Message>(slotOf: (message: Message) => Slot): Signer<Message> {
	return ({ statement }: Omit<SignedStatement, "signature">, key, message) =>
		signStatement(key, slotOf(message), statement).signature;
}
