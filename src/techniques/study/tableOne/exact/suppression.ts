/**
 * Cell suppression for one category of a Table 1. A hidden cell is a corner of a rectangle of hidden cells, around which
 * records can move without changing any number that is shown (the hypercube method). Zeros are shown, so no corner may be
 * or become empty. A level that is small in all groups together is first pooled with others.
 */
import type { StudySetting } from "../../contract/table.ts";
import { isSmall, unitsTogether } from "../../regression/smallCounts.ts";

interface Cell {
	readonly units: number;
	/** The units that a reader knows it to have, if it is hidden. */
	readonly least: number;
	readonly group: number;
	readonly level: number;
	isHidden: boolean;
}

/**
 * Hides the small cells, and others until no subtraction gives a hidden cell or a small total of hidden cells. It hides
 * all if a small cell has no rectangle.
 * @param units by group and level. A group has no units, or at least the smallest cell.
 * @param hidesOverall whether all groups together are hidden anyway
 * @param joined by group, the levels that hold missing values besides their own
 * @param listMerged returns the sets of levels whose totals may be shown elsewhere, given the units with each level
 * @returns whether each cell is hidden, by group and level. The last group is all groups together.
 */
export function hiddenCells(
	units: readonly (readonly number[])[],
	hidesOverall: boolean,
	{ smallestCell, hasPersons }: Pick<StudySetting, "smallestCell" | "hasPersons">,
	joined: readonly (readonly number[])[] = [],
	listMerged: (units: readonly number[]) => readonly (readonly number[])[] = () => [],
): boolean[][] {
	const together = (counts: readonly number[]) => unitsTogether(counts, hasPersons);
	const overall = units[0]!.map((_, level) => together(units.map((group) => group[level]!)));
	// A level that no other group has may be rare in a hidden one.
	const isRare = (count: number) => isSmall(count, smallestCell) || (hidesOverall && count === 0);
	const rare = [...overall.keys()].filter((level) => isRare(overall[level]!));
	const merged = rare.length > 0 ? listMerged(overall) : [];
	const pool = choosePool(units, overall, rare, merged, (counts) => together(counts) >= smallestCell);

	// Only the pool's total enters what follows, so the pattern is the same wherever the rare levels' units are.
	const addPool = (counts: readonly number[]) =>
		counts.map((count, level) => {
			if (level === pool[0]) return together(pool.map((one) => counts[one]!));
			return pool.includes(level) ? 0 : count;
		});
	const groups = [...units, overall].map(addPool).map((counts, group) =>
		counts.map(
			(count, level): Cell => ({
				units: count,
				least: joined[group]?.includes(level) ? 2 : 1,
				group,
				level,
				isHidden: pool.includes(level) || (hidesOverall && group === units.length),
			}),
		),
	);
	const levels = overall.map((_, level) => groups.map((cells) => cells[level]!));

	const small = groups.flat().filter((cell) => isSmall(cell.units, smallestCell));
	if (!small.every((cell) => hideWithRectangle(cell, groups)))
		return groups.map((cells) => cells.map(() => true));

	// The rest of a line is its total less the cells that are shown. A level has no total once its last cell is hidden.
	const hasSmallRest = (line: readonly Cell[]) =>
		isSmall(together(line.flatMap((cell) => (cell.isHidden ? cell.units : []))), smallestCell);
	const hideOneOf = (line: readonly Cell[]) =>
		line
			.filter((cell) => !cell.isHidden && cell.units > 0)
			.sort((a, b) => a.units - b.units)
			.some((cell) => hideWithRectangle(cell, groups));
	for (let hasChanged = true; hasChanged;) {
		const lines = [...groups, ...levels.filter((line) => !line.at(-1)!.isHidden)];
		hasChanged = lines.filter(hasSmallRest).some(hideOneOf);
	}
	return groups.map((cells) => cells.map(({ isHidden }) => isHidden));
}

/**
 * Returns the levels whose rows are hidden whole, with their zeros: the rare ones, those that the study merges with them,
 * and the smallest others until each group has enough units in them. Subtraction gives only that total. The order of the
 * others does not depend on the groups, so no table of these records prints the total of the first.
 */
function choosePool(
	units: readonly (readonly number[])[],
	overall: readonly number[],
	rare: readonly number[],
	merged: readonly (readonly number[])[],
	isEnough: (counts: readonly number[]) => boolean,
): number[] {
	if (rare.length === 0) return [];
	const common = [...overall.keys()].filter((level) => overall[level]! > 0 && !rare.includes(level));
	common.sort((a, b) => overall[a]! - overall[b]!);
	const partners = merged.filter((set) => set.some((level) => rare.includes(level))).flat();
	const pool = new Set([...rare, ...partners]);
	const filled = units.filter((counts) => counts.some((count) => count > 0));
	for (const level of common) {
		pool.add(level);
		if (filled.every((counts) => isEnough([...pool].map((one) => counts[one]!)))) break;
	}
	return [...pool];
}

/** Takes the rectangle that hides the fewest further cells, and then units. Returns false if there is none. */
function hideWithRectangle(cell: Cell, groups: readonly (readonly Cell[])[]): boolean {
	let best: { readonly shown: Cell[]; readonly units: number } | undefined;
	for (const other of groups.flat()) {
		if (other.group === cell.group || other.level === cell.level) continue;
		const [beside, across] = [groups[cell.group]![other.level]!, groups[other.group]![cell.level]!];
		// A level's total moves with its cell, and another group's cell against it.
		const hasTotals = Math.max(cell.group, other.group) === groups.length - 1;
		const corners = hasTotals ? [cell, across, beside, other] : [cell, other, beside, across];
		const canLose = (two: readonly Cell[]) => two.every(({ units, least }) => units > least);
		if (corners.some(({ units }) => units === 0)) continue;
		if (!canLose(corners.slice(0, 2)) && !canLose(corners.slice(2))) continue;
		const shown = corners.filter(({ isHidden }) => !isHidden);
		const units = shown.reduce((sum, corner) => sum + corner.units, 0);
		if (best === undefined || (shown.length - best.shown.length || units - best.units) < 0)
			best = { shown, units };
		if (shown.length === 0) break;
	}
	for (const corner of best?.shown ?? []) corner.isHidden = true;
	return best !== undefined;
}
