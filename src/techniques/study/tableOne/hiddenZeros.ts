/** Hides the zeros of a line that may hold only a few units, because they would tell which group has those. */
import type { LevelSummary, TableOne, TableOneRow } from "../contract/answer.ts";
import { roundedSummary } from "./exact/fewMissing.ts";

type CategoryRow = Extract<TableOneRow, { kind: "category" }>;

export function hideZeros(stated: TableOneRow, { groups: sizes }: TableOne): TableOneRow {
	if (stated.kind === "withheld") return stated;
	const row = stated.kind === "category" ? hideLevelsWithoutTotal(stated) : stated;
	const summaries: readonly Pick<LevelSummary, "missing">[] = row.groups;
	// A group that is hidden whole may have only a few missing values too.
	if (!summaries.some((one) => one.missing === null) || summaries.some((one) => one.missing)) return row;

	// A group without missing values is shown like one with a few, down to its marks and digits.
	if (row.kind === "category") {
		const groups = row.groups.map((one) => (one.missing === 0 ? markJoined(one, [one]) : one));
		return {
			...row,
			groups,
			overall: row.overall.hasFewMissing ? markJoined(row.overall, groups) : row.overall,
		};
	}
	const groups = row.groups.map((one, at) =>
		one.missing === 0 ? roundedSummary(one, sizes[at]!.records) : one,
	);
	const fewest = Math.min(...sizes.map(({ records }) => records));
	return { ...row, groups, overall: roundedSummary(row.overall, fewest) };
}

/** A stored answer has the zeros of its rare levels. Any other level's hidden total may be printed by another table. */
function hideLevelsWithoutTotal(row: CategoryRow): CategoryRow {
	if (row.overall.count === null && !row.overall.hasFewMissing) return row;
	const hide = (summary: LevelSummary) => ({
		...summary,
		levels: summary.levels.map((one, at) => {
			const total = row.overall.levels[at]!;
			return total.count === null && !total.withMissing ? total : one;
		}),
	});
	return { ...row, groups: row.groups.map(hide) };
}

/** Marks the first level of each of these groups as one that may hold missing values. */
function markJoined(summary: LevelSummary, groups: readonly LevelSummary[]): LevelSummary {
	const firsts = groups.map(({ levels }) => levels.findIndex(({ count }) => count !== 0));
	const levels = summary.levels.map((one, at) => {
		const { level, count, proportion } = one;
		if (count === null || !firsts.includes(at)) return one;
		return { level, count: null, proportion: null, withMissing: { count, proportion: proportion! } };
	});
	return { count: null, missing: null, hasFewMissing: true, levels };
}
