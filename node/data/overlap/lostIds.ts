/**
 * Finds tables that may hold the same records although only one of them has their ids. If the other cells often repeat,
 * no test can tell such a copy from new records, so the question is whether the rows rule a copy out.
 */
import { type Pair, pairedBy } from "./columnPairs.ts";
import { derivedOnce } from "./derived.ts";
import { MIN_MATCHES } from "./evidence.ts";
import { type ColumnTraits, DIGEST_RANGE, type Sketch } from "./sketch.ts";

/** A column may hold ids if it has this many values per row, or as many as the table has persons. */
const MIN_ID_VALUES = 0.2;
/** Ids have been blanked or masked if this share of the rows has one value in their place. */
const MIN_BLANK_SHARE = 0.5;

interface WithoutIds {
	/** Whether the added table has lost the ids of the earlier one, or has gained some. */
	readonly relation: "lostIds" | "gainedIds";
	/** The other columns that they share. */
	readonly pairs: readonly Pair[];
}

/**
 * Returns undefined unless one table has all other columns of the second, and only one of the two has ids.
 * Columns are paired by name only, because many unrelated tables have some columns of yes and no.
 */
export function pairsWithoutIds(earlier: Sketch, added: Sketch): WithoutIds | undefined {
	const named = pairedBy(earlier, added, "name");
	if (named.length === 0 || (earlier.detail ?? earlier.remnant) === undefined || added.detail === undefined)
		return undefined;

	const tables = [columnsOf(earlier), derivedOnce(added, columnsOf)] as const;
	const pairs = named.filter(([a, b]) => {
		const [one, other] = [tables[0][a]!, tables[1][b]!];
		const isBlanked = (one.hasIds && other.isBlank) || (other.hasIds && one.isBlank);
		return !isBlanked && !one.isCounter && !other.isCounter;
	});
	const unpaired = (side: 0 | 1) => tables[side].filter((_, i) => !pairs.some((pair) => pair[side] === i));

	const hasLost = (side: 0 | 1, other: 0 | 1) => {
		const shared = pairs.filter((pair) => tables[side][pair[side]]!.isInformative).length;
		if (shared <= unpaired(side).filter(({ isInformative }) => isInformative).length) return false;
		const kept = named.filter((pair) => tables[side][pair[side]]!.hasIds);
		const isLost = (column: ColumnTraits) =>
			column.hasIds && !kept.some((pair) => tables[other][pair[other]] === column);
		// A row number is no id of its own, because an export may have renumbered the rows.
		return unpaired(other).some(isLost) && !unpaired(side).some((one) => one.hasIds && !one.isCounter);
	};
	const isCovered = (side: 0 | 1) =>
		tables[side].every(
			(one, i) => !one.isInformative || one.hasIds || named.some((pair) => pair[side] === i),
		);
	if (!isCovered(0) && !isCovered(1)) return undefined;
	if (hasLost(1, 0)) return { relation: "lostIds", pairs };
	return hasLost(0, 1) ? { relation: "gainedIds", pairs } : undefined;
}

export function columnsOf({ columns, counts, detail, remnant, persons }: Sketch): readonly ColumnTraits[] {
	if (remnant !== undefined) return remnant.columns;
	const rows = counts.reduce((sum, count) => sum + count, 0);
	const minIds = Math.max(MIN_MATCHES, Math.min(MIN_ID_VALUES * rows, persons?.digests.length ?? rows));
	return detail!.profiles.map(({ isCounter }, column) => {
		const values = new Map<number, number>();
		let commonest = 0;
		for (const [row, count] of counts.entries()) {
			const token = detail!.tokens[row * columns.length + column]!;
			values.set(token, (values.get(token) ?? 0) + count);
			commonest = Math.max(commonest, values.get(token)!);
		}
		const isBlank = commonest >= MIN_BLANK_SHARE * rows;
		const hasIds = !isBlank && values.size >= minIds;
		return { isInformative: values.size > 1 && !isCounter, isCounter, hasIds, isBlank };
	});
}

/**
 * Estimates the largest number of records that two tables can have in common: the size of the intersection of their rows
 * as multisets. It is exact if the earlier table is sampled whole, and otherwise tends to be too large.
 * @param keys for each sampled row of the earlier table, the digest of the paired columns
 * @param sampled the number of these rows with each key
 * @param added the number of all rows of the added table with each key
 */
export function maxSharedRows(
	{ counts, threshold }: Sketch,
	keys: Float64Array,
	sampled: ReadonlyMap<number, number>,
	added: ReadonlyMap<number, number>,
): number {
	const rate = threshold / DIGEST_RANGE;
	let [matches, shared] = [0, 0];
	for (const [row, key] of keys.entries()) {
		const [count, others] = [counts[row]!, added.get(key) ?? 0];
		// Identical rows are sampled together, and the others with this key each at the rate.
		const own = count + (sampled.get(key)! - count) / rate;
		if (others > 0) matches += count;
		shared += (count / rate) * Math.min(1, others / own);
	}
	return Math.min(matches, shared) < MIN_MATCHES ? 0 : shared;
}
