/** A multi-party PSI session: its parties, their session keys and their pairwise secrets. */

import { equalBytes } from "../../../crypto/encoding/cbor.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { type PeerId, type SigningKey, verifySignature } from "../../../crypto/primitives/identity.ts";
import { type AgreementKey, agree, deriveKey, isLowOrder } from "../../../crypto/primitives/keyAgreement.ts";
import type { Card } from "./messages.ts";

export function cardOf(self: SigningKey, plan: Uint8Array, nonce: Uint8Array, publicKey: Uint8Array): Card {
	return { nonce, publicKey, signature: self.sign(signedPart(plan, { nonce, publicKey })) };
}

/** Signed by its owner: whoever hands it on cannot put a key of its own in its place. */
export function isCardOf(peer: PeerId, plan: Uint8Array, card: Card): boolean {
	return !isLowOrder(card.publicKey) && verifySignature(peer, signedPart(plan, card), card.signature);
}

export function isSameCard(a: Card | undefined, b: Card | undefined): boolean {
	return a !== undefined && b !== undefined && equalBytes(a.signature, b.signature);
}

function signedPart(plan: Uint8Array, { nonce, publicKey }: Omit<Card, "signature">): Uint8Array {
	return hashFields("althing/psi-card/1", plan, nonce, publicKey);
}

/** @param cards by place */
export function sessionOf(plan: Uint8Array, attempt: number, cards: readonly Card[]): Uint8Array {
	return hashFields("althing/psi-session/2", plan, attempt, ...cards.map(({ signature }) => signature));
}

/**
 * 32 bytes with each other party, of this session alone. They are bound to the two: who takes another's public key for its
 * own would otherwise have two secrets alike, which add up to nothing.
 * @param place own one
 */
export function sharedSecrets(
	session: Uint8Array,
	own: AgreementKey,
	cards: readonly Card[],
	place: number,
): readonly Uint8Array[] {
	return cards.flatMap(({ publicKey }, other) => {
		if (other === place) return [];
		const two = `${Math.min(place, other)} ${Math.max(place, other)}`;
		return [deriveKey(agree(own.secret, publicKey), session, `althing shares of zero ${two}`)];
	});
}
