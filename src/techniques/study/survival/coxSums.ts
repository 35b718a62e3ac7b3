/** One participant's values in the sums of a Cox model, from records in memory or streamed. */

import { packedLength } from "#src/statistics/matrices.ts";
import { type LocalValues, type Scans, scanTable, sumOverBlocks } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Guarded } from "../regression/guards.ts";
import { indexClusters, sumByCluster, sumSquares } from "../regression/localClusters.ts";
import type { LocalRisks } from "./baselines.ts";
import { concordantPairs } from "./concordance.ts";
import { type Baseline, efronBaseline } from "./efron.ts";
import {
	addResidual,
	eventsLogRisk,
	predictorsOf,
	type Risks,
	riskSetTerms,
	rowTerms,
	scoreScatterOf,
} from "./partialLikelihood.ts";

/** The log partial likelihood, the score and the packed information. */
export function localDerivatives({ inMemory, streamed }: LocalRisks): LocalValues {
	return {
		local(table) {
			const [risks, totals] = inMemory(table);
			const { baseline, terms } = riskSetTerms(totals, risks.sets.eventWeight, risks.sets.p);
			return rowTerms(risks, baseline).map((value, i) => value + terms[i]!);
		},
		*scans() {
			const { totals, ownWeight, p, risksIn } = yield* streamed();
			const { baseline, terms } = riskSetTerms(totals, ownWeight, p);
			const ofRows = yield* sumOverBlocks(terms.length, (block) => rowTerms(risksIn(block), baseline));
			return ofRows.map((value, i) => value + terms[i]!);
		},
	};
}

interface Summarized {
	readonly pool: Guarded;
	readonly events: number;
	readonly beta: Float64Array;
	/** The risks under coefficients of 0, and under `beta`. */
	readonly initial: LocalRisks;
	readonly final: LocalRisks;
	readonly isRobust: boolean;
	readonly hasConcordance: boolean;
}

/**
 * The null model's log partial likelihood, the events' weight, the weights of the concordant and the comparable pairs,
 * and for robust errors the scores' packed scatter.
 */
export function localSummary(fit: Summarized): LocalValues {
	const { pool, beta, initial, final, isRobust, hasConcordance } = fit;
	const isByUnit = isRobust && !pool.errorClusters;
	const p = beta.length;
	return {
		local(table) {
			const [[risks, totals], [nullRisks, nullTotals]] = [final.inMemory(table), initial.inMemory(table)];
			const { sets } = risks;
			return Float64Array.from([
				eventsLogRisk(nullRisks) - efronBaseline(nullTotals, sets.eventWeight, p).logRisk,
				sets.eventWeight.reduce((sum, weight) => sum + weight, 0),
				...(hasConcordance && "groupStarts" in sets
					? concordantPairs(sets, predictorsOf(sets, beta))
					: [0, 0]),
				...(isByUnit ? scoreScatterOf(risks, efronBaseline(totals, sets.eventWeight, p)) : []),
				...(pool.errorClusters
					? scanTable(
							clusterScatter(pool, () => risks, efronBaseline(totals, sets.eventWeight, p)),
							table,
						)
					: []),
			]);
		},
		*scans() {
			const { totals, ownWeight, risksIn } = yield* initial.streamed();
			const fitted = isRobust ? yield* final.streamed() : undefined;
			const baseline = fitted && efronBaseline(fitted.totals, ownWeight, p);
			const sums = yield* sumOverBlocks(1 + (isByUnit ? packedLength(p) : 0), (block) => [
				eventsLogRisk(risksIn(block)),
				...(fitted && isByUnit ? scoreScatterOf(fitted.risksIn(block), baseline!) : []),
			]);
			return Float64Array.from([
				sums[0]! - efronBaseline(totals, ownWeight, p).logRisk,
				ownWeight.reduce((sum, weight) => sum + weight, 0),
				// Ranking pairs needs all records at once. A negative total withholds the concordance at every node.
				0,
				hasConcordance ? -2 * maxComparable(fit) : 0,
				...(fitted && pool.errorClusters
					? yield* clusterScatter(pool, fitted.risksIn, baseline!)
					: sums.subarray(1)),
			]);
		},
	};
}

/** Returns the packed sum of the squares of the clusters' score residuals, times G / (G − 1) for G clusters. */
function* clusterScatter(
	pool: Guarded,
	risksIn: (block: StudyTable) => Risks,
	baseline: Baseline,
): Scans<Float64Array> {
	const p = pool.terms.length;
	const scores = yield* sumByCluster(yield* indexClusters(pool, "errorClusters"), p, (block, sumsOf) => {
		const risks = risksIn(block);
		for (const [row, code] of risks.sets.errorClusters!.entries())
			addResidual(risks, baseline, row, sumsOf(code), 0);
	});

	const { clusters } = pool.errorClusters!;
	return sumSquares(scores, p, clusters);
}

/** Bounds the weight of all participants' comparable pairs, by Cauchy and Schwarz. The weights have a mean of 1. */
function maxComparable({ events, pool: { records, weight } }: Summarized): number {
	return records * (events + (weight.spread / weight.mean) * Math.sqrt(events * records));
}
