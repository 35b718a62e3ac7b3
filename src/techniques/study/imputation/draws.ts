/**
 * Random draws that follow from a key, because every round and every restart must impute the same values. They protect
 * nothing, and are never privacy noise.
 */
import { type Cipheriv, createCipheriv } from "node:crypto";
import { log } from "#src/statistics/elementary.ts";

const BLOCK_BYTES = 1024;

export class Draws {
	readonly #cipher: Cipheriv;
	#block = Buffer.alloc(0);
	#next = 0;

	/** @param key 32 bytes */
	constructor(key: Uint8Array) {
		this.#cipher = createCipheriv("aes-256-ctr", key, new Uint8Array(16));
	}

	/** Returns a number strictly between 0 and 1. */
	uniform(): number {
		if (this.#next === this.#block.length) {
			this.#block = this.#cipher.update(new Uint8Array(BLOCK_BYTES));
			this.#next = 0;
		}
		this.#next += 4;
		return (this.#block.readUInt32LE(this.#next - 4) + 0.5) / 2 ** 32;
	}

	/** Returns an integer from 0 to `count` − 1. */
	index(count: number): number {
		return Math.floor(this.uniform() * count);
	}

	/** The polar method of Marsaglia and Bray (1964). */
	normal(): number {
		for (;;) {
			const [x, y] = [2 * this.uniform() - 1, 2 * this.uniform() - 1];
			const square = x * x + y * y;
			if (square < 1) return x * Math.sqrt((-2 * log(square)) / square);
		}
	}

	/** Marsaglia and Tsang (2000). @param degrees at least 2 */
	chiSquared(degrees: number): number {
		const shape = degrees / 2 - 1 / 3;
		for (;;) {
			const normal = this.normal();
			const root = 1 + normal / Math.sqrt(9 * shape);
			const cube = root * root * root;
			if (cube > 0 && log(this.uniform()) < (normal * normal) / 2 + shape * (1 - cube + log(cube)))
				return 2 * shape * cube;
		}
	}
}
