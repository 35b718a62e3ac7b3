/**
 * Sums under multiparty BFV (Mouchet et al., Multiparty Homomorphic Encryption from
 * Ring-Learning-with-Errors, 2021). Each party holds an additive share of the secret key s = s_1 + .. + s_n,
 * which is never assembled.
 *
 * ```
 * a                               uniform, derived from a public seed
 * b = sum of b_i = a s_i + e_i    the public key is (b, a)
 * (b u + e + m, a u + e')         one party's ciphertext; all are summed to (c_0, c_1)
 * noise - c_1 s_i                 one decryption share; c_0 plus all shares is the sum of all m, plus noise
 * ```
 *
 * Even a malicious coalition of all other parties learns only the sum, provided that it cannot choose its b_i
 * after seeing the honest party's. A party multiplies only c_1 by its secret, and every party proves that its
 * b_i and its contribution to c_1 are well formed (commonFactor.ts). Besides the sum, a decryption share
 * therefore leaks only secret-dependent noise. For 128 parties, that noise is below 2^63 except with
 * probability 2^-60, even if half of them send the worst values they can prove. Flooding with 121-bit uniform
 * noise brings all coefficients jointly within statistical distance 2^-40 of those for any other secrets. A
 * wrong c_0 or decryption share produces a wrong sum or a decryption failure.
 *
 * Each m is a vector of residues (residues.ts), so the plaintext of a sum depends only on the totals.
 *
 * This argument covers only sums of fresh ciphertexts. Never decrypt anything else with this key, and never
 * decrypt a sum twice.
 */
import type { Ciphertext, Evaluator, Plaintext } from "node-seal";
import { viewBytes } from "../encoding/byteParts.ts";
import { AlthingError } from "../error.ts";
import { createPartyError } from "../partyFault.ts";
import { randomBytes } from "../primitives/random.ts";
import { CoefficientRing, ciphertextBytes, coefficientCount, type Polynomial } from "./coefficientRing.ts";
import { CommonFactor, MAX_ERROR, proofBytes, type SampleSecrets } from "./commonFactor.ts";
import type { SecurityBits } from "./parameters.ts";
import { decodeResidues, encodeResidues, modulusAt } from "./residues.ts";

/** The maximum number of parties that share one key. */
export const MAX_KEY_PARTS = 128;
const FLOOD_BITS = 121;
/** Bounds the noise of a decrypted sum: every party's flooding noise, plus one bit for all other noise. */
const NOISE_BITS = FLOOD_BITS + Math.log2(MAX_KEY_PARTS) + 1;

/** The public parameters that all parties agree on before key generation. They must be fresh for each key. */
export interface KeyContext {
	readonly securityBits: SecurityBits;
	/** 32 bytes. */
	readonly common: Uint8Array;
}

/** A message with its proof of well-formedness. */
export interface Proven {
	readonly content: Uint8Array;
	readonly proof: Uint8Array;
}

/** Returns the size of a ciphertext with its proof. */
export function provenBytes(securityBits: SecurityBits): number {
	return ciphertextBytes(securityBits) + proofBytes(coefficientCount(securityBits));
}

/** One party's share of the secret key. It exists only in this object. */
export class KeyPart {
	readonly #ring: CoefficientRing;
	readonly #evaluator: Evaluator;
	/** The negated secret. */
	readonly #secret: Plaintext;
	/** The input to {@link PublicKeyOfAll}. Reveal it only after every party has chosen its own. */
	readonly publicPart: Proven;

	/** @param place this party's index */
	static async create({ securityBits, common }: KeyContext, place: number): Promise<KeyPart> {
		return new KeyPart(await CoefficientRing.open(securityBits), common, place);
	}

	private constructor(ring: CoefficientRing, common: Uint8Array, place: number) {
		const { seal, context } = ring.opened;
		this.#ring = ring;
		this.#evaluator = new seal.Evaluator(context);
		const a = new CommonFactor(ring, common);
		const secrets = freshSecrets(ring);
		const sample = a.sampleOf(secrets);
		const proof = a.prove(sample, secrets, contextOf("key", place));
		this.#secret = ring.plaintextOf(secrets.factor.map((value) => -value));
		this.publicPart = { content: viewBytes(sample), proof };
		erase(secrets);
		a.free();
	}

