/**
 * BFV with coefficient (not slot) encoding of integers modulo 2^48, in which one polynomial product yields
 * many inner products. SEAL's interface exposes neither plaintext coefficients nor ciphertext polynomials, so
 * this file reads and writes its serialization format (serialization.h, plaintext.h, ciphertext.h). The SEAL
 * version is pinned, and a test checks the format.
 */
import type { Ciphertext, Plaintext } from "node-seal";
import { viewBytes } from "../encoding/byteParts.ts";
import { AlthingError } from "../error.ts";
import { randomBytes } from "../primitives/random.ts";
import { degreeFor, type SecurityBits } from "./parameters.ts";
import { CIPHERTEXT_HEADER, type Opened, openContext, primesOf, readCiphertext } from "./seal.ts";

/** Plaintext arithmetic is modulo 2^48. */
export const PLAIN_BITS = 48;
const PLAIN_MODULUS = 2n ** BigInt(PLAIN_BITS);
const PRIME_BITS = [60, 60, 60, 38];
/**
 * The number of primes in a ciphertext's modulus. The last prime is only for key switching, which is not
 * used.
 */
const PRIMES = PRIME_BITS.length - 1;
/** The size in bytes of a serialized plaintext's header. */
export const PLAINTEXT_HEADER = 88;

/** Coefficients modulo the first prime, then modulo the second, and so on. */
export type Polynomial = BigUint64Array<ArrayBuffer>;

/** Returns the number of coefficients in a plaintext. */
export function coefficientCount(securityBits: SecurityBits): number {
	return degreeFor(securityBits, PRIME_BITS);
}

export function ciphertextBytes(securityBits: SecurityBits): number {
	return CIPHERTEXT_HEADER + 2 * PRIMES * 8 * coefficientCount(securityBits);
}

export class CoefficientRing {
	readonly opened: Opened;
	/** The number of coefficients in a polynomial. */
	readonly degree: number;
	/** The primes whose product is the ciphertext modulus. */
	readonly primes: readonly bigint[];
	readonly #header: Uint8Array;

	static async open(securityBits: SecurityBits): Promise<CoefficientRing> {
		const degree = coefficientCount(securityBits);
		const sizes = { degree, primeBits: PRIME_BITS, plainModulus: PLAIN_MODULUS };
		return new CoefficientRing(await openContext({ securityBits, ...sizes }), degree);
	}

