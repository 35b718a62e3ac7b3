/**
 * Adds plaintexts and flooding noise directly to serialized SEAL ciphertexts (serialization.h, ciphertext.h,
 * plaintext.h), because SEAL's own plaintext addition takes as long as the rest of an encryption. The SEAL
 * version is pinned, and a test detects format changes.
 */
import type { Plaintext } from "node-seal";
import { viewBytes } from "../../encoding/byteParts.ts";
import { PLAINTEXT_HEADER } from "../../homomorphic/coefficientRing.ts";
import { CIPHERTEXT_HEADER, type Opened, primesOf } from "../../homomorphic/seal.ts";
import { randomBytes } from "../../primitives/random.ts";
import { MAX_ELEMENTS, residueKernel } from "./residueKernel.ts";

const POLYNOMIAL_BYTES = 8 * MAX_ELEMENTS;

/** A prime of the ciphertexts' modulus q. */
interface Level {
	readonly prime: bigint;
	readonly inverse: number;
	/** q / t modulo the prime, rounded down. */
	readonly scale: bigint;
}

export class PlaintextScaling {
	readonly #opened: Opened;
	readonly #levels: readonly Level[];
	/** (q mod t) / t */
	readonly #rest: number;

	/** @param plainPrime t, below 2^52 */
	constructor(opened: Opened, plainPrime: bigint) {
		const primes = primesOf(opened);
		const modulus = primes.reduce((product, prime) => product * prime);
		this.#opened = opened;
		this.#rest = Number(modulus % plainPrime) / Number(plainPrime);
		this.#levels = primes.map((prime) => ({
			prime,
			inverse: 1 / Number(prime),
			scale: (modulus / plainPrime) % prime,
		}));
	}

	/**
	 * Adds round(q / t * plaintext) in place, with an error of at most 2.
	 * @param ciphertext serialized, at the highest modulus level
	 */
	add(ciphertext: Uint8Array, plain: Plaintext): void {
		const { kernel, residues } = residueKernel();
		const saved = plain.saveToArray(this.#opened.seal.ComprModeType.none) as Uint8Array;
		viewBytes(residues).set(saved.subarray(PLAINTEXT_HEADER));
		this.#each(ciphertext, ({ prime, inverse, scale }) =>
			kernel.accumulate(MAX_ELEMENTS, scale, Number(scale) * inverse, this.#rest, prime, inverse),
		);
	}

	/** Adds uniform flooding noise below 2^125 in place. */
	flood(ciphertext: Uint8Array): void {
		const { kernel, elements } = residueKernel();
		const noise = randomBytes(2 * POLYNOMIAL_BYTES);
		for (let i = 15; i < noise.length; i += 16) (noise[i] as number) &= 0x1f;
		viewBytes(elements).set(noise);
		this.#each(ciphertext, ({ prime, inverse }) => {
			kernel.reduce(MAX_ELEMENTS, 16, prime, inverse, 2 ** 32 * inverse);
			kernel.accumulate(MAX_ELEMENTS, 1n, inverse, 0, prime, inverse);
		});
	}

	/** Applies `accumulate` to the ciphertext's first polynomial, once for each prime. */
	#each(ciphertext: Uint8Array, accumulate: (level: Level) => void): void {
		const polynomial = viewBytes(residueKernel().polynomial);
		for (const [i, level] of this.#levels.entries()) {
			const at = CIPHERTEXT_HEADER + i * POLYNOMIAL_BYTES;
			polynomial.set(ciphertext.subarray(at, at + POLYNOMIAL_BYTES));
			accumulate(level);
			ciphertext.set(polynomial, at);
		}
	}
}
