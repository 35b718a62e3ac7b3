/** Kaplan-Meier curves from noised counts. */
import type { Spread } from "../common/noiseSpread.ts";

/** A curve ends where the number at risk falls below this many standard deviations of its noise. */
const MIN_DEVIATIONS = 5;
/** The result warns if censoring inside intervals could change a curve by this much, and by its standard error. */
const MAX_AMBIGUITY = 0.02;

export interface NoisedCurves {
	/** The values by group and interval; null once too few records remain relative to the noise. */
	readonly values: readonly (Spread | null)[];
	/** Whether the unknown order of events and censorings within intervals may matter. */
	readonly isAmbiguous: boolean;
}

/**
 * Computes Kaplan-Meier curves from the noised numbers of events and censorings in each interval.
 *
 * To first order, a curve's relative error is the sum of those of its factors 1 - d / n. Each noised count is
 * part of n in every interval up to its own.
 * @param ends for each group, the events of each interval, followed by the censorings of each interval
 * @param deviation standard deviation of each count's noise, in records
 */
export function noisedCurves(ends: Float64Array, intervals: number, deviation: number): NoisedCurves {
	const groups = Array.from({ length: ends.length / (2 * intervals) }, (_, group) =>
		ends.subarray(2 * group * intervals, 2 * (group + 1) * intervals),
	);
	const curves = groups.map((group) => curveOf(group, intervals, deviation));
	return {
		values: curves.flatMap(({ values }) => values),
		isAmbiguous: curves.some((one) => one.isAmbiguous),
	};
}

function curveOf(ends: Float64Array, intervals: number, deviation: number): NoisedCurves {
	const atRisk = new Float64Array(intervals + 1);
	for (let i = intervals - 1; i >= 0; i--) atRisk[i] = atRisk[i + 1]! + ends[i]! + ends[intervals + i]!;
	/** The cumulative derivative of the curve's logarithm with respect to the number at risk. */
	const slopes: number[] = [];
	const ownSlopes: number[] = [];
	let curve = 1;
	let ambiguity = 0;
	let isAmbiguous = false;
	const values = Array.from({ length: intervals }, (_, interval) => {
		// Keep negative counts. Raising them to 0 would add events to every empty interval and bias the curve
		// downward.
		const [n, events] = [atRisk[interval]!, ends[interval]!];
		const noise = deviation * Math.sqrt(2 * (intervals - interval));
		const left = n - events;
		if (slopes.length < interval || n < MIN_DEVIATIONS * noise) return null;
		if (left <= 0) return { value: 0, standardError: (curve * noise) / n };
		// Censorings inside this interval were moved to one of its ends. The order of about half of them is wrong at worst.
		const censored = interval === 0 ? 0 : ends[intervals + interval - 1]! + ends[intervals + interval]!;
		ambiguity += (curve * events * censored) / (4 * n * n);
		curve *= left / n;
		slopes.push((slopes.at(-1) ?? 0) + events / (n * left));
		ownSlopes.push(1 / left);
		const all = slopes.at(-1)!;
		const variance = slopes.reduce(
			(sum, slope, i) => sum + (slope - ownSlopes[i]!) ** 2 + slope ** 2,
			2 * (intervals - interval - 1) * all ** 2,
		);
		const standardError = curve * deviation * Math.sqrt(variance);
		isAmbiguous ||= ambiguity > Math.max(MAX_AMBIGUITY, standardError);
		return { value: Math.min(1, curve), standardError };
	});
	return { values, isAmbiguous };
}
