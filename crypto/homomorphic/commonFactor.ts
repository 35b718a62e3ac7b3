/**
 * Ring-LWE samples a x + y over a common uniform polynomial a, with small secrets x and y, and zero-knowledge
 * proofs that a sample is well formed. Public keys and ciphertexts consist of such samples.
 *
 * The proof is a Schnorr-style protocol with rejection sampling (Lyubashevsky, Fiat-Shamir with Aborts,
 * 2009). The prover commits to w = a r + s for uniform r and s up to 2^26, and derives a challenge c, a
 * signed monomial, by hashing. It responds with r + c x and s + c y, and restarts if a response is large
 * enough to leak the secret.
 *
 * Two accepting responses for a sample b yield x and y below 2^41 with 2 b = a x + y (Benhamouda et al.,
 * Better Zero-Knowledge Proofs for Lattice Encryption, 2014). Because of this slack, callers must double
 * whatever they compute from other parties' samples.
 */
import { createCipheriv } from "node:crypto";
import type { Ciphertext, Evaluator, ParmsIdType } from "node-seal";
import { viewBytes } from "../encoding/byteParts.ts";
import { equalBytes } from "../encoding/cbor.ts";
import { AlthingError } from "../error.ts";
import { hashFields, sha256 } from "../primitives/hash.ts";
import { randomBytes } from "../primitives/random.ts";
import type { CoefficientRing, Polynomial } from "./coefficientRing.ts";

/** The largest absolute coefficient of an honest secret. */
export const MAX_ERROR = 21;
const MAX_MASK = 2 ** 26;
/** The base-2 logarithm of the work needed to guess all challenges. */
const SOUNDNESS_BITS = 128;
const HASH_BYTES = 32;

/** The secrets of a sample, with coefficients from -21 to 21. */
export interface SampleSecrets {
	readonly factor: Int32Array;
	readonly errors: Int32Array;
}

/** Returns the number of repetitions needed for soundness. Each has 2 * degree possible challenges. */
function repetitions(degree: number): number {
	return Math.ceil(SOUNDNESS_BITS / Math.log2(2 * degree));
}

/** Returns the size of a proof for polynomials of this degree. */
export function proofBytes(degree: number): number {
	return HASH_BYTES + repetitions(degree) * 2 * degree * Int32Array.BYTES_PER_ELEMENT;
}

export class CommonFactor {
	readonly polynomial: Polynomial;
	readonly #ring: CoefficientRing;
	readonly #evaluator: Evaluator;
	/** A ciphertext with the polynomial in both components, in NTT form. */
	readonly #twice: Ciphertext;
	readonly #level: ParmsIdType;

	/** @param seed 32 bytes from which the polynomial is derived */
	constructor(ring: CoefficientRing, seed: Uint8Array) {
		this.#ring = ring;
		this.#evaluator = new ring.opened.seal.Evaluator(ring.opened.context);
		this.polynomial = uniformFrom(ring, seed);
		this.#level = ring.opened.context.firstParmsId();
		this.#twice = ring.ciphertextOf(this.polynomial, this.polynomial);
		this.#evaluator.cipherTransformToNttInplace(this.#twice);
	}

	sampleOf({ factor, errors }: SampleSecrets): Polynomial {
		const plain = this.#ring.plaintextOf(factor);
		const product = new this.#ring.opened.seal.Ciphertext();
		this.#evaluator.plainTransformToNttInplace(plain, this.#level);
		this.#evaluator.multiplyPlain(this.#twice, plain, product);
		this.#evaluator.cipherTransformFromNttInplace(product);
		const [sample] = this.#ring.polynomialsOf(product);
		plain.setZero();
		plain.delete();
		product.delete();
		this.#ring.add(sample, this.#ring.polynomialOf(errors));
		return sample;
	}

