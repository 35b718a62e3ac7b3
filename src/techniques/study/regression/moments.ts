/** Pooled means and standard deviations, to full precision however wide the public bounds are. */
import { log10, pow } from "#src/statistics/elementary.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Bounds } from "../formula/types.ts";
import { preciseSum } from "./preciseSum.ts";

/** Values that are spread over the participants. */
export interface Sample {
	readonly count: number;
	readonly bounds: Bounds;
	/** Returns this participant's values, without missing ones. */
	values(table: StudyTable): Float64Array;
}

export interface Moments {
	readonly mean: number;
	/** The unweighted standard deviation, with the count as its denominator. It is 0 if rounding hides it. */
	readonly spread: number;
}

interface Guess extends Moments {
	/** The next sum adds (value - center) / scale, and its square. */
	readonly center: number;
	readonly scale: number;
	/** Whether another sum would not improve the moments. */
	readonly isFinal: boolean;
}

/** Repeats the sum around its result until rounding is negligible. Each sum narrows the scale by up to 1e5. */
export function* momentsOf(
	samples: readonly Sample[],
	organizations: number,
	maxSums: number,
): Steps<ExactSum, Pick<Guess, "mean" | "spread" | "isFinal">[]> {
	const guesses = samples.map(({ bounds }) => guessFrom(bounds));
	for (let pass = 1; pass <= maxSums; pass++) {
		const open = guesses.flatMap((guess, j) => (guess.isFinal ? [] : [{ guess, j }]));
		if (open.length === 0) break;
		const local = (table: StudyTable) =>
			Float64Array.from(open.flatMap(({ guess, j }) => powerSums(samples[j]!, guess, table)));
		const sum = { name: `moments ${pass}`, length: 2 * open.length, span: 2, local };
		const { total, rounding } = yield* preciseSum(sum, organizations);
		for (const [slot, { guess, j }] of open.entries())
			guesses[j] = improved(guess, total[2 * slot]!, total[2 * slot + 1]!, 2 * rounding);
	}
	return guesses;
}

function guessFrom([low, high]: Bounds): Guess {
	const around = (center: number, scale: number) => ({
		center,
		scale,
		mean: center,
		spread: 0,
		isFinal: scale === 0,
	});
	// A scale that is too small only costs repetitions of the sum.
	if (!Number.isFinite(high - low)) return around(0, 1e4);
	return high - low > 1e24 ? around(0, 1e24) : around(low / 2 + high / 2, (high - low) / 2);
}

function powerSums({ count, values }: Sample, { center, scale }: Guess, table: StudyTable): number[] {
	let [first, second] = [0, 0];
	for (const value of values(table)) {
		const scaled = (value - center) / scale;
		first += scaled;
		second += scaled * scaled;
	}
	return [first / count, second / count];
}

function improved(guess: Guess, first: number, second: number, rounding: number): Guess {
	const center = guess.center + guess.scale * first;
	const variance = Math.max(0, second - first * first);
	const noise = Math.max(rounding, 1e-10 * Math.max(1, second));
	const scale = guess.scale * Math.sqrt(variance + noise);
	const lastDigit = 1e-14 * Math.abs(center);
	if (variance > noise && scale >= lastDigit) {
		const spread = guess.scale * Math.sqrt(variance);
		return { center, scale, mean: center, spread, isFinal: variance > 1e7 * noise };
	}
	// The digits of a constant that lie below the rounding error are not its own.
	const decimals = -Math.ceil(log10(Math.max(noise * guess.scale, lastDigit)));
	const mean = Number(`${Math.round(center * pow(10, decimals))}e${-decimals}`);
	return { center, scale, mean, spread: 0, isFinal: scale < lastDigit };
}
