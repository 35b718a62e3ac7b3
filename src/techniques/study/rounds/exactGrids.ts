/** The encodings of exact sums. None of them lets a total wrap around unnoticed. */
import { toWide } from "#crypto/masking/wideRing.ts";

export interface Grid {
	/** Writes the words of one participant's values, and returns whether all of them fit. */
	write(values: Float64Array, words: Uint32Array): boolean;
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
