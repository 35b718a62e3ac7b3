/** The probability of being uncensored, from a noisy life table. */

import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { getBinFinder, sortDistinct } from "../binFinder.ts";
import { TOTAL_SHOWS } from "./limits.ts";
import { countWithNoise, type NoisedStatistic } from "./passes.ts";

/** The inverse probability of censoring weights at one horizon. */
export interface CensoringWeights {
	/** Returns the weight of an event at this time, as a share of `caseScale`. It is from 0 to 1. */
	weighCase(time: number): number;
	readonly caseScale: number;
	/** The mean weight of the events, and their mean weighted by the weights themselves. */
	readonly caseMeans: readonly [plain: number, weighted: number];
	readonly controlWeight: number;
	/** The standard error, due to noise and binning, of the logarithm of the controls' weight over the cases'. */
	readonly ratioError: number;
}

export const MAX_INTERVALS = 32;

/**
 * Takes one pass. Within an interval, censoring is taken to be uniform (the actuarial assumption).
 * @param intervals about how many to use up to the last horizon
 * @param isDiscrete whether the times are whole numbers
 * @returns the weights at each horizon, or undefined where the rows still at risk do not stand out from the noise
 */
export function* estimateCensoringWeights(
	horizons: readonly number[],
	intervals: number,
	isDiscrete: boolean,
): NoisedStatistic<(CensoringWeights | undefined)[]> {
	const snap = (time: number) => (isDiscrete ? Math.ceil(time) : time);
	const last = Math.max(...horizons);
	const steps = Array.from({ length: intervals }, (_, i) => (i * last) / intervals);
	const starts = sortDistinct([...steps, ...horizons].map(snap));
	const findInterval = getBinFinder(starts.slice(1));
	// Each interval has its censored rows and then its events. The last cell has all rows from the last horizon on.
	const later = 2 * (starts.length - 1);
	const { totals, noise } = yield* countWithNoise(later + 1, ({ time, outcome }) =>
		Math.min(later, 2 * findInterval(time) + Number(outcome === 1)),
	);

	const uncensored = [1];
	const table = Array.from(starts.subarray(1), (end, i) => {
		const [censored, events] = [totals[2 * i]!, totals[2 * i + 1]!];
		// Events come before the censoring at the same time, and whole numbers are often the same.
		const tied = isDiscrete ? 1 / (end - starts[i]!) : 0;
		const exposed = sumOf(totals.subarray(2 * i)) - (events * (1 + tied)) / 2;
		const hazard = censored / exposed;
		uncensored.push(uncensored[i]! * (1 - hazard));
		return { hazard, remaining: exposed - censored, events: Math.max(0, events) + noise, tied };
	});
	const findUncensored = (time: number) => {
		const i = Math.min(findInterval(time), table.length - 1);
		return (
			uncensored[i]! *
			(1 - table[i]!.hazard * clamp((time - starts[i]!) / (starts[i + 1]! - starts[i]!), 0, 1))
		);
	};

	return horizons.map((horizon) => {
		const end = starts.indexOf(snap(horizon));
		const atRisk = totals.subarray(2 * end);
		const before = table.slice(0, end);
		const isKnown = before.every(({ hazard, remaining }) => remaining > 0 && hazard < 1);
		if (end === 0 || !isKnown || !(sumOf(atRisk) > TOTAL_SHOWS * noise * Math.sqrt(atRisk.length)))
			return undefined;

		const least = Math.min(...uncensored.slice(0, end + 1));
		const weights = before.map((_, i) => 2 / (uncensored[i]! + uncensored[i + 1]!));
		const weighted = before.map(({ events }, i) => events * weights[i]!);
		const total = sumOf(weighted);
		return {
			weighCase: (time) => clamp(least / findUncensored(time), 0, 1),
			caseScale: 1 / least,
			caseMeans: [
				total / sumOf(before.map(({ events }) => events)),
				sumOf(weighted.map((one, i) => one * weights[i]!)) / total,
			],
			controlWeight: 1 / uncensored[end]!,
			ratioError: findRatioError(
				before,
				weighted.map((one) => one / total),
				noise,
				atRisk.length,
			),
		};
	});
}

/**
 * An interval's hazard of censoring raises the weights of the controls and of the later cases, so it changes their ratio by
 * the share of the earlier cases.
 * @param caseShares each interval's share of the cases' weight
 */
function findRatioError(
	table: readonly Readonly<Record<"hazard" | "remaining" | "tied", number>>[],
	caseShares: readonly number[],
	noise: number,
	laterCells: number,
): number {
	let [earlierCases, perRowAtRisk, squaredSlopes, binning] = [0, 0, 0, 0];
	for (const [i, { hazard, remaining, tied }] of table.entries()) {
		const effect = (earlierCases + caseShares[i]! / 2) / remaining;
		earlierCases += caseShares[i]!;
		perRowAtRisk += effect * hazard;
		squaredSlopes += (effect - perRowAtRisk) * (effect - perRowAtRisk) + perRowAtRisk * perRowAtRisk;
		// All of the interval's censoring may lie at one of its ends.
		const shift = (hazard * caseShares[i]! * (1 - tied)) / 2;
		binning += shift * shift;
	}
	return Math.sqrt(noise * noise * (squaredSlopes + laterCells * perRowAtRisk * perRowAtRisk) + binning);
}
