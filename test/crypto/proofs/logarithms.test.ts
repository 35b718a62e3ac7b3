import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ristretto255_hasher } from "@noble/curves/ed25519.js";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import {
	type Element,
	GENERATOR,
	hashToElement,
	IDENTITY,
	multiply,
	multiplyBase,
	randomScalar,
	type Scalar,
	scalarOf,
} from "#crypto/primitives/ristretto255.ts";
import {
	EQUAL_LOGARITHMS_PROOF_BYTES,
	proveEqualLogarithms,
	verifyEqualLogarithms,
} from "#crypto/proofs/equalLogarithms.ts";
import { type Field, Transcript } from "#crypto/proofs/transcript.ts";
import { sampleSize } from "../../sampleSize.ts";

const transcript = () => new Transcript("test").absorb("session 1", "sender 1");
const H = hashToElement("test/base");

describe("the proof of a logarithm", () => {
	it("convinces for the secret, base, session and sender that it was made for", () => {
		const secret = randomScalar();
		const images = [multiplyBase(secret)];
		const about = { transcript: transcript(), bases: [GENERATOR], images };
		const proof = proveEqualLogarithms({ transcript: transcript(), secret, bases: [GENERATOR] });
		expect(verifyEqualLogarithms({ ...about, proof })).toBe(true);
		expect(verifyEqualLogarithms({ ...about, bases: [H], proof })).toBe(false);
		expect(verifyEqualLogarithms({ ...about, images: [H], proof })).toBe(false);
		for (const other of [
			new Transcript("test").absorb("session 2", "sender 1"),
			new Transcript("test").absorb("session 1", "sender 2"),
			new Transcript("test").absorb("session 1sender 1"),
			new Transcript("other").absorb("session 1", "sender 1"),
		])
			expect(verifyEqualLogarithms({ ...about, transcript: other, proof })).toBe(false);
	});
});

describe("the proof of equal logarithms", () => {
	const secret = randomScalar();
	const bases = [GENERATOR, H, hashToElement("test/base", 2)];
	const images = bases.map((base) => multiply(secret, base));
	const proof = proveEqualLogarithms({ transcript: transcript(), secret, bases });
	const verify = (changed: object) =>
		verifyEqualLogarithms({ transcript: transcript(), bases, images, proof, ...changed });

	it("convinces, and not of other images", () => {
		expect(proof.length).toBe(EQUAL_LOGARITHMS_PROOF_BYTES);
		expect(verify({})).toBe(true);
		expect(verify({ images: images.with(1, multiply(randomScalar(), H)) })).toBe(false);
		expect(verify({ images: images.toReversed() })).toBe(false);
		expect(verify({ images: images.slice(1) })).toBe(false);
		expect(verify({ images: [], bases: [] })).toBe(false);
	});

	it("refuses neutral elements, bytes that are none, and scalars beyond the order", () => {
		expect(verify({ images: images.with(0, IDENTITY) })).toBe(false);
		expect(verify({ bases: bases.with(2, new Uint8Array(32).fill(1)) })).toBe(false);
		expect(verify({ proof: new Uint8Array(64).fill(255) })).toBe(false);
		expect(verify({ proof: new Uint8Array(64) })).toBe(false);
		expect(verify({ proof: proof.slice(1) })).toBe(false);
		expect(() => proveEqualLogarithms({ transcript: transcript(), secret: scalarOf(0), bases })).toThrow();
	});

	it("refuses a proof with any byte changed", async () => {
		await fc.assert(
			fc.property(fc.nat(proof.length - 1), fc.integer({ min: 1, max: 255 }), (at, by) => {
				expect(verify({ proof: proof.with(at, (proof[at] as number) ^ by) })).toBe(false);
			}),
			{ numRuns: sampleSize(64) },
		);
	});

	it("is the published one where the challenge is (RFC 9497)", () => {
		const file = join(import.meta.dirname, "../../vectors/rfc9497-voprf/ristretto255-sha512.json");
		const { skSm, pkSm, vectors } = JSON.parse(readFileSync(file, "utf8"));
		for (const vector of vectors) {
			const key = fromHex(pkSm);
			const [M, Z] = composites(key, fromHex(vector.BlindedElement), fromHex(vector.EvaluationElement));
			const published = { transcript: new PublishedTranscript(fromHex(vector.ProofRandomScalar)) };
			const made = proveEqualLogarithms({ ...published, secret: fromHex(skSm), bases: [GENERATOR, M] });
			expect(toHex(made)).toBe(vector.Proof);
			expect(
				verifyEqualLogarithms({ ...published, bases: [GENERATOR, M], images: [key, Z], proof: made }),
			).toBe(true);
		}
	});
});

const CONTEXT = "OPRFV1-\u0001-ristretto255-SHA512";

/** RFC 9497, section 2.2.1: the challenge over the key, both composites and both commitments. */
class PublishedTranscript extends Transcript {
	readonly #nonce: Scalar;
	readonly #elements: Element[] = [];

	constructor(nonce: Scalar) {
		super("published");
		this.#nonce = nonce;
	}

	override fork(): Transcript {
		return new PublishedTranscript(this.#nonce);
	}

	override absorb(...fields: Field[]): this {
		this.#elements?.push(...fields.filter((field) => field instanceof Uint8Array));
		return this;
	}

	override nonce(): Scalar {
		return this.#nonce.slice();
	}

	override challenge(): Scalar {
		const [key, , Z, M, ...commitments] = this.#elements as [Element, Element, Element, Element];
		return publishedScalar(prefixed(key, M, Z, ...commitments), "Challenge");
	}
}

/** RFC 9497, section 2.2.1, ComputeComposites for one pair. */
function composites(key: Element, C: Element, D: Element): [Element, Element] {
	const seed = createHash("sha512")
		.update(prefixed(key, Buffer.from(`Seed-${CONTEXT}`)))
		.digest();
	const weight = publishedScalar(
		Buffer.concat([prefixed(seed), Uint8Array.of(0, 0), prefixed(C, D)]),
		"Composite",
	);
	return [multiply(weight, C), multiply(weight, D)];
}

/** Each field behind its length in two bytes. */
function prefixed(...fields: Uint8Array[]): Uint8Array {
	return Buffer.concat(fields.flatMap((field) => [Uint8Array.of(0, field.length), field]));
}

function publishedScalar(fields: Uint8Array, label: string): Scalar {
	const message = new Uint8Array(Buffer.concat([fields, Buffer.from(label)]));
	return scalarOf(ristretto255_hasher.hashToScalar(message, { DST: `HashToScalar-${CONTEXT}` }));
}