	/**
	 * Returns this party's decryption share of a sum. All shares together decrypt it, so send it only to the
	 * sum's recipients.
	 * @param sum from {@link PublicKeyOfAll.sum}, which verifies its inputs
	 */
	decryptPart(sum: Uint8Array): Uint8Array {
		const product = this.#ring.read(sum);
		this.#evaluator.multiplyPlainInplace(product, this.#secret);
		const [, part] = this.#ring.polynomialsOf(product);
		product.delete();
		this.#ring.flood(part, FLOOD_BITS);
		return viewBytes(part);
	}

	/** Erases the key share. */
	free(): void {
		this.#secret.setZero();
		this.#secret.delete();
		this.#evaluator.delete();
	}
}

/** The collective public key. */
export class PublicKeyOfAll {
	readonly #ring: CoefficientRing;
	readonly #evaluator: Evaluator;
	readonly #place: number;
	readonly #a: CommonFactor;
	readonly #key: Ciphertext;

	/**
	 * @param parts every party's public part, by index
	 * @param place this party's index
	 * @throws AlthingError `encryption.malformed`, `encryption.unproven`, see {@link readFrom}
	 */
	static async create(
		{ securityBits, common }: KeyContext,
		parts: readonly Proven[],
		place: number,
	): Promise<PublicKeyOfAll> {
		return new PublicKeyOfAll(await CoefficientRing.open(securityBits), common, parts, place);
	}

	private constructor(ring: CoefficientRing, common: Uint8Array, parts: readonly Proven[], own: number) {
		if (parts.length > MAX_KEY_PARTS)
			throw new AlthingError("encryption.malformed", `A key can have at most ${MAX_KEY_PARTS} shares.`);
		this.#ring = ring;
		this.#place = own;
		this.#a = new CommonFactor(ring, common);
		this.#evaluator = new ring.opened.seal.Evaluator(ring.opened.context);
		const sum = addPolynomials(ring, parts, ({ content, proof }, place) => {
			const part = ring.readPolynomial(content);
			if (place !== own) this.#a.check(part, proof, contextOf("key", place));
			return part;
		});
		this.#key = ring.ciphertextOf(sum, this.#a.polynomial);
	}

	/** The number of values in a ciphertext. */
	get length(): number {
		return this.#ring.degree;
	}

	/**
	 * @param residues up to {@link length} residues, each below its modulus (residues.ts)
	 * @throws AlthingError `encryption.too_large`
	 */
	encrypt(residues: BigUint64Array): Proven {
		const ring = this.#ring;
		const plain = encodeResidues(ring, residues);
		const secrets = freshSecrets(ring);
		const factor = ring.plaintextOf(secrets.factor);
		ring.add(plain, ring.polynomialOf(errorsOf(ring)));
		const noised = ring.ciphertextOf(plain, ring.polynomialOf(secrets.errors));
		const encrypted = new ring.opened.seal.Ciphertext();
		this.#evaluator.multiplyPlain(this.#key, factor, encrypted);
		this.#evaluator.addInplace(encrypted, noised);
		const [, sample] = ring.polynomialsOf(encrypted);
		const content = ring.write(encrypted);
		plain.fill(0n);
		factor.setZero();
		for (const one of [factor, noised, encrypted]) one.delete();
		const proof = this.#a.prove(sample, secrets, contextOf("numbers", this.#place));
		erase(secrets);
		return { content, proof };
	}

