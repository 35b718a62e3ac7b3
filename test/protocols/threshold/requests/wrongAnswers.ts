/** What a third party does with the evidence of a wrong answer. */
import { z } from "zod";
import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Keyset } from "#crypto/threshold/keyset.ts";
import { isRightAnswer, isSignedAnswer } from "#protocols/threshold/requests/answers.ts";
import { answerSchema, commitmentSchema } from "#protocols/threshold/requests/messages.ts";
import { keyUseSchema } from "#protocols/threshold/requests/uses.ts";
import { signatureBytes } from "#protocols/wire.ts";

const evidenceSchema = z.strictObject({
	use: keyUseSchema,
	commitments: z.array(commitmentSchema),
	answer: answerSchema,
	signature: signatureBytes,
});

/**
 * Whether a fault's evidence proves the holder's misbehavior. Anyone with that epoch's keyset can check it.
 */
export function provesWrongAnswer(keyset: Keyset, holder: PeerId, evidence: Uint8Array): boolean {
	let value: unknown;
	try {
		value = decodeCanonical(evidence);
	} catch {
		return false;
	}
	const parsed = evidenceSchema.safeParse(value);
	if (!parsed.success) return false;
	const { use, commitments, answer, signature } = parsed.data;
	const question = { keyset, use, commitments };
	return isSignedAnswer(question, answer, holder, signature) && !isRightAnswer(question, answer, holder);
}
