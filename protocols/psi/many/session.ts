/** A multi-party PSI session: its parties, their session keys and their pairwise secrets. */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { type PeerId, type SigningKey, verifySignature } from "#crypto/primitives/identity.ts";
import { type AgreementKey, agree, deriveKey, isLowOrder } from "#crypto/primitives/keyAgreement.ts";
import type { Card } from "./messages.ts";

export function cardOf(self: SigningKey, plan: Uint8Array, nonce: Uint8Array, publicKey: Uint8Array): Card {
	return { nonce, publicKey, signature: self.sign(signedPart(plan, { nonce, publicKey })) };
}

/** Verifies a card's signature, which stops the hub from substituting its own key. */
export function isCardOf(peer: PeerId, plan: Uint8Array, card: Card): boolean {
	return !isLowOrder(card.publicKey) && verifySignature(peer, signedPart(plan, card), card.signature);
}

export function isSameCard(a: Card | undefined, b: Card | undefined): boolean {
	return a !== undefined && b !== undefined && equalBytes(a.signature, b.signature);
}

function signedPart(plan: Uint8Array, { nonce, publicKey }: Omit<Card, "signature">): Uint8Array {
	return hashFields("althing/psi-card/1", plan, nonce, publicKey);
}

/** @param cards the parties' cards, by party index */
export function sessionOf(plan: Uint8Array, attempt: number, cards: readonly Card[]): Uint8Array {
	return hashFields("althing/psi-session/2", plan, attempt, ...cards.map(({ signature }) => signature));
}

/**
 * Derives a 32-byte session secret with each other party. Each secret is bound to its pair. Otherwise, a
 * party that copies another's public key could make two secrets equal, and they would cancel.
 * @param place this party's index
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
