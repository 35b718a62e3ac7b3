/**
 * Chooses what the daily verification of a long log reads: the new entries, and the next part of the older ones. A disk
 * can damage what was verified before, so every entry has its turn again about once a month.
 */
import type { FactsOf } from "#src/audit/entry.ts";
import { TILE_ENTRIES } from "../../store/auditLog/tiles.ts";

const DAYS_PER_TURN = 30;
/** A log of up to this many entries is verified whole, which takes about a second. */
const LEAST_OLDER_ENTRIES = 2 ** 16;

export type PartialVerification = NonNullable<FactsOf<"log.verified">["partial"]>;

/**
 * @param last the latest verification, unless the node was restored since
 * @returns undefined for the whole log. Only a whole verification may withdraw a failure.
 */
export function partAfter(
	last: FactsOf<"log.verified"> | undefined,
	leastEntries = LEAST_OLDER_ENTRIES,
): PartialVerification | undefined {
	if (last === undefined || !last.holds) return undefined;
	// The tree's hashes at a tile's edge are in memory.
	const newFrom = TILE_ENTRIES * Math.floor(last.size / TILE_ENTRIES);
	if (newFrom <= leastEntries) return undefined;

	const entries = Math.max(leastEntries, TILE_ENTRIES * Math.ceil(newFrom / DAYS_PER_TURN / TILE_ENTRIES));
	const { partial } = last;
	const olderFrom = partial === undefined || partial.olderTo >= partial.newFrom ? 0 : partial.olderTo;
	return { olderFrom, olderTo: Math.min(newFrom, olderFrom + entries), newFrom };
}
