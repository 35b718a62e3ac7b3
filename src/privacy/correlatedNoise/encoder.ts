/**
 * The encoder for correlated noise. It combines a participant's past clipped sums into the vector that a
 * round releases.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { addScaled } from "../../statistics/matrices.ts";
import { type CorrelationStrategy, cycleOf, firstOfNode } from "./strategy.ts";

/** The sum of this participant's batches from round `first` to round `last`. */
interface PastSum {
	readonly first: number;
	readonly last: number;
	readonly sum: Float64Array;
}

/**
 * The past sums, without noise, that a participant still needs. They are kept only in memory, so a restart or
 * a worker failure starts a new history. This only removes terms from the combinations, so the sensitivity
 * bound still holds.
 */
export interface CorrelationHistory {
	/** A unique name. A charge for one history does not pay for another. */
	readonly name: string;
	/** The last round that was combined. */
	readonly round: number;
	readonly past: readonly PastSum[];
}

/** Returns a history's buffers for transfer between threads, so that only one copy of its sums exists. */
export function historyBuffers(history: CorrelationHistory | undefined): ArrayBuffer[] {
	return (history?.past ?? []).map(({ sum }) => sum.buffer as ArrayBuffer);
}

export interface CombinedSum {
	readonly values: Float64Array;
	/**
	 * The participations in this sum, named by history and cycle. Each is charged once, before the first vector
	 * that contains it is sent.
	 */
	readonly participations: readonly string[];
	readonly history: CorrelationHistory;
}

/**
 * Returns the combination that a round releases, and the history for the next round. Combining a round again
 * starts a new history, because a participation's charge covers only one release per round.
 * @param history this participant's history for the job, or undefined if there is none
 * @param sum x_t, the clipped sum of this round's batch, which is retained and must not be modified
 */
export function combine(
	strategy: CorrelationStrategy,
	history: CorrelationHistory | undefined,
	round: number,
	sum: Float64Array,
): CombinedSum {
	const known = history !== undefined && history.round < round ? history : undefined;
	const name = known?.name ?? toHex(randomBytes(8));
	const { values, past } =
		strategy.kind === "tree"
			? nodeAt(strategy, known?.past ?? [], round, sum)
			: rowAt(strategy, known?.past ?? [], round, sum);
	// A tree node is within one cycle, but the terms of a banded row can span two.
	const cycles = new Set(
		(strategy.kind === "tree" ? past.slice(-1) : past).map(({ last }) => cycleOf(strategy, last)),
	);
	return {
		values,
		participations: [...cycles].map((cycle) => `${name}/${cycle}`),
		history: { name, round, past },
	};
}

/** Returns the name that {@link combine} will give to a round's own participation, or an unused one for a new history. */
export function foreseeParticipation(
	strategy: CorrelationStrategy,
	history: CorrelationHistory | undefined,
	round: number,
): string {
	const isContinued = history !== undefined && history.round < round;
	return `${isContinued ? history.name : "new"}/${cycleOf(strategy, round)}`;
}

/**
 * Removes the last round from a history that {@link combine} returned, so that the round can be combined again under the
 * same charge. The caller must release at most one of that round's combinations.
 */
export function undoRound({ name, round, past }: CorrelationHistory): CorrelationHistory {
	return { name, round: round - 1, past: past.slice(0, -1) };
}

interface Combination {
	readonly values: Float64Array;
	readonly past: readonly PastSum[];
}

/** Returns the tree node that ends at this round: the round's sum plus the smaller nodes that it covers. */
function nodeAt(
	strategy: CorrelationStrategy,
	past: readonly PastSum[],
	round: number,
	sum: Float64Array,
): Combination {
	const first = firstOfNode(strategy, round);
	const cycle = cycleOf(strategy, round);
	// The nodes that the latest one covers were kept only for `undoRound`.
	const latest = past.at(-1);
	const kept = past.filter(
		(node) => (node === latest || node.first < latest!.first) && cycleOf(strategy, node.first) === cycle,
	);

	const values = sum.slice();
	for (const node of kept) if (node.first >= first) addScaled(values, node.sum, 1);
	return { values, past: [...kept, { first, last: round, sum: values }] };
}

function rowAt(
	{ coefficients }: CorrelationStrategy,
	past: readonly PastSum[],
	round: number,
	sum: Float64Array,
): Combination {
	const reached = [
		...past.filter(({ last }) => round - last < coefficients.length),
		{ first: round, last: round, sum },
	];
	const values = new Float64Array(sum.length);
	for (const term of reached) addScaled(values, term.sum, coefficients[round - term.last]!);
	return { values, past: reached };
}
