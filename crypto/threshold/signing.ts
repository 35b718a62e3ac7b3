/**
 * Threshold signatures with FROST(Ed25519, SHA-512), RFC 9591. The result is an ordinary 64-byte Ed25519
 * signature.
 *
 * Signing takes two rounds. Each signer generates nonces and sends its {@link NonceCommitment}. It then
 * receives all signers' commitments and replies with its {@link signatureShare}. Reusing nonces would leak
 * the signer's secret, so they exist only in memory and can be taken from {@link SigningNonces} only once. A
 * signer that restarts generates new ones.
 *
 * All arithmetic uses libsodium, which is constant time for secrets and, with a hundred holders, several
 * times faster than @noble/curves. The tests compare the two.
 */
import { createHash } from "node:crypto";
import sodium from "libsodium-wrappers-sumo";
import { equalBytes } from "../encoding/cbor.ts";
import { AlthingError } from "../error.ts";
import { peerIdFromPublicKey, verifySignature } from "../primitives/identity.ts";
import { randomBytes } from "../primitives/random.ts";
import {
	addScalars,
	type Element,
	erase,
	isScalar,
	multiplyScalars,
	type Scalar,
	scalarOf,
} from "../primitives/ristretto255.ts";
import { type KeyShare, type Keyset, publicKey, publicShare } from "./keyset.ts";
import { weightsAt } from "./polynomial.ts";

/** A signer's first-round message: two 32-byte edwards25519 elements. */
export interface NonceCommitment {
	/** The signer's index in the keyset. */
	readonly index: number;
	readonly hiding: Element;
	readonly binding: Element;
}

interface Nonces {
	readonly hiding: Scalar;
	readonly binding: Scalar;
}

/** The inputs shared by all signers of one signature. */
export interface SigningSession {
	readonly keyset: Keyset;
	/** From at least t distinct holders. */
	readonly commitments: readonly NonceCommitment[];
	readonly message: Uint8Array;
}

/** The secret nonces behind one commitment, valid for a single signature. */
export class SigningNonces {
	readonly commitment: NonceCommitment;
	#nonces: Nonces | undefined;

	/**
	 * Generates the nonces, hedged with the key share (RFC 9591, section 4.1).
	 * @param random the system CSPRNG, except in tests
	 */
	constructor({ index, values }: KeyShare, random: (length: number) => Uint8Array = randomBytes) {
		const draw = () => hashToScalar("nonce", random(32), values.signing);
		const nonces = { hiding: draw(), binding: draw() };
		this.#nonces = nonces;
		this.commitment = { index, hiding: multiplyBase(nonces.hiding), binding: multiplyBase(nonces.binding) };
	}

	/**
	 * Returns the nonces and removes them from this object, whether or not signing succeeds.
	 * @throws AlthingError `threshold.nonces_used`
	 */
	take(): Nonces {
		const nonces = this.#nonces;
		if (nonces === undefined) {
			throw new AlthingError(
				"threshold.nonces_used",
				"These nonces were already used for a signature. Generate new ones.",
			);
		}
		this.#nonces = undefined;
		return nonces;
	}
}

/**
 * Returns a signer's 32-byte signature share. The nonces are consumed even on failure.
 * @throws AlthingError `threshold.nonces_used`; `threshold.bad_commitments` if there are too few valid
 *   commitments, or this signer's is missing or altered
 */
export function signatureShare(
	session: SigningSession,
	{ index, values }: KeyShare,
	signingNonces: SigningNonces,
): Scalar {
	const { commitment } = signingNonces;
	const { hiding, binding } = signingNonces.take();
	try {
		const own = session.commitments.find((one) => one.index === index);
		// The list must contain this signer's unaltered commitment, or the binding factors would not cover its
		// nonces.
		if (own === undefined || !isSame(own, commitment)) throw badCommitments();
		const { factorOf, weightOf, challenge } = preparationOf(session);
		const weighted = multiplyScalars(multiplyScalars(weightOf(index), challenge), values.signing);
		const bound = multiplyScalars(binding, factorOf(index));
		const share = addScalars(addScalars(hiding, bound), weighted);
		erase(weighted);
		erase(bound);
		return share;
	} finally {
		erase(hiding);
		erase(binding);
	}
}

/**
 * Verifies a signature share against the session and the signer's public share. Returns false for malformed
 * input.
 */
export function isSignatureShare(session: SigningSession, index: number, share: Uint8Array): boolean {
	const own = session.commitments.find((one) => one.index === index);
	if (own === undefined || !isScalar(share) || sodium.is_zero(share)) return false;
	return isShareOf(session, preparationOf(session), own, share);
}

/**
 * Whether both elements are canonical, of prime order, and not the identity. Anything else would invalidate
 * the signature.
 */
export function isNonceCommitment({ hiding, binding }: Pick<NonceCommitment, "hiding" | "binding">): boolean {
	return isElement(hiding) && isElement(binding);
}

/**
 * Combines shares into a 64-byte signature, or returns the indices of the signers whose shares are missing or
 * invalid.
 * @param shares by signer index, one for each commitment
 * @throws AlthingError `threshold.bad_commitments`
 */
