/** Harrell's concordance within strata, in O(n log n), with the pairs and weights of R's `concordance`. */
import type { RiskSets } from "./riskSets.ts";

/** A Fenwick tree of weights by rank. */
export class RankedWeights {
	readonly #sums: Float64Array;

	constructor(ranks: number) {
		this.#sums = new Float64Array(ranks + 1);
	}

	add(rank: number, weight: number): void {
		for (let at = rank + 1; at < this.#sums.length; at += at & -at) this.#sums[at]! += weight;
	}

	below(rank: number): number {
		let sum = 0;
		for (let at = rank; at > 0; at -= at & -at) sum += this.#sums[at]!;
		return sum;
	}
}

/**
 * Returns the weight of the concordant pairs and of all comparable pairs. A pair is comparable if one record has an event
 * while the other is still at risk and has none at that time. It is concordant if the first has the higher predictor, and
 * half so if they are equal. A pair's weight is the product of its records' weights.
 * @param predictor by row of `sets`
 */
export function concordantPairs(sets: RiskSets, predictor: Float64Array): [number, number] {
	const { groupStarts, strataStarts, weight } = sets;
	let [concordant, comparable] = [0, 0];
	for (let stratum = 0; stratum + 1 < strataStarts.length; stratum++) {
		const [first, end] = [strataStarts[stratum]!, strataStarts[stratum + 1]!];
		const sorted = predictor.slice(groupStarts[2 * first], groupStarts[2 * end]).sort();
		const ranks = new Map(Array.from(sorted, (value, rank) => [value, rank]));
		const later = new RankedWeights(sorted.length);
		// Going back in time, a cell's censored rows come first: they outlive its events.
		for (let group = 2 * end - 1; group >= 2 * first; group--) {
			const [start, stop] = [groupStarts[group]!, groupStarts[group + 1]!];
			for (let row = start; group % 2 === 0 && row < stop; row++) {
				const rank = ranks.get(predictor[row]!)!;
				concordant += (weight[row]! * (later.below(rank) + later.below(rank + 1))) / 2;
				comparable += weight[row]! * later.below(sorted.length);
			}
			for (let row = start; row < stop; row++) later.add(ranks.get(predictor[row]!)!, weight[row]!);
		}
	}
	return [concordant, comparable];
}
