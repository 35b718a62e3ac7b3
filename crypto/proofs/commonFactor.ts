/**
 * Batched DLEQ proofs, which show that many elements were multiplied by the secret behind one public key. A
 * single proof covers a random linear combination of them (RFC 9497, section 2.2, with 128-bit weights).
 */
import { createCipheriv } from "node:crypto";
import { decodeAddend, sumOfMultiples } from "../primitives/curve/elementSums.ts";
import { sha256 } from "../primitives/hash.ts";
import { ELEMENT_BYTES, type Element, GENERATOR, type Scalar } from "../primitives/ristretto255.ts";
import { proveEqualLogarithms, verifyEqualLogarithms } from "./equalLogarithms.ts";
import type { Transcript } from "./transcript.ts";

const WEIGHT_BYTES = 16;

interface Statement {
	/** Bound to the purpose, session and prover. It is not modified. */
	readonly transcript: Transcript;
	/** The generator times `secret`. */
	readonly publicKey: Element;
	/** Concatenated non-identity elements. The images are these times `secret`. */
	readonly bases: Uint8Array;
	readonly images: Uint8Array;
}

/**
 * Returns a proof of the same size as a single DLEQ proof.
 * @throws AlthingError `crypto.bad_value` for an invalid base
 */
export function proveCommonFactor(statement: Statement & { readonly secret: Scalar }): Uint8Array {
	const { secret, bases } = statement;
	const { transcript, weights } = bound(statement);
	const base = weightedSum(weights, bases);
	return proveEqualLogarithms({ transcript, secret, bases: [GENERATOR, base ?? new Uint8Array(32)] });
}

/** Verifies a proof. Returns false for malformed input and identity elements, and never throws. */
export function verifyCommonFactor(statement: Statement & { readonly proof: Uint8Array }): boolean {
	const { publicKey, bases, images, proof } = statement;
	if (bases.length !== images.length || bases.length % ELEMENT_BYTES !== 0) return false;
	const { transcript, weights } = bound(statement);
	const base = weightedSum(weights, bases);
	const image = weightedSum(weights, images);
	if (base === undefined || image === undefined) return false;
	const parts = { bases: [GENERATOR, base], images: [publicKey, image] };
	return verifyEqualLogarithms({ transcript, ...parts, proof });
}

/** Derives the batching weights from the full statement. */
function bound({ transcript: given, publicKey, bases, images }: Statement): {
	readonly transcript: Transcript;
	readonly weights: readonly bigint[];
} {
	const transcript = given.fork().absorb(publicKey, sha256(bases), sha256(images));
	const count = bases.length / ELEMENT_BYTES;
	const stream = createCipheriv("aes-256-ctr", transcript.challenge(), new Uint8Array(16));
	const random = new BigUint64Array(
		new Uint8Array(stream.update(new Uint8Array(count * WEIGHT_BYTES))).buffer,
	);
	const weights = Array.from(
		{ length: count },
		(_, i) => ((random[2 * i] as bigint) << 64n) | (random[2 * i + 1] as bigint),
	);
	return { transcript, weights };
}

/** Returns undefined if any element is invalid or the identity. */
function weightedSum(weights: readonly bigint[], elements: Uint8Array): Element | undefined {
	const addends = weights.map((_, i) => {
		const element = elements.subarray(i * ELEMENT_BYTES, (i + 1) * ELEMENT_BYTES);
		return element.some((byte) => byte !== 0) ? decodeAddend(element) : undefined;
	});
	return addends.includes(undefined) ? undefined : sumOfMultiples(weights, addends as never);
}
