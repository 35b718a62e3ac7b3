/** A fast hash of a text, to count and sample ids for warnings. It has no key, hides nothing and is never stored. */

/** Returns two integers in [0, 2^48) for each text. */
export function textHashes(texts: readonly string[]): readonly [Float64Array, Float64Array] {
	const firsts = new Float64Array(texts.length);
	const seconds = new Float64Array(texts.length);
	for (let i = 0; i < texts.length; i++) {
		const text = texts[i]!;
		let a = text.length;
		let b = 0x6a09e667;
		let c = 0x3c6ef372;
		for (let at = 0; at < text.length; at += 2) {
			a = mixed(a ^ text.charCodeAt(at) ^ (at + 1 < text.length ? text.charCodeAt(at + 1) << 16 : 0));
			b = mixed(b + a);
			c = mixed(c ^ b);
		}
		a = mixed(mixed(a + c));
		b = mixed(mixed(b ^ a));
		c = mixed(mixed(c + b));
		firsts[i] = (a >>> 0) + (c >>> 16) * 2 ** 32;
		seconds[i] = (b >>> 0) + (c & 0xffff) * 2 ** 32;
	}
	return [firsts, seconds];
}

/** A permutation of 32-bit words. */
function mixed(word: number): number {
	const product = Math.imul(word, 0x85ebca6b);
	return product ^ (product >>> 15);
}
