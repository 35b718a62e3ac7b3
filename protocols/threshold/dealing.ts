/**
 * The wire format of a dealing. The dealer signs both the public part and each holder's values, so invalid
 * values are transferable proof of misbehavior.
 */
import { z } from "zod";
import { encodeCanonical, equalBytes } from "../../crypto/encoding/cbor.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import { type PeerId, type SigningKey, verifySignature } from "../../crypto/primitives/identity.ts";
import { areCommitments, areValuesOf, type Dealt } from "../../crypto/threshold/dealing.ts";
import { type Keyset, PURPOSES, publicShare, type SecretValues } from "../../crypto/threshold/keyset.ts";
import {
	POSSESSION_PROOF_BYTES,
	provePossession,
	verifyPossession,
} from "../../crypto/threshold/possession.ts";
import { bytes, hashBytes, peerId, signatureBytes } from "../wire.ts";
import { indexOf, packCommitments, packedCommitmentsSchema, unpackCommitments } from "./epoch.ts";
import { type KeyPlan, planSchema } from "./plan.ts";

const possessionProof = bytes(POSSESSION_PROOF_BYTES);

export const dealingSchema = z.strictObject({
	dealer: peerId,
	plan: planSchema,
	commitments: packedCommitmentsSchema,
	/** Absent in dealings of earlier releases, which stored proofs of misbehavior may contain. */
	possession: z
		.strictObject({ signing: possessionProof, sealing: possessionProof, beacon: possessionProof })
		.optional(),
	/** The signature over {@link dealingHash}. */
	signature: signatureBytes,
});

export const secretValuesSchema = z.strictObject({
	signing: bytes(32),
	sealing: bytes(32),
	beacon: bytes(32),
});

export const dealtValuesSchema = z.strictObject({
	dealing: hashBytes,
	/** The holder's index. */
	index: z.int().min(1).max(256),
	values: secretValuesSchema,
	signature: signatureBytes,
});

export type Dealing = z.infer<typeof dealingSchema>;
export type DealtValues = z.infer<typeof dealtValuesSchema>;

/** @param federationId binds the hash to one federation */
export function dealingHash(federationId: string, dealing: Omit<Dealing, "signature">): Uint8Array {
	const { dealer, plan, commitments, possession } = dealing;
	const proofs = possession === undefined ? [] : [possession];
	return sha256(
		encodeCanonical(["althing/key-dealing/1", federationId, dealer, plan, commitments, ...proofs]),
	);
}

/** Binds a dealer's proofs of possession to the federation, the dealer and the epoch, to prevent replay. */
function possessionContext(federationId: string, dealer: PeerId, plan: KeyPlan): Uint8Array {
	return sha256(encodeCanonical(["althing/key-possession/1", federationId, dealer, plan]));
}

export function signDealing(key: SigningKey, federationId: string, plan: KeyPlan, dealt: Dealt): Dealing {
	const dealing = {
		dealer: key.peer,
		plan,
		commitments: packCommitments(dealt.commitments),
		possession: provePossession(dealt, possessionContext(federationId, key.peer, plan)),
	};
	return { ...dealing, signature: key.sign(dealingHash(federationId, dealing)) };
}

export function isDealingSigned(federationId: string, dealing: Dealing): boolean {
	return verifySignature(dealing.dealer, dealingHash(federationId, dealing), dealing.signature);
}

function valuesBytes({ dealing, index, values }: Omit<DealtValues, "signature">): Uint8Array {
	return encodeCanonical(["althing/key-values/1", dealing, index, values]);
}

export function signValues(
	key: SigningKey,
	dealing: Uint8Array,
	index: number,
	values: SecretValues,
): DealtValues {
	const dealt = { dealing, index, values };
	return { ...dealt, signature: key.sign(valuesBytes(dealt)) };
}

/** Whether the dealer signed these values for this dealing. */
export function areValuesSigned(federationId: string, dealing: Dealing, dealt: DealtValues): boolean {
	return (
		equalBytes(dealt.dealing, dealingHash(federationId, dealing)) &&
		verifySignature(dealing.dealer, valuesBytes(dealt), dealt.signature)
	);
}

/**
 * Validates a signed dealing, and returns its flaw if it has one.
 * @param previous the epoch being reshared; undefined for a new key
 */
export function flawOf(
	federationId: string,
	dealing: Dealing,
	dealt: DealtValues | undefined,
	previous: Keyset | undefined,
): string | undefined {
	const commitments = unpackCommitments(dealing.commitments);
	if (!areCommitments(commitments, dealing.plan.threshold)) return "its commitments are none";
	if (previous !== undefined) {
		const index = indexOf(previous, dealing.dealer);
		// Dealing anything other than the dealer's share would change the key.
		const isOwnShare = (purpose: (typeof PURPOSES)[number]) =>
			equalBytes(commitments[purpose][0] as Uint8Array, publicShare(previous, purpose, index));
		if (index === 0 || !PURPOSES.every(isOwnShare)) return "it does not pass on the dealer's own share";
	}
	const { dealer, plan, possession } = dealing;
	const isPossessed =
		possession === undefined
			? plan.format === undefined
			: verifyPossession(commitments, possession, possessionContext(federationId, dealer, plan));
	if (!isPossessed) return "it lacks a valid proof of possession";
	if (dealt !== undefined && !areValuesOf(commitments, dealt.index, dealt.values))
		return `the values for holder ${dealt.index} do not belong to it`;
	return undefined;
}
