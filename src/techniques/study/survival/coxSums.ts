/** One participant's values in the sums of a Cox model, from records in memory or streamed. */
import { packedLength } from "../../../statistics/matrices.ts";
import { type LocalValues, sumOverBlocks } from "../contract/scan.ts";
import type { Guarded } from "../regression/guards.ts";
import type { LocalRisks } from "./baselines.ts";
import { concordantPairs } from "./concordance.ts";
import { efronBaseline } from "./efron.ts";
import { eventsLogRisk, predictorsOf, riskSetTerms, rowTerms, scoreScatterOf } from "./partialLikelihood.ts";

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
	const { beta, initial, final, isRobust, hasConcordance } = fit;
	const p = beta.length;
	return {
		local(table) {
			const [[risks, totals], [nullRisks, nullTotals]] = [final.inMemory(table), initial.inMemory(table)];
			const { sets } = risks;
			return Float64Array.from([
				eventsLogRisk(nullRisks) - efronBaseline(nullTotals, sets.eventWeight, p).logRisk,
				sets.eventWeight.reduce((sum, weight) => sum + weight, 0),
				...(hasConcordance ? concordantPairs(sets, predictorsOf(sets, beta)) : [0, 0]),
				...(isRobust ? scoreScatterOf(risks, efronBaseline(totals, sets.eventWeight, p)) : []),
			]);
		},
		*scans() {
			const { totals, ownWeight, risksIn } = yield* initial.streamed();
			const fitted = isRobust ? yield* final.streamed() : undefined;
			const baseline = fitted && efronBaseline(fitted.totals, ownWeight, p);
			const sums = yield* sumOverBlocks(1 + (isRobust ? packedLength(p) : 0), (block) => [
				eventsLogRisk(risksIn(block)),
				...(fitted ? scoreScatterOf(fitted.risksIn(block), baseline!) : []),
			]);
			return Float64Array.from([
				sums[0]! - efronBaseline(totals, ownWeight, p).logRisk,
				ownWeight.reduce((sum, weight) => sum + weight, 0),
				// Ranking pairs needs all records at once. A negative total withholds the concordance at every node.
				0,
				hasConcordance ? -2 * maxComparable(fit) : 0,
				...sums.subarray(1),
			]);
		},
	};
}

/** Bounds the weight of all participants' comparable pairs, by Cauchy and Schwarz. The weights have a mean of 1. */
function maxComparable({ events, pool: { records, weight } }: Summarized): number {
	return records * (events + (weight.spread / weight.mean) * Math.sqrt(events * records));
}
