/**
 * Proofs of discrete logarithm equality (DLEQ: Chaum and Pedersen 1992). They show that a decryption share or
 * beacon share was computed with the committed key share. One proof covers any number of bases; with a single
 * base, it is Schnorr's proof of knowledge (RFC 8235).
 */
import { type Element, multiply, SCALAR_BYTES, type Scalar } from "../primitives/ristretto255.ts";
import { type Equation, proveLinearRelation, verifyLinearRelation } from "./linearRelation.ts";
import type { Transcript } from "./transcript.ts";

export const EQUAL_LOGARITHMS_PROOF_BYTES = 2 * SCALAR_BYTES;

/**
 * Proves that each image is its base times `secret`.
 * @param transcript bound to the purpose, session and prover; not modified
 * @param bases non-identity elements, usually starting with the generator
 * @returns {@link EQUAL_LOGARITHMS_PROOF_BYTES} bytes
 * @throws AlthingError `crypto.bad_value` for invalid elements or scalars, or a zero secret
 */
export function proveEqualLogarithms(statement: {
	readonly transcript: Transcript;
	readonly secret: Scalar;
	readonly bases: readonly Element[];
}): Uint8Array {
	const { transcript, secret, bases } = statement;
	const images = bases.map((base) => multiply(secret, base));
	return proveLinearRelation(transcript, equations(bases, images), [secret]);
}

/** Verifies a proof. Returns false for malformed input and identity elements, and never throws. */
export function verifyEqualLogarithms(statement: {
	readonly transcript: Transcript;
	readonly bases: readonly Element[];
	readonly images: readonly Element[];
	readonly proof: Uint8Array;
}): boolean {
	const { transcript, bases, images, proof } = statement;
	return (
		bases.length === images.length && verifyLinearRelation(transcript, equations(bases, images), 1, proof)
	);
}

function equations(bases: readonly Element[], images: readonly Element[]): Equation[] {
	return bases.map((base, i) => ({ image: images[i] as Element, terms: [{ secret: 0, base }] }));
}