	private constructor(opened: Opened, degree: number) {
		this.opened = opened;
		this.degree = degree;
		this.primes = primesOf(opened);
		const empty = new opened.seal.Ciphertext(opened.context);
		empty.resize(2);
		this.#header = (empty.saveToArray(opened.seal.ComprModeType.none) as Uint8Array).slice(
			0,
			CIPHERTEXT_HEADER,
		);
		empty.delete();
	}

	/**
	 * Encodes signed integers as a plaintext.
	 * @param placeOf maps a value's index to its coefficient's index
	 * @throws AlthingError `encryption.too_long`
	 */
	plaintextOf(values: Float64Array | Int32Array, placeOf: (i: number) => number = (i) => i): Plaintext {
		if (values.length > this.degree || !values.every(Number.isSafeInteger))
			throw new AlthingError(
				"encryption.too_long",
				`A plaintext must consist of at most ${this.degree} integers.`,
			);
		const coefficients = new BigUint64Array(this.degree);
		for (let i = 0; i < values.length; i++)
			coefficients[placeOf(i)] = BigInt.asUintN(PLAIN_BITS, BigInt(values[i] as number));
		return this.plaintext(coefficients);
	}

	/** @param coefficients one value below 2^48 for every coefficient */
	plaintext(coefficients: BigUint64Array): Plaintext {
		const bytes = new Uint8Array(PLAINTEXT_HEADER + coefficients.byteLength);
		const view = new DataView(bytes.buffer);
		const header = (at: number) => {
			view.setUint16(at, 0xa15e, true);
			view.setUint8(at + 2, 16);
			view.setUint8(at + 3, 4);
			view.setUint8(at + 4, 1);
			view.setBigUint64(at + 8, BigInt(bytes.length - at), true);
		};
		header(0);
		view.setBigUint64(48, BigInt(coefficients.length), true);
		view.setFloat64(56, 1, true);
		header(64);
		view.setBigUint64(80, BigInt(coefficients.length), true);
		bytes.set(viewBytes(coefficients), PLAINTEXT_HEADER);
		const plain = new this.opened.seal.Plaintext();
		plain.loadFromArray(this.opened.context, bytes);
		bytes.fill(0);
		return plain;
	}

	coefficientsOf(plain: Plaintext): BigUint64Array {
		const bytes = plain.saveToArray(this.opened.seal.ComprModeType.none) as Uint8Array;
		const values = new BigUint64Array(this.degree);
		viewBytes(values).set(bytes.subarray(PLAINTEXT_HEADER));
		return values;
	}

	/** Uniform modulo 2^48. */
	uniform(): BigUint64Array {
		const words = new BigUint64Array(randomBytes(8 * this.degree).buffer as ArrayBuffer);
		for (let i = 0; i < words.length; i++) words[i] = (words[i] as bigint) & (PLAIN_MODULUS - 1n);
		return words;
	}

	/**
	 * Parses a received ciphertext.
	 * @throws AlthingError `encryption.malformed` if it is invalid, or has the wrong size or parameters
	 */
	read(bytes: Uint8Array): Ciphertext {
		requireSize(bytes, this.#bytesOf(PRIMES), "A ciphertext");
		return readCiphertext(this.opened, bytes, PRIMES);
	}

	/** @throws AlthingError `encryption.malformed` if the input is too long for a public key */
	requireKeySize(publicKey: Uint8Array): void {
		requireSize(publicKey, this.#bytesOf(PRIMES + 1), "A public key");
	}

	write(ciphertext: Pick<Ciphertext, "saveToArray">): Uint8Array {
		return ciphertext.saveToArray(this.opened.seal.ComprModeType.none) as Uint8Array;
	}

	/** Serializes two polynomials as a ciphertext, in the format of {@link write}. */
	written(first: Polynomial, second: Polynomial): Uint8Array {
		const bytes = new Uint8Array(CIPHERTEXT_HEADER + first.byteLength + second.byteLength);
		bytes.set(this.#header);
		bytes.set(viewBytes(first), CIPHERTEXT_HEADER);
		bytes.set(viewBytes(second), CIPHERTEXT_HEADER + first.byteLength);
		return bytes;
	}

	/** @param second may be zero, which {@link read} would reject */
	ciphertextOf(first: Polynomial, second: Polynomial): Ciphertext {
		const ciphertext = new this.opened.seal.Ciphertext();
		ciphertext.loadFromArray(this.opened.context, this.written(first, second));
		return ciphertext;
	}

	polynomialsOf(ciphertext: Ciphertext): readonly [Polynomial, Polynomial] {
		const bytes = this.write(ciphertext);
		const length = 8 * this.degree * PRIMES;
		const [first, second] = [0, 1].map((place) => {
			const from = CIPHERTEXT_HEADER + place * length;
			return new BigUint64Array(bytes.slice(from, from + length).buffer as ArrayBuffer);
		});
		return [first as Polynomial, second as Polynomial];
	}

	/** @throws AlthingError `encryption.malformed` if the bytes are not a {@link Polynomial} */
	readPolynomial(bytes: Uint8Array): Polynomial {
		const polynomial = new BigUint64Array(bytes.slice().buffer.slice(0, bytes.length - (bytes.length % 8)));
		const isOne =
			bytes.length === 8 * this.degree * PRIMES &&
			this.primes.every((prime, k) =>
				polynomial.subarray(k * this.degree, (k + 1) * this.degree).every((word) => word < prime),
			);
		if (!isOne)
			throw new AlthingError("encryption.malformed", "The received bytes are not a valid polynomial.");
		return polynomial;
	}

	/** Converts small signed coefficients to a polynomial. */
	polynomialOf(coefficients: Int32Array): Polynomial {
		const polynomial: Polynomial = new BigUint64Array(this.degree * this.primes.length);
		for (const [k, prime] of this.primes.entries())
			for (let i = 0; i < this.degree; i++) {
				const value = BigInt(coefficients[i] as number);
				polynomial[k * this.degree + i] = value < 0n ? prime + value : value;
			}
		return polynomial;
	}

	/** Multiplies by x^power, for a power below twice the degree (x^degree = -1). */
	shifted(polynomial: Polynomial, power: number): Polynomial {
		const { degree } = this;
		const result: Polynomial = new BigUint64Array(polynomial.length);
		for (const [k, prime] of this.primes.entries())
			for (let i = 0; i < degree; i++) {
				const value = polynomial[k * degree + i] as bigint;
				const at = (i + power) % (2 * degree);
				if (at < degree) result[k * degree + at] = value;
				else result[k * degree + at - degree] = value === 0n ? value : prime - value;
			}
		return result;
	}

	/** Adds `other` to `polynomial` in place. */
	add(polynomial: Polynomial, other: Polynomial): void {
		for (const [k, prime] of this.primes.entries())
			for (let i = k * this.degree; i < (k + 1) * this.degree; i++) {
				const sum = (polynomial[i] as bigint) + (other[i] as bigint);
				polynomial[i] = sum < prime ? sum : sum - prime;
			}
	}

	/**
	 * Adds uniform flooding noise below 2^bits in place, to hide the noise left by computation.
	 * @param bits 64 to 128
	 */
	flood(polynomial: Polynomial, bits: number): void {
		const words = new BigUint64Array(randomBytes(16 * this.degree).buffer as ArrayBuffer);
		for (let i = 0; i < this.degree; i++) {
			const high = BigInt.asUintN(bits - 64, words[2 * i] as bigint);
			const noise = (high << 64n) | (words[2 * i + 1] as bigint);
			for (const [k, prime] of this.primes.entries()) {
				const at = k * this.degree + i;
				polynomial[at] = ((polynomial[at] as bigint) + noise) % prime;
			}
		}
	}

	#bytesOf(primes: number): number {
		return 8 * 2 * this.degree * primes + 200;
	}
}

function requireSize(bytes: Uint8Array, most: number, what: string): void {
	if (bytes.length <= most) return;
	throw new AlthingError(
		"encryption.malformed",
		`${what} has ${bytes.length} bytes; the maximum is ${most}.`,
	);
}
