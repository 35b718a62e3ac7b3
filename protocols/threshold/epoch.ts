/** A certified key epoch: the key's commitments and the dealings that they were combined from. */

import { z } from "zod";
import { encodeCanonical, equalBytes } from "../../crypto/encoding/cbor.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { ELEMENT_BYTES, type Scalar } from "../../crypto/primitives/ristretto255.ts";
import { areCommitments, areValuesOf, combineValues } from "../../crypto/threshold/dealing.ts";
import {
	type Commitments,
	forEachPurpose,
	type Keyset,
	type SecretValues,
} from "../../crypto/threshold/keyset.ts";
import { weightsAt } from "../../crypto/threshold/polynomial.ts";
import { certificateSchema, isCertified, type QuorumRule, type Slot } from "../decision/index.ts";
import { DEFAULT_MAX_MEMBERS } from "../federation/charter/rules.ts";
import { type Charter, type CharterChain, electorateOf } from "../federation/index.ts";
import { bytesUpTo, hashBytes, peerId } from "../wire.ts";
import { confirmationsFor, type KeyPlan, planSchema, thresholdOf } from "./plan.ts";

export const MAX_HOLDERS = DEFAULT_MAX_MEMBERS;

/** The concatenated commitments of one purpose. */
const elements = bytesUpTo(ELEMENT_BYTES * MAX_HOLDERS);
export const packedCommitmentsSchema = z.strictObject({
	signing: elements,
	sealing: elements,
	beacon: elements,
});
type PackedCommitments = z.infer<typeof packedCommitmentsSchema>;

export const epochRecordSchema = z.strictObject({
	plan: planSchema,
	/** Sorted by dealer. */
	dealings: z.array(z.strictObject({ dealer: peerId, hash: hashBytes })).max(MAX_HOLDERS),
	commitments: packedCommitmentsSchema,
});

export const certifiedEpochSchema = z.strictObject({
	record: epochRecordSchema,
	certificate: certificateSchema,
});

export type EpochRecord = z.infer<typeof epochRecordSchema>;
export type CertifiedEpoch = z.infer<typeof certifiedEpochSchema>;

/** An epoch whose certificate has been verified. */
export interface KnownEpoch {
	readonly certified: CertifiedEpoch;
	readonly hash: Uint8Array;
	readonly generation: number;
	readonly keyset: Keyset;
	/** The Unix time at which this node learned of the epoch. */
	readonly sinceMs: number;
}

export function recordHash(record: EpochRecord): Uint8Array {
	return sha256(encodeCanonical(["althing/key-epoch/1", record]));
}

/** Returns the consensus instance in which a charter version's members decide an epoch. */
export function epochSlot(
	federationId: string,
	{ charterVersion, epoch }: Pick<KeyPlan, "charterVersion" | "epoch">,
): Slot {
	return { scope: federationId, subject: "key", instance: `${charterVersion}/${epoch}` };
}

export function confirmationRule(charter: Charter): QuorumRule {
	const needed = confirmationsFor(charter);
	return (signers) => signers.size >= needed;
}

export function packCommitments(commitments: Commitments): PackedCommitments {
	return forEachPurpose((purpose) => new Uint8Array(Buffer.concat(commitments[purpose] as Uint8Array[])));
}

/** Splits packed commitments without validating them; see `areCommitments`. */
export function unpackCommitments(packed: PackedCommitments): Commitments {
	return forEachPurpose((purpose) =>
		Array.from({ length: Math.ceil(packed[purpose].length / ELEMENT_BYTES) }, (_, k) =>
			packed[purpose].slice(k * ELEMENT_BYTES, (k + 1) * ELEMENT_BYTES),
		),
	);
}

function keysetOf(charter: Charter, { plan }: EpochRecord, commitments: Commitments): Keyset {
	return {
		epoch: plan.epoch,
		charterVersion: plan.charterVersion,
		threshold: plan.threshold,
		holders: charter.members.map(({ peer }) => peer),
		commitments,
	};
}

/**
 * Verifies an epoch's certificate. `succession.ts` and `combination.ts` check whether the epoch itself is
 * valid.
 * @returns undefined if the members of its charter version did not certify it
 */
export function verifyEpoch(
	chain: CharterChain,
	certified: CertifiedEpoch,
	sinceMs: number,
): KnownEpoch | undefined {
	const { record, certificate } = certified;
	const { plan } = record;
	const charter = chain.at(plan.charterVersion);
	const hash = recordHash(record);
	const { statement } = certificate;
	if (statement.kind !== "final" || !equalBytes(statement.value, hash)) return undefined;
	if (charter === undefined || plan.threshold !== thresholdOf(charter)) return undefined;
	if (!areSorted(record.dealings.map(({ dealer }) => dealer))) return undefined;
	const slot = epochSlot(chain.federationId, plan);
	if (!isCertified(electorateOf(charter).members, confirmationRule(charter), slot, certificate))
		return undefined;
	const commitments = unpackCommitments(record.commitments);
	if (!areCommitments(commitments, plan.threshold)) return undefined;
	const keyset = keysetOf(charter, record, commitments);
	return { certified, hash, generation: plan.generation, keyset, sinceMs };
}

/**
 * Whether epoch `a` supersedes `b`. Two charter versions may each decide an epoch concurrently, and the later
 * version wins.
 */
export function isLater(a: Pick<KeyPlan, "charterVersion" | "epoch">, b: typeof a | undefined): boolean {
	if (b === undefined || a.charterVersion !== b.charterVersion)
		return a.charterVersion > (b?.charterVersion ?? 0);
	return a.epoch > b.epoch;
}

/** Whether the peers are sorted and distinct. */
export function areSorted(peers: readonly PeerId[]): boolean {
	return peers.every((peer, i) => i === 0 || peer > (peers[i - 1] as PeerId));
}

/** Returns a holder's index, from 1, or 0 for a non-holder. */
export function indexOf(keyset: Pick<Keyset, "holders">, peer: PeerId): number {
	return keyset.holders.indexOf(peer) + 1;
}

/**
 * Computes a holder's share of an epoch from its dealt values.
 * @param previous the epoch that was reshared; undefined for a new key
 * @param valuesOf returns this holder's values from the dealing with this hash
 * @returns undefined if values are missing or do not match the commitments
 */
export function shareOf(
	record: EpochRecord,
	commitments: Commitments,
	previous: Keyset | undefined,
	index: number,
	valuesOf: (dealer: PeerId, hash: Uint8Array) => SecretValues | undefined,
): SecretValues | undefined {
	const values = record.dealings.map(({ dealer, hash }) => valuesOf(dealer, hash));
	if (!values.every((one) => one !== undefined)) return undefined;
	if (previous !== undefined && record.dealings.some(({ dealer }) => indexOf(previous, dealer) === 0))
		return undefined;
	const share = combineValues(values, weightsOf(record.dealings, previous));
	return areValuesOf(commitments, index, share) ? share : undefined;
}

/** Returns the Lagrange weights for a resharing, or undefined for a new key, which is a plain sum. */
export function weightsOf(
	dealings: readonly { readonly dealer: PeerId }[],
	previous: Keyset | undefined,
): Scalar[] | undefined {
	if (previous === undefined) return undefined;
	return weightsAt(
		0,
		dealings.map(({ dealer }) => indexOf(previous, dealer)),
	);
}
