/**
 * Exact sums modulo 2^32 or 2^64 in a narrow ring. A value is cut into signed limbs, the least significant first, whose
 * sums cannot wrap. With signed limbs the upper ones of a small value are zero, so their sums do not count signs.
 */
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";
import { countLimbs } from "../../plan/narrowPlan.ts";

const WORD = 2 ** 32;

export interface LimbShape {
	/** 32, or 64 for values of two words (wideRing.ts). */
	readonly fullBits: number;
	/** The participants times 2^limbBits are at most 2^modulusBits. */
	readonly limbBits: number;
	readonly modulusBits: number;
}

/** @returns the number of limbs written to `target` */
export function splitIntoLimbs(words: Uint32Array, shape: LimbShape, target: Uint32Array): number {
	const { fullBits, limbBits, modulusBits } = shape;
	const [limbs, isWide] = [countLimbs(fullBits, limbBits), fullBits === WIDE_BITS];
	const [rest, mask] = [32 - limbBits, 2 ** modulusBits - 1];
	let at = 0;
	for (let i = 0; i < words.length; i += isWide ? 2 : 1) {
		let low = words[i]! | 0;
		let high = isWide ? words[i + 1]! | 0 : low >> 31;
		for (let limb = 0; limb < limbs; limb++) {
			const digit = (low << rest) >> rest;
			target[at++] = digit & mask;
			// A negative limb borrows from the next.
			const shifted = (((low >>> limbBits) | (high << rest)) >>> 0) + (digit >>> 31);
			low = shifted | 0;
			high = ((high >> limbBits) + Number(shifted === WORD)) | 0;
		}
	}
	return at;
}

/** Returns the words of the totals, from the sums of their limbs. */
export function joinLimbs(sums: Uint32Array, { fullBits, limbBits, modulusBits }: LimbShape): Uint32Array {
	const [limbs, width] = [countLimbs(fullBits, limbBits), fullBits / 32];
	const shift = 32 - modulusBits;
	const words = new Uint32Array((sums.length / limbs) * width);
	for (let i = 0; i < sums.length / limbs; i++) {
		let [low, high] = [0, 0];
		for (let limb = limbs - 1; limb >= 0; limb--) {
			const total = ((low << limbBits) >>> 0) + ((sums[i * limbs + limb]! << shift) >> shift);
			high = (((high << limbBits) | (low >>> (32 - limbBits))) + Math.floor(total / WORD)) | 0;
			low = total | 0;
		}
		words[i * width] = low;
		if (width === 2) words[2 * i + 1] = high;
	}
	return words;
}
