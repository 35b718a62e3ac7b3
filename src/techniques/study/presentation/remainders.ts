/**
 * The counts that a reader can make of several analyses, when a cohort is split by a column. The whole minus the other
 * subgroups is one subgroup, plus the few records in which that column is missing.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import { listConditionColumns, type Total } from "./flowTotals.ts";

interface Counted {
	readonly total: Total;
}

/** The analyses that are combined, and a function that combines one of their figures. */
export interface Remainder<One> {
	readonly source: One;
	read(figure: (one: One) => number): number;
}

/** Returns the sums of the subgroups of `own`, and each wider cohort without the subgroups beside `own`. */
export function listRemainders<One extends Counted>(own: Total, shown: readonly One[]): Remainder<One>[] {
	const all = [...new Map(shown.map((one) => [`${nameOf(one)} ${one.total.records}`, one])).values()];
	const splits = Map.groupBy(all, ({ total }) => nameSplit(own, total));
	splits.delete("");
	const sums = [...splits.values()].flatMap((parts) => {
		const pairs = parts.flatMap((one, at) => parts.slice(0, at).map((other) => [one, other]));
		return [...pairs, ...listUnions(parts)].filter((some) => new Set(some.map(nameOf)).size > 1);
	});

	const differences = all.flatMap((whole) => {
		const split = nameSplit(whole.total, own);
		if (split === "") return [];
		const parts = all.filter(
			(one) => nameOf(one) !== nameOf({ total: own }) && nameSplit(whole.total, one.total) === split,
		);
		return [...parts.map((one) => [one]), ...listUnions(parts)].map((some) => combine([whole], some));
	});
	return [...sums.map((some) => combine(some, [])), ...differences];
}

function combine<One>(added: readonly One[], subtracted: readonly One[]): Remainder<One> {
	return { source: added[0]!, read: (figure) => sumOf(added.map(figure)) - sumOf(subtracted.map(figure)) };
}

/** Returns all subgroups together: with the most records of each, and with the fewest that a model has left. */
function listUnions<One extends Counted>(parts: readonly One[]): One[][] {
	const ascending = parts.toSorted((a, b) => a.total.records - b.total.records);
	const groups = [...Map.groupBy(ascending, nameOf).values()];
	return groups.length < 2 ? [] : [0, -1].map((at) => groups.map((group) => group.at(at)!));
}

function nameOf({ total }: Counted): string {
	return total.conditions.toSorted().join();
}

/** Returns the columns of the conditions that `part` adds. It need not repeat those of `whole` in the same words. */
function nameSplit(whole: Total, part: Total): string {
	const further = part.conditions.filter((one) => !whole.conditions.includes(one));
	return [...new Set(listConditionColumns(further))].sort().join();
}
