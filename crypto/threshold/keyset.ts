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

/** `signing`: FROST signatures that verify as Ed25519; `sealing`: encryption to t holders; `beacon`: values nobody can bias. */
export type Purpose = "signing" | "sealing" | "beacon";

export const PURPOSES: readonly Purpose[] = ["signing", "sealing", "beacon"];

/** Where each purpose's commitments live. */
export const GROUPS: Readonly<Record<Purpose, Group>> = {
	signing: EDWARDS25519,
	sealing: RISTRETTO255,
	beacon: RISTRETTO255,
};

/** What everybody knows of a key in one epoch. */
export interface Keyset {
	/** Counts up with every decision. */
	readonly epoch: number;
	/** The version of the charter whose members hold it. */
	readonly charterVersion: number;
	/** t: so many holders can use the key, one less learns nothing. */
	readonly threshold: number;
	/** Sorted; the first has index 1. */
	readonly holders: readonly PeerId[];
	readonly commitments: Commitments;
}

/** By purpose: commitments to a polynomial's coefficients, lowest first; of a key's, the first is the public key. */
export type Commitments = Readonly<Record<Purpose, readonly Element[]>>;
/** A secret scalar for each purpose. */
export type SecretValues = Readonly<Record<Purpose, Scalar>>;

/** One holder's secrets. */
export interface KeyShare {
	readonly epoch: number;
	/** The holder's x coordinate: its place among the holders, from 1. */
	readonly index: number;
	readonly values: SecretValues;
}

/** The public key of a purpose: 32 bytes, for `signing` an ordinary Ed25519 key. */
export function publicKey(keyset: Keyset, purpose: Purpose): Element {
	return keyset.commitments[purpose][0] as Element;
}

/**
 * A holder's share, times the generator: what its part of a signature or an opening is checked against.
 * @param index from 1 to the number of holders
 * @throws AlthingError `crypto.bad_value` when a commitment is no element of its group
 */
export function publicShare(keyset: Keyset, purpose: Purpose, index: number): Element {
	if (!Number.isInteger(index) || index < 1 || index > keyset.holders.length)
		throw new RangeError(`A key of ${keyset.holders.length} holders has no share ${index}.`);
	const shares = publicShares.get(keyset.commitments[purpose]) ?? [];
	publicShares.set(keyset.commitments[purpose], shares);
	shares[index] ??= committedValue(keyset.commitments, purpose, index);
	return shares[index];
}

/** By commitments and index: every beacon is checked against the same ones. */
const publicShares = new WeakMap<readonly Element[], Element[]>();

/**
 * What a committed polynomial is at an index, times the generator.
 * @param index from 1: a small integer
 * @throws AlthingError `crypto.bad_value` when a commitment is no element of its group
 */
export function committedValue(commitments: Commitments, purpose: Purpose, index: number): Element {
	const group = GROUPS[purpose];
	return evaluateCommitments(group, decoded(purpose, commitments[purpose]), index).toBytes();
}

/** One of each purpose. */
export function forEachPurpose<T>(make: (purpose: Purpose) => T): Record<Purpose, T> {
	return { signing: make("signing"), sealing: make("sealing"), beacon: make("beacon") };
}

/** For secrets whose original is to be overwritten. */
export function copyOf(values: SecretValues): SecretValues {
	return forEachPurpose((purpose) => values[purpose].slice());
}

/** Decoded once for each list, since checks ask for many values of one polynomial. */
const decodedCommitments = new WeakMap<readonly Element[], readonly Point[]>();

function decoded(purpose: Purpose, commitments: readonly Element[]): readonly Point[] {
	let points = decodedCommitments.get(commitments);
	if (points === undefined) {
		points = commitments.map((commitment) => GROUPS[purpose].decode(commitment));
		decodedCommitments.set(commitments, points);
	}
	return points;
}
