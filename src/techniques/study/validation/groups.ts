/** The calibration groups: runs of the histogram's bins, each with at least the smallest cell of each outcome. */
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import { unitsByPart } from "../regression/smallCounts.ts";
import { BINS, type FindBin, type Run, runsOf } from "./histogram.ts";
import { classesOf, type Scored } from "./scores.ts";

export const MAX_GROUPS = 10;

/** Takes one sum. */
export function chooseGroups(
	scored: Scored,
	histogram: readonly Float64Array[],
	findBin: FindBin,
): Steps<ExactSum, Run[]> {
	return guardGroups(scored, plannedGroups(scored, histogram), findBin);
}

/** Aims at tenths of the records. A pooled histogram is approximate, so its groups get a margin. */
function plannedGroups({ setting, records, isPooled }: Scored, histogram: readonly Float64Array[]): Run[] {
	const least = (isPooled ? 1.25 : 1) * setting.smallestCell;
	const tenthAt = (bin: number) =>
		Math.floor(
			(MAX_GROUPS * histogram.reduce((sum, rows) => sum + sumOf(rows.subarray(0, bin)), 0)) / records + 1e-6,
		);
	const isEnough = (start: number, end: number) =>
		tenthAt(end) > tenthAt(start) && histogram.every((rows) => sumOf(rows.subarray(start, end)) >= least);
	const runs = runsOf(BINS, isEnough);
	return runs.length > 0 ? runs : [[0, BINS]];
}

/** Counts each class in each group, and joins the groups that have too few units. */
function* guardGroups(scored: Scored, groups: readonly Run[], findBin: FindBin): Steps<ExactSum, Run[]> {
	const classes = classesOf(scored);
	const parts = classes.count * groups.length;
	const local = (table: StudyTable) => {
		const [own, group] = [classes.of(table), groupsOfRows(table, groups, findBin)];
		return unitsByPart(table, { parts, partOf: (_, row) => own[row]! * groups.length + group[row]! });
	};
	const units = yield { name: "groups", length: parts, span: "counts", local };

	// A person can be in several groups, whose counts then do not add up.
	const joined = (counts: Float64Array) => (scored.hasRepeats ? Math.max(...counts) : sumOf(counts));
	const firsts = Array.from({ length: classes.count }, (_, one) => one * groups.length);
	const isEnough = (start: number, end: number) =>
		firsts.every(
			(first) => joined(units.subarray(first + start, first + end)) >= scored.setting.smallestCell,
		);
	const runs = runsOf(groups.length, isEnough).map(
		([start, end]): Run => [groups[start]![0], groups[end - 1]![1]],
	);
	// Every site has enough of each class, so all records together do.
	return runs.length > 0 ? runs : [[0, BINS]];
}

export function groupsOfRows(table: StudyTable, groups: readonly Run[], findBin: FindBin): Float64Array {
	const groupOfBin = groups.flatMap(([start, end], at) => new Array<number>(end - start).fill(at));
	return table.values("score").map((value) => groupOfBin[findBin(value)]!);
}
