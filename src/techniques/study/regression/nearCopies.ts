/** Finds two indicators of a model that differ in only a few units. Their coefficients would give those units' outcomes. */

import type { Frame } from "../formula/types.ts";
import type { Moments } from "./moments.ts";
import { unitsByPart, type Variable } from "./smallCounts.ts";

/** The guards' longest sum has room for this many pairs for each indicator. */
const PAIRS_PER_INDICATOR = 4;

export interface NearPair {
	readonly names: readonly [string, string];
	/** Counts the units in which one is not the other, or not its opposite. */
	countDiffering(frame: Frame): number;
}

/**
 * Returns the pairs whose sizes are close enough, the closest first.
 * @param few the number of records that count as too few
 */
export function listNearPairs(
	indicators: readonly (Variable & Moments)[],
	records: number,
	few: number,
): NearPair[] {
	const pairs = indicators.flatMap((one, at) =>
		indicators.slice(0, at).flatMap((other) =>
			[false, true].flatMap((isOpposite) => {
				const gap = Math.round(records * Math.abs(one.mean - (isOpposite ? 1 - other.mean : other.mean)));
				return gap < few ? { one, other, isOpposite, gap } : [];
			}),
		),
	);
	const closest = pairs.sort((a, b) => a.gap - b.gap).slice(0, PAIRS_PER_INDICATOR * indicators.length);
	return closest.map(({ one, other, isOpposite }) => ({
		names: [one.name, other.name],
		countDiffering(frame) {
			const partOf = (_: unknown, row: number) => Number(one.at(frame, row) !== other.at(frame, row));
			return unitsByPart(frame, { parts: 2, partOf })[Number(!isOpposite)]!;
		},
	}));
}