export function combineSignature(
	session: SigningSession,
	shares: ReadonlyMap<number, Uint8Array>,
): { readonly signature: Uint8Array } | { readonly wrong: readonly number[] } {
	const preparation = preparationOf(session);
	const parts = session.commitments.map((own) => ({ own, share: shares.get(own.index) ?? new Uint8Array() }));
	if (parts.every(({ share }) => isScalar(share))) {
		const signature = new Uint8Array(64);
		signature.set(preparation.commitment);
		signature.set(parts.map(({ share }) => share).reduce(addScalars), 32);
		const signer = peerIdFromPublicKey(publicKey(session.keyset, "signing"));
		if (verifySignature(signer, session.message, signature)) return { signature };
	}
	const wrong = parts.filter(
		({ own, share }) =>
			!isScalar(share) || sodium.is_zero(share) || !isShareOf(session, preparation, own, share),
	);
	return { wrong: wrong.map(({ own }) => own.index) };
}

interface Preparation {
	/** R, the sum of all hiding commitments and of all binding commitments times their factors. */
	readonly commitment: Element;
	readonly factorOf: (index: number) => Scalar;
	/** The signer's Lagrange weight. */
	readonly weightOf: (index: number) => Scalar;
	readonly challenge: Scalar;
}

/** RFC 9591, sections 4.3 to 4.6. @throws AlthingError `threshold.bad_commitments` */
function preparationOf({ keyset, commitments, message }: SigningSession): Preparation {
	requireSigners(keyset, commitments);
	const key = publicKey(keyset, "signing");
	const sorted = [...commitments].sort((a, b) => a.index - b.index);
	const encoded = sorted.flatMap(({ index, hiding, binding }) => [scalarOf(index), hiding, binding]);
	const bound = [key, hash("msg", message), hash("com", ...encoded)];
	const factors = new Map(
		sorted.map(({ index }) => [index, hashToScalar("rho", ...bound, scalarOf(index))] as const),
	);
	const factorOf = (index: number) => factors.get(index) as Scalar;
	const commitment = sorted.map((one) => boundCommitment(one, factorOf(one.index))).reduce(add);
	const challenge = reduce(createHash("sha512").update(commitment).update(key).update(message).digest());
	const indices = sorted.map(({ index }) => index);
	const weights = weightsAt(0, indices);
	const weightOf = (index: number) => weights[indices.indexOf(index)] as Scalar;
	return { commitment, factorOf, weightOf, challenge };
}

function requireSigners(keyset: Keyset, commitments: readonly NonceCommitment[]): void {
	const indices = new Set(commitments.map(({ index }) => index));
	const areHolders = [...indices].every(
		(index) => Number.isInteger(index) && index >= 1 && index <= keyset.holders.length,
	);
	const areEnough = indices.size >= keyset.threshold && indices.size === commitments.length;
	if (!areHolders || !areEnough || !commitments.every(isNonceCommitment)) throw badCommitments();
}

/** Checks a signature share: z G = D + rho E + c lambda Y. */
function isShareOf(
	session: SigningSession,
	preparation: Preparation,
	own: NonceCommitment,
	share: Scalar,
): boolean {
	const { factorOf, weightOf, challenge } = preparation;
	const weight = multiplyScalars(challenge, weightOf(own.index));
	const key = multiply(weight, publicShare(session.keyset, "signing", own.index));
	return equalBytes(multiplyBase(share), add(boundCommitment(own, factorOf(own.index)), key));
}

function boundCommitment({ hiding, binding }: NonceCommitment, factor: Scalar): Element {
	return add(hiding, multiply(factor, binding));
}

function isSame(a: NonceCommitment, b: NonceCommitment): boolean {
	return a.index === b.index && equalBytes(a.hiding, b.hiding) && equalBytes(a.binding, b.binding);
}

function badCommitments(): AlthingError {
	return new AlthingError(
		"threshold.bad_commitments",
		"The nonce commitments must be valid, unmodified, and from enough distinct holders of this key.",
	);
}

const CONTEXT = "FROST-ED25519-SHA512-v1";

function hash(purpose: string, ...parts: Uint8Array[]): Uint8Array {
	const hashing = createHash("sha512").update(CONTEXT).update(purpose);
	for (const part of parts) hashing.update(part);
	return hashing.digest();
}

function hashToScalar(purpose: string, ...parts: Uint8Array[]): Scalar {
	return reduce(hash(purpose, ...parts));
}

function reduce(wide: Uint8Array): Scalar {
	return sodium.crypto_core_ed25519_scalar_reduce(wide);
}

function isElement(bytes: Uint8Array): boolean {
	return bytes.length === 32 && sodium.crypto_core_ed25519_is_valid_point(bytes);
}

function multiplyBase(scalar: Scalar): Element {
	return sodium.crypto_scalarmult_ed25519_base_noclamp(scalar);
}

function multiply(scalar: Scalar, element: Element): Element {
	return sodium.crypto_scalarmult_ed25519_noclamp(scalar, element);
}

function add(a: Element, b: Element): Element {
	return sodium.crypto_core_ed25519_add(a, b);
}
