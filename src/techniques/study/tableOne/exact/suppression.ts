/**
 * Cell suppression for one category of a Table 1. A hidden cell is a corner of a rectangle of hidden cells, around which
 * records can move without changing any number that is shown (the hypercube method). Zeros are shown, so no corner may be
 * or become empty.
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
	const groups = [...units, overall].map((counts, group) =>
		counts.map(
			(count, level): Cell => ({
				units: count,
				least: joined[group]?.includes(level) ? 2 : 1,
				group,
				level,
				isHidden: hidesOverall && counts === overall,
			}),
		),
	);
	const levels = overall.map((_, level) => groups.map((cells) => cells[level]!));

	const small = groups.flat().filter((cell) => isSmall(cell.units, smallestCell));
	const rare = [...overall.keys()].filter((level) => isSmall(overall[level]!, smallestCell));
	const isSafe = rare.length === 0 || listMerged(overall).every((set) => hideMerged(set, rare, groups));
	if (!isSafe || !small.every((cell) => hideWithRectangle(cell, groups)))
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
 * Hides all cells of a set of levels if one of them is rare, because the set's total less the others would give it.
 * Returns false if a rare level is alone in the set within some group, so that no record can move inside the set.
 */
function hideMerged(
	set: readonly number[],
	rare: readonly number[],
	groups: readonly (readonly Cell[])[],
): boolean {
	const lines = groups.map((cells) => cells.filter(({ level, units }) => units > 0 && set.includes(level)));
	const isRare = ({ level }: Cell) => rare.includes(level);
	if (lines.at(-1)!.length < 2 || !lines.at(-1)!.some(isRare)) return true;

	for (const cell of lines.flat()) cell.isHidden = true;
	return lines.every((line) => line.length > 1 || !line.some(isRare));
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
