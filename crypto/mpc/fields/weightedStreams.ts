/** Linear combinations of keystreams, read as field elements, with public weights. */
import { type Cipheriv, createCipheriv } from "node:crypto";
import { releaseMemory } from "../../encoding/releaseMemory.ts";
import type { Field } from "./field.ts";

/** The number of bytes of each stream that are buffered at a time. */
const STREAM_BYTES = 8 * 2016;
/** Weights are split into digits of this size, so that many streams can be summed before reduction. */
const DIGIT_BITS = 24n;

export interface Weights {
	/** One integer per stream. */
	readonly factors: readonly bigint[];
	/** A factor applied to the whole weighted sum. */
	readonly scale: bigint;
}

/** One sum over the streams. */
export interface StreamSum {
	readonly weights: Weights;
	/** The bits of each element to use; all by default. */
	readonly mask?: bigint;
}

/** A set of AES-256-CTR keystreams that only advance, so no output is used twice. */
export class WeightedStreams {
	readonly #field: Field;
	readonly #ciphers: readonly Cipheriv[];

	/** @param keys 32 bytes each, used for nothing else */
	constructor(field: Field, keys: readonly Uint8Array[]) {
		this.#field = field;
		this.#ciphers = keys.map((key) => createCipheriv("aes-256-ctr", key, new Uint8Array(16)));
	}

	/** Sums of the next `length` elements of all streams. */
	next<const Sums extends readonly StreamSum[]>(
		length: number,
		sums: Sums,
	): { readonly [K in keyof Sums]: BigUint64Array } {
		const field = this.#field;
		const results = sums.map(() => new BigUint64Array(length * field.words));
		const digits = sums.map(({ weights }) => digitsOf(weights.factors));
		const zeros = new Uint8Array(STREAM_BYTES);
		for (let at = 0; at < 8 * field.words * length; at += STREAM_BYTES) {
			const wanted = zeros.subarray(0, 8 * field.words * length - at);
			const pieces = this.#ciphers.map((cipher) => cipher.update(wanted));
			for (const [s, { weights, mask }] of sums.entries()) {
				const result = (results[s] as BigUint64Array).subarray(at / 8, (at + wanted.length) / 8);
				for (const [place, digit] of (digits[s] as number[][]).entries()) {
					const weight = weights.scale * (1n << (DIGIT_BITS * BigInt(place)));
					if (weight === 1n) {
						field.addBits(result, pieces, digit, mask);
						continue;
					}
					const sum = new BigUint64Array(result.length);
					field.addBits(sum, pieces, digit, mask);
					field.addScaled(result, sum, weight);
					releaseMemory(sum);
				}
			}
			pieces.forEach(releaseMemory);
		}
		return results as { readonly [K in keyof Sums]: BigUint64Array };
	}
}

/** Splits the factors into digits, lowest first. Each digit has its factor's sign. */
function digitsOf(factors: readonly bigint[]): number[][] {
	const digits: number[][] = [];
	for (let rest = factors; rest.some((factor) => factor !== 0n);) {
		digits.push(rest.map((factor) => Number(factor % (1n << DIGIT_BITS))));
		rest = rest.map((factor) => factor / (1n << DIGIT_BITS));
	}
	return digits;
}