	/**
	 * Verifies and sums the ciphertexts, then doubles the sum because the proofs cover only doubled samples.
	 * @param ciphertexts one per party, by index
	 * @throws AlthingError `encryption.malformed`, `encryption.unproven`, see {@link readFrom}
	 */
	sum(ciphertexts: readonly Proven[]): Uint8Array {
		const { seal, context } = this.#ring.opened;
		const sum = new seal.Ciphertext(context);
		sum.resize(2);
		try {
			for (const [place, { content, proof }] of ciphertexts.entries())
				readFrom(place, () => {
					const one = this.#ring.read(content);
					try {
						// Check the polynomial as SEAL parsed it, because its format allows several encodings.
						const [, sample] = this.#ring.polynomialsOf(one);
						// Check before adding: SEAL throws if ciphertexts cancel, without identifying the sender.
						if (place !== this.#place) this.#a.check(sample, proof, contextOf("numbers", place));
						this.#evaluator.addInplace(sum, one);
					} finally {
						one.delete();
					}
				});
			this.#evaluator.addInplace(sum, sum);
			return this.#ring.write(sum);
		} finally {
			sum.delete();
		}
	}

	free(): void {
		this.#key.delete();
		this.#a.free();
		this.#evaluator.delete();
	}
}

/**
 * Decrypts the sums of the residues, each modulo its modulus.
 * @param sum from {@link PublicKeyOfAll.sum}
 * @param parts every party's {@link KeyPart.decryptPart}, by index
 * @throws AlthingError `encryption.malformed`, see {@link readFrom}; `encryption.noise_exhausted` if a share
 *   is missing or belongs to another key or sum
 */
export async function openSum(
	securityBits: SecurityBits,
	sum: Uint8Array,
	parts: readonly Uint8Array[],
): Promise<BigUint64Array> {
	const ring = await CoefficientRing.open(securityBits);
	const summed = ring.read(sum);
	const [left] = ring.polynomialsOf(summed);
	summed.delete();
	ring.add(
		left,
		addPolynomials(ring, parts, (part) => ring.readPolynomial(part)),
	);
	const doubled = decodeResidues(ring, left, NOISE_BITS);
	if (doubled === undefined)
		throw new AlthingError(
			"encryption.noise_exhausted",
			"The sum cannot be decrypted: a decryption share is missing, or belongs to another sum or key.",
		);
	// Divide by two modulo an odd number.
	return doubled.map((twice, i) => (twice % 2n === 0n ? twice : twice + modulusAt(i)) / 2n);
}

function addPolynomials<Part>(
	ring: CoefficientRing,
	parts: readonly Part[],
	read: (part: Part, place: number) => Polynomial,
): Polynomial {
	const sum: Polynomial = new BigUint64Array(ring.degree * ring.primes.length);
	for (const [place, part] of parts.entries())
		ring.add(
			sum,
			readFrom(place, () => read(part, place)),
		);
	return sum;
}

/**
 * Attributes a parsing or verification error to the party at `place`.
 * @throws AlthingError with that index in `facts.places`
 */
export function readFrom<Result>(place: number, read: () => Result): Result {
	try {
		return read();
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		const fault = { before: "The data from", after: `is unusable: ${error.message}` };
		throw createPartyError(error.code, [place], fault);
	}
}

/**
 * The session needs no mention here: every proof hashes the common polynomial, which is fresh for each key.
 */
function contextOf(what: "key" | "numbers", place: number): Uint8Array {
	return new TextEncoder().encode(`${what} ${place}`);
}

function freshSecrets(ring: CoefficientRing): SampleSecrets {
	return { factor: ternaryOf(ring), errors: errorsOf(ring) };
}

function erase({ factor, errors }: SampleSecrets): void {
	factor.fill(0);
	errors.fill(0);
}

/** Samples coefficients uniformly from -1, 0 and 1. */
function ternaryOf({ degree }: CoefficientRing): Int32Array {
	const values = new Int32Array(degree);
	for (let at = 0; at < degree;)
		for (const byte of randomBytes(degree - at)) if (byte < 255) values[at++] = (byte % 3) - 1;
	return values;
}

/**
 * Samples errors as SEAL does: a centered binomial distribution over 21 bit pairs, with standard deviation
 * 3.24.
 */
function errorsOf({ degree }: CoefficientRing): Int32Array {
	const bits = new Uint32Array(randomBytes(8 * degree).buffer as ArrayBuffer);
	const unused = 32 - MAX_ERROR;
	return Int32Array.from(
		{ length: degree },
		(_, i) => ones((bits[2 * i] as number) >>> unused) - ones((bits[2 * i + 1] as number) >>> unused),
	);
}

function ones(bits: number): number {
	const pairs = bits - ((bits >>> 1) & 0x55555555);
	const fours = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
	return (((fours + (fours >>> 4)) & 0x0f0f0f0f) * 0x01010101) >>> 24;
}
