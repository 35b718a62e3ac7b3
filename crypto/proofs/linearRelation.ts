/**
 * Zero-knowledge proofs of knowledge of scalars that satisfy linear equations between group elements. This is
 * Schnorr's protocol generalized to any number of secrets and equations (Maurer, "Unifying zero-knowledge
 * proofs of knowledge", 2009).
 *
 * The soundness error is below 2^-125 per hash query in the random oracle model. A proof consists of the
 * challenge and one response per secret, as in RFC 8235 and RFC 9497.
 */
import { equalBytes } from "../encoding/cbor.ts";
import { AlthingError } from "../error.ts";
import {
	addElements,
	type Element,
	erase,
	isElement,
	isScalar,
	multiply,
	multiplyScalars,
	SCALAR_BYTES,
	type Scalar,
	subtractScalars,
} from "../primitives/ristretto255.ts";
import type { Transcript } from "./transcript.ts";

/** States that `image` is the sum of the terms, each of which is a base times one of the secrets. */
export interface Equation {
	readonly image: Element;
	readonly terms: readonly { readonly secret: number; readonly base: Element }[];
}

/**
 * Proves knowledge of secrets that satisfy the equations.
 * @param transcript bound to the purpose, session and prover; not modified
 * @param secrets canonical scalars
 * @returns 32 bytes, plus 32 per secret
 * @throws AlthingError `crypto.bad_value` for invalid elements or scalars
 */
export function proveLinearRelation(
	transcript: Transcript,
	equations: readonly Equation[],
	secrets: readonly Scalar[],
): Uint8Array {
	if (!isStatement(equations, secrets.length) || !secrets.every(isScalar))
		throw new AlthingError(
			"crypto.bad_value",
			"Cannot prove a relation that contains invalid group elements or scalars.",
		);
	const own = absorbed(transcript, equations);
	const nonces = secrets.map(() => own.nonce(...secrets));
	const challenge = own.absorb(...equations.map(({ terms }) => combined(terms, nonces))).challenge();
	const proof = new Uint8Array(SCALAR_BYTES * (secrets.length + 1));
	proof.set(challenge);
	for (const [i, secret] of secrets.entries()) {
		const product = multiplyScalars(challenge, secret);
		proof.set(subtractScalars(nonces[i] as Scalar, product), SCALAR_BYTES * (i + 1));
		erase(product);
		erase(nonces[i] as Scalar);
	}
	return proof;
}

/**
 * Verifies a proof. Returns false for malformed input and identity elements, and never throws.
 * @param secrets the number of secrets in the equations
 */
export function verifyLinearRelation(
	transcript: Transcript,
	equations: readonly Equation[],
	secrets: number,
	proof: Uint8Array,
): boolean {
	if (!isStatement(equations, secrets) || proof.length !== SCALAR_BYTES * (secrets + 1)) return false;
	const scalars = Array.from({ length: secrets + 1 }, (_, i) =>
		proof.slice(SCALAR_BYTES * i, SCALAR_BYTES * (i + 1)),
	);
	if (!scalars.every(isScalar)) return false;
	const [challenge, ...responses] = scalars as [Scalar, ...Scalar[]];
	const commitments = equations.map(({ image, terms }) =>
		addElements(combined(terms, responses), multiply(challenge, image)),
	);
	const expected = absorbed(transcript, equations)
		.absorb(...commitments)
		.challenge();
	return equalBytes(expected, challenge);
}

/** Rejects identity elements, which would make an equation trivial. */
function isStatement(equations: readonly Equation[], secrets: number): boolean {
	return (
		equations.length > 0 &&
		equations.every(
			({ image, terms }) =>
				isElement(image) &&
				terms.length > 0 &&
				terms.every(({ secret, base }) => secret < secrets && isElement(base)),
		)
	);
}

/** The challenge covers the whole statement. Otherwise, a prover could choose an image to fit a proof. */
function absorbed(transcript: Transcript, equations: readonly Equation[]): Transcript {
	const own = transcript.fork().absorb("linear relation", equations.length);
	for (const { image, terms } of equations)
		own.absorb(image, ...terms.flatMap(({ secret, base }) => [secret, base]));
	return own;
}

function combined(terms: Equation["terms"], scalars: readonly Scalar[]): Element {
	return terms.map(({ secret, base }) => multiply(scalars[secret] as Scalar, base)).reduce(addElements);
}
