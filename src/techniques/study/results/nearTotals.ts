/**
 * Compares two results variable by variable. Two cut-offs for one column, a capped and a plain outcome, or a level that
 * loses one of many dropped records all leave totals that differ by a few records, whatever the results' sizes are.
 */
import { distinctBy } from "../contract/lists.ts";
import type { TermTotal } from "../contract/modelTerms.ts";
import type { Rules, Sources } from "../contract/printedCounts.ts";
import { areSameSources, isNearDivision, shareSources } from "../presentation/groupCounts.ts";

/** The share of one record's reach by which two sums over the same records may differ. */
const SAME_TOTAL = 1e-6;

/** A {@link TermTotal} with the registered columns that it is computed from. */
export interface NamedTotal extends Omit<TermTotal, "columns"> {
	readonly sources: Sources;
}

export function nameTotals(totals: readonly TermTotal[], { listSources }: Rules): NamedTotal[] {
	const counted = totals.filter(({ isCrossed }) => !isCrossed);
	return counted.map(({ columns, ...total }) => ({ ...total, sources: listSources!(columns) }));
}

/**
 * Returns the sources of a total that is close to one of `others`, and equal to none.
 * @param few the number of records that count as too few
 */
export function findNearTotal(
	totals: readonly NamedTotal[],
	others: readonly NamedTotal[],
	few: number,
): Sources | undefined {
	return totals.find((own) => {
		const alike = others.filter(
			({ sources, reach }) =>
				typeof reach === typeof own.reach &&
				(reach === undefined ? shareSources(sources, own.sources) : areSameSources(sources, own.sources)),
		);
		// Balanced groups have close sizes, so a level that both results name is compared only with itself.
		const same = alike.filter(({ level }) => level !== undefined && level === own.level);
		const gaps = (same.length > 0 ? same : alike).map(
			({ total, reach = 1 }) => Math.abs(total - own.total) / Math.min(reach, own.reach ?? 1),
		);
		const least = Math.min(...gaps);
		return least > SAME_TOTAL && least < few;
	})?.sources;
}

/** Returns the sources of a factor that only one result has, and whose levels nearly match those of one that only the other has. */
export function findReplacedFactor(
	totals: readonly NamedTotal[],
	others: readonly NamedTotal[],
	few: number,
): Sources | undefined {
	const listUnshared = (own: readonly NamedTotal[], its: readonly NamedTotal[]) => {
		const levels = own.filter(
			({ reach, sources }) => reach === undefined && !its.some((one) => areSameSources(one.sources, sources)),
		);
		return [...Map.groupBy(levels, ({ sources }) => JSON.stringify(sources)).values()].map((factor) => ({
			sources: factor[0]!.sources,
			sizes: distinctBy(factor, (one) => one.level ?? one).map(({ total }) => total),
			isDescribed: true,
		}));
	};
	const replaced = listUnshared(others, totals);
	return listUnshared(totals, others).find((factor) => isNearDivision(factor, replaced, few))?.sources;
}
