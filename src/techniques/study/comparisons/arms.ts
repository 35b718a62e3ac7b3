/** Counts each subgroup's records and events at each level of the effect, as a forest plot shows them. */
import type { Levels } from "./levels.ts";
import type { CountedLevels, LevelCount } from "./result.ts";

/**
 * Returns one level for each pair of a subgroup and an arm. The records without a subgroup count as one more subgroup,
 * because the arms' totals would reveal them.
 */
export function crossLevels(subgroups: Levels, arms: Levels): Levels {
	return {
		term: nameCrossing(subgroups.term),
		names: [...subgroups.names, null].flatMap((subgroup) =>
			arms.names.map((arm) => JSON.stringify([subgroup, arm])),
		),
		read(table, weights) {
			const own = subgroups.read(table, weights);
			return arms.read(table, weights).map((arm, row) => {
				const subgroup = own[row]! < 0 ? subgroups.names.length : own[row]!;
				return arm < 0 ? -1 : subgroup * arms.names.length + arm;
			});
		},
	};
}

/** No formula has such a term. */
function nameCrossing(term: string): string {
	return `${term} by arm`;
}

/** Returns the counts of a term's subgroups, each with its arms if they were counted. */
export function listSubgroupCounts(
	term: string,
	counts: readonly CountedLevels[],
): (LevelCount & { readonly arms?: readonly LevelCount[] })[] {
	const [own = [], crossed] = [term, nameCrossing(term)].map(
		(name) => counts.find((one) => one.term === name)?.levels,
	);
	if (crossed === undefined) return [...own];
	return own.map((subgroup) => ({
		...subgroup,
		arms: crossed.flatMap((cell) => {
			const [name, level] = JSON.parse(cell.level) as [string | null, string];
			return name === subgroup.level ? { ...cell, level } : [];
		}),
	}));
}
