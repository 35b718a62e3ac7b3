/**
 * SipHash-2-4 (Aumasson and Bernstein 2012) over 32-bit words. It serves as a PRF for millions of short
 * inputs, where the call overhead of a native hash would dominate. Its outputs are never shown to other
 * parties.
 */

/** SipHash with each 64-bit number represented as two 32-bit halves, the low half first. */
export class SipHash {
	readonly #key: Uint32Array;

	/** @param key 16 bytes, secret */
	constructor(key: Uint8Array) {
		if (key.length !== 16) throw new RangeError(`A SipHash key must have 16 bytes, not ${key.length}.`);
		const view = new DataView(key.buffer, key.byteOffset);
		this.#key = Uint32Array.from({ length: 4 }, (_, i) => view.getUint32(4 * i, true));
	}

	/**
	 * @param words the input, little-endian
	 * @returns the lower 48 bits of the hash
	 */
	uint48(words: Uint32Array): number {
		const k0 = this.#key[0]!;
		const k1 = this.#key[1]!;
		const k2 = this.#key[2]!;
		const k3 = this.#key[3]!;
		let v0 = k0 ^ 0x70736575;
		let w0 = k1 ^ 0x736f6d65;
		let v1 = k2 ^ 0x6e646f6d;
		let w1 = k3 ^ 0x646f7261;
		let v2 = k0 ^ 0x6e657261;
		let w2 = k1 ^ 0x6c796765;
		let v3 = k2 ^ 0x79746573;
		let w3 = k3 ^ 0x74656462;
		const { length } = words;
		const last = length >>> 1;
		// Process the pairs of words, then the remainder with the byte length, then the finalization.
		for (let pair = 0; pair <= last + 1; pair++) {
			let low = 0;
			let high = 0;
			if (pair < last) {
				low = words[2 * pair]! | 0;
				high = words[2 * pair + 1]! | 0;
			} else if (pair === last) {
				low = length & 1 ? words[length - 1]! | 0 : 0;
				high = (length & 0x3f) << 26;
			} else v2 ^= 0xff;
			v3 ^= low;
			w3 ^= high;
			for (let rounds = pair > last ? 4 : 2; rounds > 0; rounds--) {
				// v0 += v1; v1 <<<= 13; v1 ^= v0; v0 <<<= 32
				let sum = (v0 + v1) | 0;
				w0 = (w0 + w1 + carry(v0, v1, sum)) | 0;
				v0 = sum;
				let turned = (v1 << 13) | (w1 >>> 19);
				w1 = ((w1 << 13) | (v1 >>> 19)) ^ w0;
				v1 = turned ^ v0;
				turned = v0;
				v0 = w0;
				w0 = turned;
				// v2 += v3; v3 <<<= 16; v3 ^= v2
				sum = (v2 + v3) | 0;
				w2 = (w2 + w3 + carry(v2, v3, sum)) | 0;
				v2 = sum;
				turned = (v3 << 16) | (w3 >>> 16);
				w3 = ((w3 << 16) | (v3 >>> 16)) ^ w2;
				v3 = turned ^ v2;
				// v0 += v3; v3 <<<= 21; v3 ^= v0
				sum = (v0 + v3) | 0;
				w0 = (w0 + w3 + carry(v0, v3, sum)) | 0;
				v0 = sum;
				turned = (v3 << 21) | (w3 >>> 11);
				w3 = ((w3 << 21) | (v3 >>> 11)) ^ w0;
				v3 = turned ^ v0;
				// v2 += v1; v1 <<<= 17; v1 ^= v2; v2 <<<= 32
				sum = (v2 + v1) | 0;
				w2 = (w2 + w1 + carry(v2, v1, sum)) | 0;
				v2 = sum;
				turned = (v1 << 17) | (w1 >>> 15);
				w1 = ((w1 << 17) | (v1 >>> 15)) ^ w2;
				v1 = turned ^ v2;
				turned = v2;
				v2 = w2;
				w2 = turned;
			}
			v0 ^= low;
			w0 ^= high;
		}
		return ((v0 ^ v1 ^ v2 ^ v3) >>> 0) + ((w0 ^ w1 ^ w2 ^ w3) & 0xffff) * 2 ** 32;
	}
}

/** The carry of a 32-bit addition. A comparison would be a branch that is mispredicted half of the time. */
function carry(a: number, b: number, sum: number): number {
	return ((a & b) | ((a | b) & ~sum)) >>> 31;
}
