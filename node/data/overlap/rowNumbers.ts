/** Two tables that both number their rows from 1 have equal rows wherever the other cells happen to agree. */
import { sumOf } from "#src/statistics/sumOf.ts";
import { DIGEST_RANGE, type Sketch } from "./sketch.ts";

/** Equal rows are records of both tables if so many are less likely than this by chance. */
const MAX_CHANCE = 0.01;

/**
 * Whether numbering explains the equal rows of two tables with the same columns. Their count is then a Poisson variable,
 * whose tail Chernoff's inequality bounds.
 * @param equal the number of rows in both samples
 */
export function areNumberedAlike(earlier: Sketch, added: Sketch, equal: number): boolean {
	const profiles = added.detail?.profiles ?? [];
	const counter = profiles.findIndex(({ isCounter }) => isCounter);
	if (counter < 0) return false;

	const rows = listRows(added);
	const groups = Map.groupBy(rows, (row) => row.with(counter, 0).join());
	const agreeing = sumOf([...groups.values()].map(({ length }) => length * (length - 1)));
	const odds = agreeing / Math.max(1, rows.length * (rows.length - 1) - agreeing);

	// Without the earlier cells, every number may be in both tables.
	const numbers = new Set(listRows(earlier).map((row) => row[counter]));
	const common = earlier.detail
		? rows.filter((row) => numbers.has(row[counter])).length
		: Math.min(rows.length, earlier.digests.length);
	// Equal rows are sampled together, and the others independently.
	const rate = earlier.detail ? Math.max(earlier.threshold, added.threshold) / DIGEST_RANGE : 1;
	const expected = (Math.max(0, common - equal) / rate) * odds;
	return equal <= expected || equal * (1 + Math.log(expected / equal)) - expected > Math.log(MAX_CHANCE);
}

function listRows({ columns: { length: width }, digests, detail }: Sketch): Uint32Array[] {
	if (detail === undefined) return [];
	return Array.from(digests, (_, row) => detail.tokens.subarray(row * width, (row + 1) * width));
}
