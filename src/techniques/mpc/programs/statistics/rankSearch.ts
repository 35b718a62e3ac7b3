/**
 * Finds the grid cell that contains a rank, by a two-level, 64-way search. All comparisons of a level run in parallel,
 * and the first level obliviously selects the counts for the second.
 */
import { sumOfCounts } from "../../arithmetic/bounds.ts";
import { isNegative } from "../../arithmetic/comparison.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { prefixSums } from "../../arithmetic/prefixes.ts";
import type { StageCircuit } from "../../stageCircuit.ts";

/** The branching factor of the search. */
const PART = 64;
export const CELLS = PART * PART;

/** Returns all organizations' counts up to and including each cell. The parameters are those of `sumOfCounts`. */
export function cumulativeCounts(circuit: StageCircuit, name: string, cap: number, total?: string): Numbers {
	// Share per-cell counts, because the search selects a single part only if the cumulative counts never decrease.
	const counts = sumOfCounts(circuit, name, CELLS, cap, total);
	return prefixSums(counts, CELLS).within(0, Number(counts.range.largest));
}

/**
 * Returns for each rank the first cell whose cumulative count reaches it, or else the last cell. Rounds: two
 * sequential comparisons, plus 1.
 */
export function cellsOfRanks(upTo: Numbers, ranks: Numbers): Numbers {
	/** Whether each count is below its rank. The last count of a part needs no comparison. */
	const isBelow = (counts: Numbers) => isNegative(counts.minus(ranks.repeated(PART - 1)));
	const ends = Array.from({ length: PART - 1 }, (_, part) => part * PART + PART - 1);
	const partsBelow = isBelow(upTo.at(Array.from({ length: ranks.length }, () => ends).flat()));
	const rows = { rows: ranks.length, inner: PART, columns: PART - 1 };
	const ofPart = Array.from({ length: PART }, (_, part) =>
		Array.from({ length: PART - 1 }, (_, cell) => part * PART + cell),
	);
	const { vector } = marksOf(partsBelow).matrixTimes(upTo.at(ofPart.flat()), rows);
	const cellsBelow = isBelow(new Numbers(upTo.circuit, vector, 0, upTo.range));
	return partsBelow
		.sum(PART - 1)
		.scaled(BigInt(PART))
		.plus(cellsBelow.sum(PART - 1));
}

/** Turns rows of 63 bits of the form 1, ..., 1, 0, ..., 0 into rows of 64 that mark the first 0. */
function marksOf(below: Numbers): Numbers {
	const [one, zero] = [below.length, below.length + 1];
	const padded = Numbers.join([below, Numbers.constant(below.circuit, [1, 0])]);
	const shifted = (by: 0 | 1) =>
		padded.at(
			Array.from({ length: (below.length / (PART - 1)) * PART }, (_, place) => {
				const index = (place % PART) - by;
				if (index < 0) return one;
				return index === PART - 1 ? zero : Math.floor(place / PART) * (PART - 1) + index;
			}),
		);
	return shifted(1).minus(shifted(0)).within(0, 1);
}
