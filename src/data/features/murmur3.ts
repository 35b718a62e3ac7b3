/** MurmurHash3 (Appleby, 2011) in its x86 32-bit form with seed 0, as in scikit-learn and ONNX Runtime. It hides nothing. */

/** Returns the hash as an integer in [0, 2^32). */
export function murmur3(bytes: Buffer): number {
	const rest = bytes.length % 4;
	const end = bytes.length - rest;
	let hash = 0;
	for (let at = 0; at < end; at += 4)
		hash = Math.imul(rotated(hash ^ scrambled(bytes.readInt32LE(at)), 13), 5) + 0xe6546b64;
	if (rest > 0) hash ^= scrambled(bytes.readUIntLE(end, rest));

	hash ^= bytes.length;
	hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
	hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
	return (hash ^ (hash >>> 16)) >>> 0;
}

function scrambled(word: number): number {
	return Math.imul(rotated(Math.imul(word, 0xcc9e2d51), 15), 0x1b873593);
}

function rotated(word: number, bits: number): number {
	return (word << bits) | (word >>> (32 - bits));
}
