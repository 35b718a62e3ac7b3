/**
 * The public and secret parts of a federation's threshold key.
 *
 * Each purpose has an independent secret, shared with a polynomial F of degree t - 1 modulo l. The secret is
 * F(0), holder i has F(i), and the public commitments are F's coefficients times the generator. Any t holders
 * can use the key; t - 1 cannot.
 */
import type { PeerId } from "../primitives/identity.ts";
import type { Element, Scalar } from "../primitives/ristretto255.ts";
import { EDWARDS25519, evaluateCommitments, type Group, type Point, RISTRETTO255 } from "./groups.ts";

/**
 * `signing` is for FROST signatures that verify as Ed25519, `sealing` for threshold encryption, and `beacon`
 * for unbiasable randomness.
 */
export type Purpose = "signing" | "sealing" | "beacon";

export const PURPOSES: readonly Purpose[] = ["signing", "sealing", "beacon"];

/** The group of each purpose's commitments. */
export const GROUPS: Readonly<Record<Purpose, Group>> = {
	signing: EDWARDS25519,
	sealing: RISTRETTO255,
	beacon: RISTRETTO255,
};

/** The public data of a key in one epoch. */
export interface Keyset {
	/** Increases with each decided epoch. */
	readonly epoch: number;
	/** The charter version whose members hold the key. */
	readonly charterVersion: number;
	/** t, the number of holders needed to use the key. */
	readonly threshold: number;
	/** The holders, sorted. The first has index 1. */
	readonly holders: readonly PeerId[];
	readonly commitments: Commitments;
}

/**
 * For each purpose, the commitments to a polynomial's coefficients, lowest first. A key's first commitment is
 * its public key.
 */
export type Commitments = Readonly<Record<Purpose, readonly Element[]>>;
/** A secret scalar for each purpose. */
export type SecretValues = Readonly<Record<Purpose, Scalar>>;

/** One holder's secrets. */
export interface KeyShare {
	readonly epoch: number;
	/** The holder's evaluation point: its position among the holders, from 1. */
	readonly index: number;
	readonly values: SecretValues;
}

/** Returns the 32-byte public key for a purpose. For `signing`, it is an ordinary Ed25519 key. */
export function publicKey(keyset: Keyset, purpose: Purpose): Element {
	return keyset.commitments[purpose][0] as Element;
}

/**
 * Returns a holder's share times the generator, against which its signature and decryption shares are
 * verified.
 * @param index from 1 to the number of holders
 * @throws AlthingError `crypto.bad_value` for an invalid commitment
 */
export function publicShare(keyset: Keyset, purpose: Purpose, index: number): Element {
	if (!Number.isInteger(index) || index < 1 || index > keyset.holders.length)
		throw new RangeError(`A key of ${keyset.holders.length} holders has no share ${index}.`);
	const shares = publicShares.getOrInsert(keyset.commitments[purpose], []);
	shares[index] ??= committedValue(keyset.commitments, purpose, index);
	return shares[index];
}

/** Cached by commitments and index, because every beacon is verified against the same public shares. */
const publicShares = new WeakMap<readonly Element[], Element[]>();

/**
 * Evaluates a committed polynomial in the exponent.
 * @param index a small integer, from 1
 * @throws AlthingError `crypto.bad_value` for an invalid commitment
 */
export function committedValue(commitments: Commitments, purpose: Purpose, index: number): Element {
	const group = GROUPS[purpose];
	return evaluateCommitments(group, decoded(purpose, commitments[purpose]), index).toBytes();
}

/** Builds a record with one entry per purpose. */
export function forEachPurpose<T>(make: (purpose: Purpose) => T): Record<Purpose, T> {
	return { signing: make("signing"), sealing: make("sealing"), beacon: make("beacon") };
}

/** Copies secrets whose originals will be erased. */
export function copyOf(values: SecretValues): SecretValues {
	return forEachPurpose((purpose) => values[purpose].slice());
}

/** Caches decoded commitments, because verification evaluates one polynomial at many points. */
const decodedCommitments = new WeakMap<readonly Element[], readonly Point[]>();

function decoded(purpose: Purpose, commitments: readonly Element[]): readonly Point[] {
	return decodedCommitments.getOrInsertComputed(commitments, () =>
		commitments.map((commitment) => GROUPS[purpose].decode(commitment)),
	);
}
