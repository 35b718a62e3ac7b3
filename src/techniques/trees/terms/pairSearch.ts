/**
 * The rounds that search for pairwise interactions, using coarse tables of the residuals (FAST; Lou et al.
 * 2013). The model is frozen during these rounds, so their sums accumulate.
 */

import { sumOf, sumOfSquares } from "#src/statistics/sumOf.ts";
import { coarseAxis, largest } from "../bins/axes.ts";
import type { Table } from "../job/table.ts";
import { drawsOf, type Step, type StepSize } from "../state/step.ts";
import type { TreeState } from "../state/treeState.ts";
import { contrastSums } from "./contrastSums.ts";
import { contrastsOf, maxContrasts, normalized } from "./contrasts.ts";
import { flatTerm, strengthOf, termsOf } from "./terms.ts";

/** Candidate pairs are formed from this many of the strongest columns. */
const CANDIDATE_COLUMNS = 24;
const CELLS = 3;
/**
 * The fractions of the job's rounds that precede the search and, in a job with noise, that the search uses.
 */
const BEFORE = 0.35;
const SEARCH_SHARE = 0.08;
const FEWEST_JOB_ROUNDS = 10;
/**
 * The minimum number of records per standard deviation of a round's noise. Below it no pair would stand out,
 * so the rounds are used for cycles.
 */
const MIN_SIGNAL_TO_NOISE = 100;
/** Noise alone lets a pair through with a probability of exp(-5) at most. */
const SIGNIFICANCE = 5;

export function pairsSought({ spec: { model, training }, columns }: Table): number {
	const canSearch = columns.length > 1 && training.rounds >= FEWEST_JOB_ROUNDS;
	return canSearch && "pairs" in model && typeof model.pairs === "number" ? model.pairs : 0;
}

function searchSteps({ spec: { training }, hasNoise }: Table): { first: number; count: number } {
	return {
		first: Math.ceil(BEFORE * training.rounds),
		count: hasNoise ? Math.ceil(SEARCH_SHARE * training.rounds) : 1,
	};
}

export function isSearching(table: Table, { steps, signalToNoise }: TreeState): boolean {
	if (pairsSought(table) === 0 || (table.hasNoise && signalToNoise < MIN_SIGNAL_TO_NOISE)) return false;
	const { first, count } = searchSteps(table);
	return steps >= first && steps < first + count;
}

export function pairSearchSize(table: Table): StepSize {
	const counts = maxContrasts(table, CELLS, CELLS);
	const candidates = pairsSought(table) === 0 ? [] : pairsOf(largest(counts, CANDIDATE_COLUMNS));
	const length = sumOf(candidates.map(([a, b]) => counts[a]! * counts[b]!)) * table.outputs;
	return { length, touched: length };
}

function pairsOf(columns: readonly number[]): (readonly [number, number])[] {
	return columns.flatMap((first, i) => columns.slice(i + 1).map((second) => [first, second] as const));
}

export function pairSearchStep(table: Table, state: TreeState): Step {
	const { bins } = state;
	const terms = termsOf(table, state);
	const candidates = pairsOf(
		largest(
			bins.map((_, column) => strengthOf(terms[1 + column]!, bins)),
			CANDIDATE_COLUMNS,
		),
	);
	const axes = bins.map((own, column) => coarseAxis(column, own, CELLS));
	const draw = drawsOf(state);
	const contrasts = candidates.map(([a, b]) => contrastsOf(table, bins, [axes[a]!, axes[b]!], CELLS, draw));
	const sums = contrastSums(
		table,
		state,
		normalized(
			contrasts,
			candidates.map(() => 1),
		),
	);
	return {
		...sums,
		next(sum, deviation) {
			const pairSums = sum.map((value, i) => value + (state.pairSums[i] ?? 0));
			const { first, count } = searchSteps(table);
			if (state.steps + 1 < first + count) return { ...state, pairSums };
			const evidence = sums.parts(pairSums).map((part) => beyondNoise(part, count * deviation * deviation));
			const found = largest(evidence, pairsSought(table)).filter((pair) => evidence[pair]! > 0);
			const pairs = found.map((pair) => flatTerm(table, bins, candidates[pair]!));
			return { ...state, pairSums: new Float64Array(), terms: [...terms, ...pairs] };
		},
	};
}

/**
 * Returns the squared norm of the sums, minus a bound on the part that noise alone may explain (Laurent and
 * Massart 2000, lemma 1).
 */
function beyondNoise(sums: Float64Array, variance: number): number {
	return (
		sumOfSquares(sums) -
		variance * (sums.length + 2 * Math.sqrt(sums.length * SIGNIFICANCE) + 2 * SIGNIFICANCE)
	);
}
