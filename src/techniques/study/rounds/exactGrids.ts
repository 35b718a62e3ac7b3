/** The encodings of exact sums. None of them lets a total wrap around unnoticed. */
import { toWide } from "#crypto/masking/wideRing.ts";
import type { FillWords } from "#src/privacy/samplers/randomWords.ts";

export interface Grid {
	/** Writes the words of one participant's values, and returns whether all of them fit. */
	write(values: Float64Array, words: Uint32Array, random: FillWords): boolean;
	/** Decodes one coordinate from the sum of all participants' words. */
	totalOf(words: Uint32Array, coordinate: number): number;
}

/** Counts in the 64-bit ring. Their total is exact in a double. */
export function wideCountGrid(participants: number): Grid {
	const largest = Math.floor(Number.MAX_SAFE_INTEGER / participants);
	return {
		write(values, words) {
			toWide(values, words);
			return areCounts(values, largest);
		},
		totalOf: wideAt,
	};
}

/**
 * One element of the 64-bit ring per value, with at least 2^46 steps per span for up to 2^16 participants. Steps finer
 * than a double's would show the last digits of a small part below those of a large one.
 */
export function wideGrid(spans: Float64Array, participants: number): Grid {
	const largest = Math.min(2 ** 50, Math.floor(2 ** 62 / participants));
	return {
		write(values, words) {
			const steps = new Float64Array(values.length);
			for (let i = 0; i < values.length; i++)
				steps[i] = Math.round(fractionOf(values[i]!, spans[i]!) * largest);
			toWide(steps, words);
			return fits(values, spans);
		},
		totalOf: (words, i) => (wideAt(words, i) / largest) * spans[i]!,
	};
}

function wideAt(words: Uint32Array, coordinate: number): number {
	return (words[2 * coordinate + 1]! | 0) * 2 ** 32 + words[2 * coordinate]!;
}

/** Counts in the 32-bit ring. */
export function countGrid(participants: number): Grid {
	const largest = Math.floor((2 ** 32 - 1) / participants);
	return {
		write(values, words) {
			words.set(values);
			return areCounts(values, largest);
		},
		totalOf: (words, i) => words[i]!,
	};
}

/** One element of the 32-bit ring per value. */
export function realGrid(spans: Float64Array, participants: number): Grid {
	const largest = Math.floor((2 ** 31 - 1) / participants);
	return {
		write(values, words) {
			for (let i = 0; i < values.length; i++)
				words[i] = Math.round(fractionOf(values[i]!, spans[i]!) * largest);
			return fits(values, spans);
		},
		totalOf: (words, i) => ((words[i]! | 0) / largest) * spans[i]!,
	};
}

/** The fine steps per coarse step. */
const REFINEMENT = 2 ** 16;

/**
 * Two elements of the 32-bit ring per value.
 *
 * The fine word is the whole value modulo 2^32, and the coarse word only locates the total among
 * the multiples of 2^32. An exact coarse total would reveal the sum of the participants' rounding errors, as a limb
 * reveals carries, so each participant blurs its coarse word. ../README.md bounds what the blur lets through.
 */
export function preciseGrid(spans: Float64Array, participants: number): Grid {
	const { length } = spans;
	const largest = Math.floor(2 ** 30 / participants);
	// In coarse steps. All blurs together stay within 2^31 fine steps, and a power of two makes the draw uniform.
	const blur = 1 << (31 - Math.clz32(2 ** 32 / REFINEMENT / participants - 2));
	return {
		write(values, words, random) {
			random(words.subarray(0, length));
			for (let i = 0; i < length; i++) {
				const fine = Math.round(fractionOf(values[i]!, spans[i]!) * largest * REFINEMENT);
				words[i] = Math.floor((fine + (words[i]! % (blur * REFINEMENT))) / REFINEMENT) - (blur >> 1);
				words[length + i] = fine;
			}
			return fits(values, spans);
		},
		totalOf(words, i) {
			const near = (words[i]! | 0) * REFINEMENT;
			return ((near + ((words[length + i]! - near) | 0)) / REFINEMENT / largest) * spans[i]!;
		},
	};
}

/** Zero fits any span, even an empty one. */
function fractionOf(value: number, span: number): number {
	return value === 0 ? 0 : value / span;
}

function areCounts(values: Float64Array, largest: number): boolean {
	return values.every((value) => Number.isInteger(value) && value >= 0 && value <= largest);
}

function fits(values: Float64Array, spans: Float64Array): boolean {
	for (let i = 0; i < values.length; i++) if (!(Math.abs(values[i]!) <= spans[i]!)) return false;
	return true;
}
