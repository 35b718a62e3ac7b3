/** Compares how two models rank the same rows. The rows of a unit are added up as in Obuchowski (1997). */
import { sumOf } from "#src/statistics/sumOf.ts";
import { getBinFinder } from "../binFinder.ts";
import { fitConcordance } from "../concordance.ts";
import { combineStatistics, type Row, type Statistic, sumRows, sumSquaredInfluences } from "../passes.ts";
import { placeBins } from "../placements.ts";
import type { ConcordanceBins } from "../plan.ts";
import type { Target } from "../probabilities.ts";
import type { Compared } from "../report.ts";
import { countPersons } from "../units.ts";
import { buildGainInterval, MIN_CLASS_UNITS } from "./gains.ts";

/**
 * Two good models may rank all of a few cases alike, and DeLong's variance then misses the cases on which they differ. So a
 * class with fewer units than `below` gets one more, whose placements differ by `gap`, as in Agresti and Coull (1998).
 */
const UNSEEN_CASE = { below: 40, gap: 0.25 };

interface Ranking {
	readonly value: number;
	/** Returns the row's influence on the value, times its weight. */
	findInfluence(row: Row): number;
}

/** One outcome as each of the two models predicts it. */
export interface PairedTarget {
	readonly targets: readonly [Target, Target];
	/** The number of units with a case or of those with a control, whichever is smaller. */
	readonly rarer: number;
}

/**
 * Compares the mean AUC over some outcomes in two passes. Outcomes that are too rare for an interval are left out, unless
 * all are.
 * @returns undefined if no outcome has both a case and a control
 */
export function* compareAucs(all: readonly PairedTarget[], units: number): Statistic<Compared | undefined> {
	const present = all.filter(({ rarer }) => rarer > 0);
	const frequent = present.filter(({ rarer }) => rarer >= MIN_CLASS_UNITS);
	const ranked = frequent.length > 0 ? frequent : present;
	if (ranked.length === 0) return undefined;

	const fits = yield* combineStatistics(ranked.map(({ targets }) => combineStatistics(targets.map(fitAuc))));
	const pairs = fits.map(([model, other], i) => ({ model: model!, other: other!, rarer: ranked[i]!.rarer }));
	return yield* compareRankings(pairs, units);
}

/** Takes one pass. @returns undefined without a case or without a control */
export function* fitAuc(target: Target): Statistic<Ranking | undefined> {
	const { output, edges, isCase, weigh } = target;
	const findBin = getBinFinder(edges);
	const bins = edges.length + 1;
	const summing = sumRows(2 * bins, (sums, row) => {
		sums[(isCase(row) ? 0 : bins) + findBin(row.predictions[output]!)]! += weigh(row);
	});
	const [table, persons] = yield* combineStatistics([summing, countPersons(target)]);
	const placed = placeBins(table.subarray(0, bins), table.subarray(bins), persons);
	return (
		placed && {
			value: placed.auc,
			findInfluence: (row) =>
				weigh(row) * placed.findInfluence(findBin(row.predictions[output]!), isCase(row)),
		}
	);
}

/**
 * Compares Harrell's concordance in two passes, with the variance of R's `concordance` for two fits.
 * @param otherScore the index of the other model's score among a row's predictions
 * @param events the number of units with an event
 */
export function* compareConcordances(
	bins: readonly [ConcordanceBins, ConcordanceBins],
	otherScore: number,
	{ events, units }: { readonly events: number; readonly units: number },
): Statistic<Compared | undefined> {
	const [model, other] = yield* combineStatistics([
		fitConcordance(bins[0], (row) => row.score),
		fitConcordance(bins[1], (row) => row.predictions[otherScore]!),
	]);
	return model && other && (yield* compareRankings([{ model, other, rarer: events }], units));
}

function* compareRankings(
	pairs: readonly { readonly model: Ranking; readonly other: Ranking; readonly rarer: number }[],
	units: number,
): Statistic<Compared> {
	const { length } = pairs;
	const [variance] = yield* sumSquaredInfluences(1, (influences, row) => {
		for (const { model, other } of pairs)
			influences[0]! += (model.findInfluence(row) - other.findInfluence(row)) / length;
	});

	const model = sumOf(pairs.map((pair) => pair.model.value)) / length;
	const other = sumOf(pairs.map((pair) => pair.other.value)) / length;
	const unseen = pairs.map(({ rarer }) => (rarer < UNSEEN_CASE.below ? UNSEEN_CASE.gap / rarer / length : 0));
	const gain = buildGainInterval(
		{ value: model - other, variance: variance! },
		{ units, informative: Math.min(...pairs.map(({ rarer }) => rarer)) },
		sumOf(unseen.map((influence) => influence * influence)),
	);
	if (gain === undefined) return { model, other };
	const [low, high] = gain.interval;
	return { model, other, gain: { ...gain, interval: [Math.max(-1, low), Math.min(1, high)] } };
}
