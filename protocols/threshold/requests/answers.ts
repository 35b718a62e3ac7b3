/**
 * Signed answers from holders, and proofs that an answer is invalid. An honest holder signs only valid
 * answers, and produces a signature share only for a commitment list that includes its own, so it cannot be
 * framed.
 */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { type PeerId, type SigningKey, verifySignature } from "#crypto/primitives/identity.ts";
import { isOpeningShare } from "#crypto/threshold/encryption.ts";
import { type Keyset, publicKey } from "#crypto/threshold/keyset.ts";
import { isSignatureShare, type NonceCommitment } from "#crypto/threshold/signing.ts";
import { isValueShare } from "#crypto/threshold/uniqueValue.ts";
import type { Fault } from "../../contract.ts";
import type { Answer } from "./messages.ts";
import { type KeyUse, PURPOSE_OF, useIdOf } from "./uses.ts";

/** The request that an answer responds to. */
export interface Question {
	readonly keyset: Keyset;
	readonly use: KeyUse;
	/** The commitments of all signers. Empty except for signatures. */
	readonly commitments: readonly NonceCommitment[];
}

export function signAnswer(question: Question, answer: Answer, self: SigningKey): Uint8Array {
	return self.sign(answerHash(question, answer));
}

/** Whether the holder signed this answer to this request. */
export function isSignedAnswer(
	question: Question,
	answer: Answer,
	holder: PeerId,
	signature: Uint8Array,
): boolean {
	return verifySignature(holder, answerHash(question, answer), signature);
}

/** Whether an answer was made with the holder's share of the key. */
export function isRightAnswer(
	{ keyset, use, commitments }: Question,
	answer: Answer,
	holder: PeerId,
): boolean {
	const index = keyset.holders.indexOf(holder) + 1;
	if (index === 0) return false;
	if (use.kind === "signature") {
		const session = { keyset, commitments, message: use.statement };
		return answer.kind === "signature" && isSignatureShare(session, index, answer.share);
	}
	if (answer.kind !== "element") return false;
	const share = { index, value: answer.value, proof: answer.proof };
	return use.kind === "opening"
		? isOpeningShare(keyset, use.description, use.capsule, share)
		: isValueShare(keyset, use.name, share);
}

/** The fault of a holder whose answer is signed and wrong. */
export function wrongAnswer(
	{ use, commitments }: Question,
	answer: Answer,
	holder: PeerId,
	signature: Uint8Array,
): Fault {
	return {
		peer: holder,
		code: "threshold.wrong_share",
		message: `A holder of the federation's key signed an invalid share of ${NAMES[use.kind]}.`,
		proof: true,
		evidence: [encodeCanonical({ use, commitments: [...commitments], answer, signature } as never)],
	};
}

const NAMES: Readonly<Record<KeyUse["kind"], string>> = {
	signature: "a signature",
	opening: "a decryption",
	value: "a value",
};

function answerHash({ keyset, use, commitments }: Question, answer: Answer): Uint8Array {
	return hashFields(
		"althing/threshold/answer/1",
		publicKey(keyset, PURPOSE_OF[use.kind]),
		keyset.epoch,
		useIdOf(use),
		encodeCanonical(commitments as never),
		encodeCanonical(answer as never),
	);
}