	/** @param context binds the proof to one purpose */
	prove(sample: Polynomial, secrets: SampleSecrets, context: Uint8Array): Uint8Array {
		for (;;) {
			const masks = Array.from({ length: repetitions(this.#ring.degree) }, () => ({
				factor: this.#mask(),
				errors: this.#mask(),
			}));
			const challenge = this.#challenge(
				sample,
				masks.map((one) => this.sampleOf(one)),
				context,
			);
			const answers = this.#shiftsOf(challenge).flatMap((shift, i) => {
				const { factor, errors } = masks[i] as SampleSecrets;
				return [added(factor, secrets.factor, shift), added(errors, secrets.errors, shift)];
			});
			// Rejection sampling: the distribution of larger responses would depend on the secret.
			if (!answers.every((answer) => isWithin(answer, MAX_MASK - MAX_ERROR - 1))) continue;
			const proof = new Uint8Array(proofBytes(this.#ring.degree));
			proof.set(challenge);
			for (const [i, answer] of answers.entries())
				proof.set(new Uint8Array(answer.buffer), HASH_BYTES + i * answer.byteLength);
			return proof;
		}
	}

	/** @throws AlthingError `encryption.unproven` */
	check(sample: Polynomial, proof: Uint8Array, context: Uint8Array): void {
		if (proof.length === proofBytes(this.#ring.degree)) {
			const challenge = proof.subarray(0, HASH_BYTES);
			const answers = new Int32Array(proof.slice(HASH_BYTES).buffer);
			const { degree } = this.#ring;
			const answer = (i: number) => answers.subarray(i * degree, (i + 1) * degree);
			const commitments = () =>
				this.#shiftsOf(challenge).map((shift, i) => {
					const commitment = this.sampleOf({ factor: answer(2 * i), errors: answer(2 * i + 1) });
					// Shifting by the degree negates.
					this.#ring.add(commitment, this.#ring.shifted(sample, (shift + degree) % (2 * degree)));
					return commitment;
				});
			if (
				isWithin(answers, MAX_MASK) &&
				equalBytes(this.#challenge(sample, commitments(), context), challenge)
			)
				return;
		}
		throw new AlthingError("encryption.unproven", "Its proof of well-formedness is invalid.");
	}

	free(): void {
		this.#twice.delete();
		this.#level.delete();
		this.#evaluator.delete();
	}

	#challenge(sample: Polynomial, commitments: readonly Polynomial[], context: Uint8Array): Uint8Array {
		const hashes = [this.polynomial, sample, ...commitments].map((one) => sha256(viewBytes(one)));
		return hashFields("althing/sample-proof/1", context, ...hashes);
	}

	/** Returns each repetition's challenge, as the exponent of a monomial. */
	#shiftsOf(challenge: Uint8Array): readonly number[] {
		const words = new Uint16Array(challenge.slice().buffer);
		return Array.from(
			words.subarray(0, repetitions(this.#ring.degree)),
			(word) => word % (2 * this.#ring.degree),
		);
	}

	/** Samples a mask with coefficients uniform from -2^26 to 2^26 - 1. */
	#mask(): Int32Array {
		const words = new Int32Array(randomBytes(4 * this.#ring.degree).buffer as ArrayBuffer);
		const unused = 31 - Math.log2(MAX_MASK);
		for (let i = 0; i < words.length; i++) words[i] = (words[i] as number) >> unused;
		return words;
	}
}

/** a + x^shift b */
function added(a: Int32Array, b: Int32Array, shift: number): Int32Array {
	const degree = a.length;
	const result = a.slice();
	for (let i = 0; i < degree; i++) {
		const at = (i + shift) % (2 * degree);
		const value = b[i] as number;
		if (at < degree) result[at] = (result[at] as number) + value;
		else result[at - degree] = (result[at - degree] as number) - value;
	}
	return result;
}

function isWithin(values: Int32Array, most: number): boolean {
	return values.every((value) => value >= -most && value <= most);
}

function uniformFrom({ degree, primes }: CoefficientRing, seed: Uint8Array): Polynomial {
	const stream = createCipheriv("aes-256-ctr", seed, new Uint8Array(16));
	const polynomial: Polynomial = new BigUint64Array(degree * primes.length);
	for (const [k, prime] of primes.entries()) {
		const bits = prime.toString(2).length;
		for (let at = k * degree; at < (k + 1) * degree;) {
			const missing = (k + 1) * degree - at;
			const words = new BigUint64Array(new Uint8Array(stream.update(new Uint8Array(8 * missing))).buffer);
			for (const word of words) {
				const candidate = BigInt.asUintN(bits, word);
				if (candidate < prime) polynomial[at++] = candidate;
			}
		}
	}
	return polynomial;
}
