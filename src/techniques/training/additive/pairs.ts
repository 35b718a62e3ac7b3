/**
 * Interactions. A factor is one column's effect in the first fit, or the whole first score, standardized. The interaction
 * of the factors a and b is |a + b| - |a - b|, which has the sign of their product and which ReLUs compute exactly. The
 * score interacts only with itself, which bends the link between the columns and the label.
 */
import type { AdditiveState } from "./additiveState.ts";
import { columnEffects, type Effect, scoreEffect } from "./effects.ts";
import type { Terms } from "./terms.ts";

export type Pair = AdditiveState["pairs"][number];

/** The pairs of this many of the most important columns are candidates. */
const CANDIDATE_COLUMNS = 10;
export const MAX_CANDIDATES = (CANDIDATE_COLUMNS * (CANDIDATE_COLUMNS - 1)) / 2 + 1;
/** The height gives an interaction of normal factors about this variance. */
export const PAIR_VARIANCE = 0.6;
const HEIGHT = 0.7;
/** The mean of |a + a| for a normal factor. */
const MEAN_OF_BEND = 1.6;

/** Returns the numbers that give a pair's coordinate as factor × (|a + b| - |a - b|) + shift. */
export function pairLine({ first, second, scale }: Pair): {
	readonly factor: number;
	readonly shift: number;
} {
	return { factor: HEIGHT * scale, shift: first === second ? -MEAN_OF_BEND * HEIGHT * scale : 0 };
}

/**
 * Returns a factor's weights on the centered terms.
 * @param factor a column, or the number of columns for the score
 */
export function factorWeights(
	{ columnStarts }: Terms,
	{ ofColumns, ofScore }: AdditiveState["factors"],
	factor: number,
): Float64Array {
	const [start, end] = [columnStarts[factor]!, columnStarts[factor + 1]];
	return end === undefined ? ofScore : ofColumns.map((weight, i) => (i >= start && i < end ? weight : 0));
}

/** Returns the factors that occur in some pairs. */
export function listFactors(pairs: readonly Pair[]): number[] {
	return [...new Set(pairs.flatMap(({ first, second }) => [first, second]))];
}

/** Returns the function that writes the coordinates of pairs from a row's values of `factors`. */
export function createPairWriter(pairs: readonly Pair[], factors: readonly number[]) {
	const firsts = Int32Array.from(pairs, ({ first }) => factors.indexOf(first));
	const seconds = Int32Array.from(pairs, ({ second }) => factors.indexOf(second));
	const heights = Float64Array.from(pairs, (pair) => pairLine(pair).factor);
	const shifts = Float64Array.from(pairs, (pair) => pairLine(pair).shift);
	return (values: Float64Array, into: Float64Array): void => {
		for (let i = 0; i < firsts.length; i++) {
			const a = values[firsts[i]!]!;
			const b = values[seconds[i]!]!;
			into[i] = heights[i]! * (Math.abs(a + b) - Math.abs(a - b)) + shifts[i]!;
		}
	};
}

/**
 * Returns the factors of a fit, and the pairs that are worth screening.
 * @param weights of the centered terms, with a column for each output
 */
export function candidatesOf(
	terms: Terms,
	covariances: Float64Array,
	weights: Float64Array,
): Pick<AdditiveState, "factors" | "candidates"> {
	const standardized = (effects: readonly Effect[]) => {
		const factor = new Float64Array(terms.count);
		for (const { range, output, deviation } of effects.filter((effect) => effect.deviation > 0))
			for (let i = range[0]; i < range[1]; i++) factor[i] = weights[i * terms.outputs + output]! / deviation;
		return factor;
	};
	const effects = columnEffects(terms, covariances, weights);
	const factors = {
		ofColumns: standardized(effects),
		ofScore: standardized([scoreEffect(terms, covariances, weights)]),
	};

	const ranked = [...effects.keys()]
		.filter((column) => effects[column]!.importance > 0)
		.sort((one, other) => effects[other]!.importance - effects[one]!.importance)
		.slice(0, CANDIDATE_COLUMNS);
	// Important columns interact more often, so their pairs get more of a row's norm.
	const priorOf = (column: number) =>
		Math.sqrt(Math.sqrt(Math.sqrt(effects[column]!.importance / effects[ranked[0]!]!.importance)));
	const pairs = ranked.flatMap((first, rank) =>
		ranked.slice(0, rank).map((second) => ({ first, second, scale: priorOf(first) * priorOf(second) })),
	);
	return { factors, candidates: [...pairs, { first: effects.length, second: effects.length, scale: 1 }] };
}
