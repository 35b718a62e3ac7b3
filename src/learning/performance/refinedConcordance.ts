/** Removes most of the error that wide bins of scores leave in the concordance, as refinedAuc.ts does for the AUC. */
import { type Row, type Statistic, sumRows } from "./passes.ts";

/** The weights by time and score. Its even lines hold events, and each is followed by the censored rows of its time bin. */
export interface ExitTable {
	readonly table: Float64Array;
	readonly width: number;
	readonly events: number;
	readonly pairs: number;
	findCell(row: Row, time: number, hasEvent: boolean): number;
}

/**
 * Returns what the pairs within a bin add to the concordance, in one pass of one sum. To first order, such a pair counts
 * one half plus the rank of its event less that of its survivor.
 * @param rank returns a score's approximate rank within its bin, from -0.5 to 0.5
 */
export function* sumRankGain(exits: ExitTable, rank: (score: number) => number): Statistic<number> {
	const { events, pairs, findCell } = exits;
	const balances = balancePairs(exits);
	// The sum is scaled to grow with the number of rows, as the others do.
	const [gain = 0] = yield* sumRows(1, (sums, row) => {
		let balance = balances[findCell(row, row.time, row.outcome === 1)]!;
		if (row.entry > Number.NEGATIVE_INFINITY) balance -= balances[findCell(row, row.entry, false)]!;
		sums[0]! += (row.weight * rank(row.score) * balance * events) / pairs;
	});
	return gain / events;
}

/** Returns for a row in each cell its pairs within its bin as the event, less those as the survivor. */
function balancePairs({ table, width }: ExitTable): Float64Array {
	const lines = table.length / width;
	const balances = new Float64Array(table.length);
	for (let bin = 0; bin < width; bin++) {
		let [later, earlierEvents] = [0, 0];
		for (let line = 0; line < lines; line++) later += table[line * width + bin]!;
		for (let line = 0; line < lines; line++) {
			const [cell, isEvent] = [line * width + bin, line % 2 === 0];
			later -= table[cell]!;
			balances[cell] = (isEvent ? later : 0) - earlierEvents;
			if (isEvent) earlierEvents += table[cell]!;
		}
	}
	return balances;
}
