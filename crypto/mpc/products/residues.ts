/**
 * Converts field elements to and from residues modulo several primes (Garner 1959), so that ciphertexts with
 * 52-bit slots can multiply 127-bit elements. The integer is below the product of the primes and is
 * reconstructed as a weighted sum. The number of wraps around that product is computed in floating point, and
 * is wrong with probability below 2^-45.
 */

import { invert } from "@noble/curves/abstract/modular.js";
import { randomBytes } from "../../primitives/random.ts";
import type { Field } from "../fields/field.ts";
import { MAX_ELEMENTS, residueKernel } from "./residueKernel.ts";

/** A prime with its CRT constants. */
interface Part {
	readonly prime: bigint;
	readonly inverse: number;
	/** The inverse of the product of all other primes, modulo this one. */
	readonly factor: bigint;
}

export class Residues {
	readonly #field: Field;
	readonly #parts: readonly Part[];
	/** The weight of each scaled residue in the sum, followed by the weight of one wrap. */
	readonly #weights: readonly bigint[];

	/** @param primes below 2^52 */
	constructor(field: Field, primes: readonly bigint[]) {
		this.#field = field;
		const product = primes.reduce((all, prime) => all * prime);
		this.#parts = primes.map((prime) => ({
			prime,
			inverse: 1 / Number(prime),
			factor: invert((product / prime) % prime, prime),
		}));
		this.#weights = [...primes.map((prime) => product / prime), -product];
	}

	/**
	 * Returns the residues of the elements, by prime.
	 * @param elements up to {@link MAX_ELEMENTS}
	 */
	of(elements: BigUint64Array): BigUint64Array<ArrayBuffer>[] {
		const { kernel, elements: memory, residues } = residueKernel();
		const count = this.#field.lengthOf(elements);
		memory.set(elements);
		return this.#parts.map(({ prime, inverse }) => {
			kernel.reduce(count, 8 * this.#field.words, prime, inverse, 2 ** 32 * inverse);
			return residues.slice(0, count);
		});
	}

	/** Returns random residues, each within statistical distance 2^-76 of uniform. */
	random(count: number): BigUint64Array<ArrayBuffer>[] {
		const { kernel, elements: memory, residues } = residueKernel();
		return this.#parts.map(({ prime, inverse }) => {
			memory.set(new BigUint64Array(randomBytes(16 * count).buffer as ArrayBuffer));
			kernel.reduce(count, 16, prime, inverse, 2 ** 32 * inverse);
			return residues.slice(0, count);
		});
	}

	/**
	 * Reconstructs the integers and reduces them into the field.
	 * @param residues by prime. The integers must be masked, because wraps cannot be counted near 0.
	 */
	elements(residues: readonly BigUint64Array[]): BigUint64Array {
		const { kernel, elements: memory, residues: given, sums } = residueKernel();
		const { words } = this.#field;
		const count = residues[0]?.length ?? 0;
		const taken = () => memory.slice(0, count * words);
		memory.fill(0n);
		sums.fill(0);
		const scaled = this.#parts.map(({ prime, inverse, factor }, i) => {
			given.set(residues[i] as BigUint64Array);
			kernel.scale(count, 8 * words, factor, Number(factor) * inverse, prime, inverse);
			return taken();
		});
		kernel.wraps(count, 8 * words);
		return this.#field.combine([...scaled, taken()], this.#weights);
	}
}
