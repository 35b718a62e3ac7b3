/** Harrell's concordance from a noisy table of time bins by outcome by score bins. */

import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { getBinFinder, sortDistinct } from "../binFinder.ts";
import { estimateConcordance } from "../concordance.ts";
import { type ScoredRows, selectRows } from "../localRows.ts";
import type { Statistic } from "../passes.ts";
import type { Estimate } from "../report.ts";
import { type Axis, BinnedTable, countLineSums, OTHER_SPREADS, openAxis, SPREAD } from "./axis.ts";
import { PROBABILITY_LIMITS, TOTAL_SHOWS } from "./limits.ts";
import { type Located, splitBulk, splitEvenly } from "./location.ts";
import { type NoisedStatistic, sumWithNoise } from "./passes.ts";
import { estimateFromTable, type NoisyTable } from "./propagation.ts";

const TIME_BINS = { least: 3, most: 24, perRoot: 0.6 };
const SCORE_BINS = { least: 3, most: 10, perRoot: 0.45 };
/** The rows of a time bin are spread over this many times, so that its events are compared with one another. */
const TIMES_PER_BIN = 4;

export const MAX_CONCORDANCE_SUMS = 4 * TIME_BINS.most * SCORE_BINS.most;

/**
 * Takes one pass.
 * @param isDiscrete whether the times are whole numbers, so that a short bin holds tied events, which are not compared
 */
export function* estimateNoisedConcordance(
	scores: Located,
	eventTimes: Located,
	isDiscrete: boolean,
): NoisedStatistic<Estimate | undefined> {
	const root = Math.sqrt(sumOf(eventTimes.counts) / eventTimes.noise);
	const chooseBins = ({ least, most, perRoot }: typeof TIME_BINS) =>
		clamp(Math.round(perRoot * root), least, most);
	const axis: Axis = { edges: Float64Array.from(splitBulk(scores, chooseBins(SCORE_BINS))), outer: [0, 0] };
	const times = sortDistinct(
		splitEvenly(eventTimes, chooseBins(TIME_BINS)).map((time) => (isDiscrete ? Math.ceil(time) : time)),
	);
	const [findTime, addScore] = [getBinFinder(times.slice(1, -1)), openAxis(axis)];
	const lines = Array.from({ length: 2 * Math.max(1, times.length - 1) }, (_, line) => ({
		outcome: line % 2,
	}));
	const released = yield* sumWithNoise(lines.length * countLineSums(axis), (vector, start, row, weight) =>
		addScore(vector, start, 2 * findTime(row.time) + Number(row.outcome === 1), row.score, weight),
	);

	const table = new BinnedTable(axis, released);
	const events = sumOf(lines.map(({ outcome }, line) => outcome * table.sumLine(line)));
	if (!(events > TOTAL_SHOWS * table.lineNoise * Math.sqrt(lines.length / 2))) return undefined;

	const countTimes = (bin: number) =>
		isDiscrete ? clamp((times[bin + 1] ?? 0) - times[bin]!, 1, TIMES_PER_BIN) : TIMES_PER_BIN;
	const toPoints = (spread: number, count = countTimes) =>
		spreadOverTimes(table.toPoints(lines, spread), 2 * countLineSums(axis), count);
	// Pairs within a time bin count about half. Leaving them out errs in the other direction.
	const variants = [...OTHER_SPREADS.map((spread) => toPoints(spread)), toPoints(SPREAD, () => 1)];
	return estimateFromTable(toPoints(SPREAD), variants, measureConcordance, PROBABILITY_LIMITS).concordance;
}

function* measureConcordance({
	times,
	scores,
}: ScoredRows): Statistic<{ concordance: Estimate | undefined }> {
	return {
		concordance: yield* estimateConcordance({ times: sortDistinct(times!), scores: sortDistinct(scores!) }),
	};
}

/** Divides each point equally among the times of its bin. Its prediction becomes its score. */
function spreadOverTimes(
	{ points, noise }: NoisyTable,
	pointsPerBin: number,
	countTimes: (bin: number) => number,
): NoisyTable {
	const [origins, times]: [number[], number[]] = [[], []];
	const copies = Array.from(points.weights, (_, point) => {
		const bin = Math.floor(point / pointsPerBin);
		return Array.from({ length: countTimes(bin) }, (_, step) => {
			times.push(bin * TIMES_PER_BIN + step);
			return origins.push(point) - 1;
		});
	});
	const spread = selectRows(points, Uint32Array.from(origins));
	const weights = Float64Array.from(origins, (point) => points.weights[point]! / copies[point]!.length);
	return {
		points: { ...spread, weights, times: Float64Array.from(times), scores: spread.predictions[0] },
		noise: noise.map((source) =>
			source.flatMap(([point, change]) =>
				copies[point]!.map((copy) => [copy, change / copies[point]!.length] as const),
			),
		),
	};
}
