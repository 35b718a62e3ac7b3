/** Counts the buckets of columns of codes. The frequent ones become cells, and all other rows of a column share one more. */
import { BUCKETS } from "#src/data/features/buckets.ts";
import type { AdditiveState, PhaseRound, PhaseRules } from "../additiveState.ts";
import { readBucket } from "../cells/axes.ts";
import { newGroup } from "../cells/groups.ts";
import { columnEffects } from "../effects.ts";
import { normOf } from "../scorer.ts";
import type { CodeColumn, Terms } from "../terms.ts";
import { termWeights } from "../whitening.ts";
import { cellsInRound, MAX_CELL_VALUES } from "./cellSums.ts";

const COLUMNS_IN_ROUND = MAX_CELL_VALUES / BUCKETS;
/** Two rounds count them all, and even a job of the fewest rounds has two. */
const MAX_COUNTED = 2 * COLUMNS_IN_ROUND;
/** In standard deviations of the noise. Many empty buckets pass, and occupancy.ts removes them later. */
const THRESHOLD = { text: 1, number: 2.5 };
/** A number's part of a row's norm, where a text's is 1. A column of numbers usually has fewer values. */
const NUMBER_PART = 0.5;
/** Most whole numbers are quantities, which their curve fits. */
const NUMBER_PRIOR = 0.1;

/** Returns the columns whose codes are tested: texts before numbers, and then by their importance in the first fit. */
function countedColumns(terms: Terms, { covariances, whitening, average }: AdditiveState): CodeColumn[] {
	const effects = columnEffects(terms, covariances, termWeights(terms, whitening, average));
	const rank = (one: CodeColumn, other: CodeColumn) =>
		Number(one.isNumber) - Number(other.isNumber) ||
		effects[other.column]!.importance - effects[one.column]!.importance;
	return terms.codeColumns.toSorted(rank).slice(0, MAX_COUNTED);
}

/** Returns the places among the counted columns that a round counts. The columns take turns if they are many. */
function placesIn({ terms, state }: Pick<PhaseRound, "terms" | "state">, sum = state.sums): number[] {
	const count = Math.min(MAX_COUNTED, terms.codeColumns.length);
	const places = Array.from({ length: count }, (_, place) => place);
	return count <= COLUMNS_IN_ROUND ? places : places.filter((place) => place % 2 === sum % 2);
}

/** Returns each column's part of a row's norm in a round that counts these columns. */
function divideNorm(columns: readonly CodeColumn[]): Float64Array {
	const parts = Float64Array.from(columns, ({ isNumber }) => (isNumber ? NUMBER_PART : 1));
	const norm = normOf(parts);
	return parts.map((part) => part / norm);
}

/** Returns the standard deviation of the noise on a bucket's share of the rows, after all rounds that counted its column. */
function computeShareNoise(
	terms: Terms,
	state: AdditiveState,
	counted: readonly CodeColumn[],
	place: number,
): number {
	let [rounds, total] = [0, 0];
	for (let sum = 0; sum < state.sums; sum++) {
		const places = placesIn({ terms, state }, sum);
		if (!places.includes(place)) continue;
		rounds++;
		total += divideNorm(places.map((one) => counted[one]!))[places.indexOf(place)]!;
	}
	return (state.noise * Math.sqrt(rounds)) / total;
}

export const bucketsPhase: PhaseRules = {
	length: ({ cells, codeColumns }) =>
		cells === 0 ? 0 : BUCKETS * Math.min(COLUMNS_IN_ROUND, codeColumns.length),

	writer(round) {
		const { terms, state } = round;
		const counted = countedColumns(terms, state);
		const columns = placesIn(round).map((place) => counted[place]!);
		const parts = divideNorm(columns);
		return {
			addTerms({ features }, vector) {
				for (let i = 0; i < columns.length; i++) {
					const bucket = readBucket(features, columns[i]!.firstBit);
					vector.add(i * BUCKETS + (bucket % BUCKETS), bucket === BUCKETS ? 0 : parts[i]!);
				}
			},
		};
	},

	/** `pooled` holds each bucket's total over its rounds, in standard deviations of a round's noise. */
	step(round, { values, noise }) {
		const pooled = new Float64Array(BUCKETS * Math.min(MAX_COUNTED, round.terms.codeColumns.length));
		pooled.set(round.state.pooled);
		for (const [i, place] of placesIn(round).entries())
			for (let bucket = 0; bucket < BUCKETS; bucket++)
				pooled[place * BUCKETS + bucket]! += values[i * BUCKETS + bucket]! / noise;
		return { pooled };
	},

	end(terms, state) {
		if (state.sums === 0) return {};

		const turns = Array.from({ length: state.sums }, (_, sum) => placesIn({ terms, state }, sum)).flat();
		const counted = countedColumns(terms, state);
		const frequent = counted
			.flatMap((_, place) => {
				const noise = Math.sqrt(Math.max(1, turns.filter((turn) => turn === place).length));
				const counts = state.pooled.subarray(place * BUCKETS, (place + 1) * BUCKETS);
				return Array.from(counts, (count, bucket) => ({ place, bucket, sigmas: count / noise }));
			})
			.filter(({ place, sigmas }) => sigmas > THRESHOLD[counted[place]!.isNumber ? "number" : "text"])
			.sort((one, other) => other.sigmas - one.sigmas)
			.slice(0, Math.max(0, cellsInRound(terms) - counted.length));

		const tested = counted.flatMap(({ firstBit, isNumber }, place) => {
			const own = frequent.filter((one) => one.place === place);
			if (own.length === 0) return [];

			const buckets = own.map(({ bucket }) => bucket);
			const group = newGroup(
				[{ kind: "buckets", firstBit, buckets }],
				terms.outputs,
				isNumber ? NUMBER_PRIOR : 1,
			);
			const noise = computeShareNoise(terms, state, counted, place);
			return { ...group, counts: { shares: Float64Array.from(own, ({ sigmas }) => sigmas * noise), noise } };
		});
		return { cells: { tested, kept: [] } };
	},
};
