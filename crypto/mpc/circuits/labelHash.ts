/**
 * The tweakable correlation-robust hash for wire labels: H(x, i) = p(p(x) ^ i) ^ p(x), where p is AES-128
 * under a session key (Guo, Katz, Wang and Yu 2020, eprint 2019/074). It remains secure when many labels
 * differ by the same secret offset.
 */
import { type Cipheriv, createCipheriv } from "node:crypto";
import { releaseMemory } from "../../encoding/releaseMemory.ts";

/** The size of a label, and of its hash. */
export const LABEL_BYTES = 16;
/** The size of a label in 32-bit words. */
export const LABEL_WORDS = 4;

/** The second word of the tweak, for domain separation. Gates use 0 and 1 (gates.wat). */
const USES = { inputs: 2, output: 3 } as const;

export class LabelHash {
	readonly #cipher: Cipheriv;

	/** @param key 16 bytes that no party chose, shared by all and unique to one circuit */
	constructor(key: Uint8Array) {
		this.#cipher = createCipheriv("aes-128-ecb", key, null).setAutoPadding(false);
	}

	/**
	 * Hashes each label.
	 * @param first the tweak of the first label, below 2^32. Tweaks must not repeat within one use.
	 */
	of(labels: Uint8Array, use: keyof typeof USES, first: number): Uint8Array {
		const once = new Uint8Array(labels.length);
		this.encrypt(labels, once);
		const blocks = once.slice();
		const [words, before] = [new Int32Array(blocks.buffer), new Int32Array(once.buffer)];
		for (let at = 0, number = first; at < words.length; at += LABEL_WORDS, number++) {
			(words[at] as number) ^= number;
			(words[at + 1] as number) ^= USES[use];
		}
		this.encrypt(blocks, blocks);
		for (let i = 0; i < words.length; i++) (words[i] as number) ^= before[i] as number;
		return blocks;
	}

	/** Applies the permutation p to each block. */
	encrypt(blocks: Uint8Array, to: Uint8Array): void {
		const encrypted = this.#cipher.update(blocks);
		to.set(encrypted);
		releaseMemory(encrypted);
	}
}
