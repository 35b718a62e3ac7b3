/** Two tables that both number their rows from 1 have equal rows wherever the other cells happen to agree. */
import { repetitionsAmong } from "#src/data/survey/repeatedRecords.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { DIGEST_RANGE, rateOf, type Sketch } from "./sketch.ts";

/** Equal rows are records of both tables if so many are less likely than this by chance. */
const MAX_CHANCE = 0.01;

/**
 * Whether numbering explains the equal rows of two tables with the same columns. Their count is then a Poisson variable,
 * whose tail Chernoff's inequality bounds.
 * @param equal the number of rows in both samples
 */
export function areNumberedAlike(earlier: Sketch, added: Sketch, equal: number): boolean {
	const counter = findCounter(added);
	if (counter < 0) return false;

	const rows = listRows(added);
	const groups = Map.groupBy(rows, (row) => row.with(counter, 0).join());
	// A small table may have no two rows that agree, however often they do. One pair is therefore assumed.
	const agreeing = 2 + sumOf([...groups.values()].map(({ length }) => length * (length - 1)));
	const odds = agreeing / Math.max(1, rows.length * (rows.length - 1) - agreeing);

	// Without the earlier cells, every number may be in both tables.
	const numbers = Map.groupBy(listRows(earlier), (row) => row[counter]);
	const common = earlier.detail
		? sumOf(rows.map((row) => numbers.get(row[counter])?.length ?? 0))
		: Math.min(rows.length, earlier.digests.length);
	// Equal rows are sampled together, and the others independently.
	const rate = earlier.detail ? Math.max(earlier.threshold, added.threshold) / DIGEST_RANGE : 1;
	const expected = (Math.max(0, common - equal) / rate) * odds;
	return equal <= expected || equal * (1 + Math.log(expected / equal)) - expected > Math.log(MAX_CHANCE);
}

/** Estimates the rows that two tables have in common apart from their numbers, which each export may begin anew. */
export function countRenumberedRows(earlier: Sketch, added: Sketch): number {
	const counter = findCounter(added);
	if (counter < 0 || earlier.columns.length !== added.columns.length) return 0;

	const samples = [earlier, added].map((sketch) => {
		const counts = new Map<number, number>();
		for (const row of listRows(sketch)) {
			// Each token is a keyed hash already.
			const key = row.reduce((sum, token, column) => sum + token * (column === counter ? 0 : column + 1), 0);
			counts.set(key, (counts.get(key) ?? 0) + 1);
		}
		return counts;
	});
	return repetitionsAmong(samples, rateOf(earlier) * rateOf(added), false)[0]?.rows ?? 0;
}

function findCounter({ detail }: Sketch): number {
	return detail?.profiles.findIndex(({ isCounter }) => isCounter) ?? -1;
}

function listRows({ columns: { length: width }, digests, detail }: Sketch): Uint32Array[] {
	if (detail === undefined) return [];
	return Array.from(digests, (_, row) => detail.tokens.subarray(row * width, (row + 1) * width));
}
