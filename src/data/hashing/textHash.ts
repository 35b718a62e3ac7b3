/** A fast hash of a text, to count and sample ids for warnings. It has no key, hides nothing and is never stored. */
import { viewOf } from "../features/cellBytes.ts";

/** Two integers in [0, 2^48) for each text. */
export type TextHashes = readonly [firsts: Float64Array, seconds: Float64Array];

export function noHashes(texts: number): TextHashes {
	return [new Float64Array(texts), new Float64Array(texts)];
}

export function textHashes(texts: readonly string[]): TextHashes {
	const hashes = noHashes(texts.length);
	for (let i = 0; i < texts.length; i++) hashText(texts[i]!, hashes, i);
	return hashes;
}

const scratch = Buffer.alloc(1024);
const scratchView = viewOf(scratch);

export function hashText(text: string, into: TextHashes, index: number): void {
	const bytes = 3 * text.length <= scratch.length ? scratch : Buffer.alloc(3 * text.length);
	hashBytes(bytes === scratch ? scratchView : viewOf(bytes), 0, bytes.write(text), into, index);
}

/** Hashes the UTF-8 text in [start, end). */
export function hashBytes(view: DataView, start: number, end: number, into: TextHashes, index: number): void {
	let a = mixed(end - start);
	let b = 0x6a09e667;
	let c = 0x3c6ef372;
	for (let at = start; at < end;) {
		if (at + 4 > end) a = mixed(a ^ view.getUint8(at++));
		else {
			a = mixed(a ^ view.getInt32(at, true));
			at += 4;
		}
		b = mixed(b + a);
		c = mixed(c ^ b);
	}
	a = mixed(mixed(a + c));
	b = mixed(mixed(b ^ a));
	c = mixed(mixed(c + b));
	into[0][index] = (a >>> 0) + (c >>> 16) * 2 ** 32;
	into[1][index] = (b >>> 0) + (c & 0xffff) * 2 ** 32;
}

/** A permutation of 32-bit words. */
function mixed(word: number): number {
	const product = Math.imul(word, 0x85ebca6b);
	return product ^ (product >>> 15);
}
