/** Names the counts in the rows of a Table 1, so that a rounded table can round an earlier one's in their place. */
import type { LevelSummary, TableOne, TableOneRow } from "../contract/answer.ts";
import type { Rules } from "../contract/printedCounts.ts";
import type { KeyedCount } from "../presentation/groupCounts.ts";

type Summary = Pick<LevelSummary, "count" | "missing"> & Partial<Pick<LevelSummary, "levels">>;
type Row = Pick<TableOneRow, "column"> & { readonly overall: Summary; readonly groups: readonly Summary[] };

export function listCellCounts(table: TableOne): KeyedCount[] {
	const counts: KeyedCount[] = [];
	const note = (key: string, count: number) => void counts.push({ key, count });
	for (const row of table.rows) if (row.kind !== "withheld") replaceCounts(row, table, note);
	return counts;
}

export function anchorCounts<One extends Row>(row: One, table: TableOne, { anchors }: Rules): One {
	return replaceCounts(row, table, (key) => anchors?.[key]);
}

/** A level's count in all groups has the key of that group in a curve or a model. */
function replaceCounts<One extends Row>(
	row: One,
	{ by, groups, records }: TableOne,
	find: (key: string, count: number) => number | undefined,
): One {
	const replaceIn = (summary: Summary, ...within: (string | undefined)[]): Summary => {
		const replace = (count: number | null, name: unknown) => {
			// The size of the whole table has a range of its own.
			if (!count || count === records) return count;
			return find(JSON.stringify([row.column, name, ...within]), count) ?? count;
		};
		const levels = summary.levels?.map(({ withMissing, ...one }) => ({
			...one,
			count: replace(one.count, one.level),
			...(withMissing && { withMissing: { ...withMissing, count: replace(withMissing.count, one.level)! } }),
		}));
		const [count, missing] = [replace(summary.count, ["count"]), replace(summary.missing, ["missing"])];
		return { ...summary, count, missing, ...(levels && { levels }) };
	};
	const inGroups = row.groups.map((one, at) => replaceIn(one, by, groups[at]!.group));
	return { ...row, overall: replaceIn(row.overall), groups: inGroups };
}
