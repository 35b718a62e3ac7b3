/** Which horizons of a survival model, and which of their counts, can be shown without a small cell. */

import { sumOf } from "#src/statistics/sumOf.ts";
import { splitColumns } from "../localRows.ts";
import { type Census, locateParts } from "./census.ts";
import { countUnits, isFew } from "./counts.ts";
import type { PooledSteps } from "./sums.ts";

/** The units that leave follow-up before the first horizon, between each two, and after the last. */
interface Exits {
	readonly censored: Float64Array;
	readonly events: Float64Array;
}

export interface ShownHorizons {
	/** The indices of the horizons that are shown. */
	readonly indices: readonly number[];
	/** Whether the total number of events is hidden. */
	readonly hidesEvents: boolean;
	readonly hidesEventFree: boolean;
}

/** Takes one sum. The subgroups share their horizons, and show nothing that is hidden for all rows. */
export function* chooseHorizons(
	census: Census,
	horizons: readonly number[],
): PooledSteps<{ readonly all: ShownHorizons; readonly parts: ShownHorizons }> {
	const { all, parts } = census;
	const sets = Math.max(1, parts.length);
	const table = yield* countUnits(
		{
			name: "exits",
			lines: (horizons.length + 1) * sets,
			classes: { count: 2, find: ({ outcomes }, row) => outcomes[row]! },
			locate(rows) {
				const findPart = parts.length === 0 ? () => 0 : locateParts(parts, rows);
				return (row) =>
					countPassed(horizons, rows.times![row]!, rows.outcomes[row] === 1) * sets + findPart(row);
			},
		},
		all.records,
	);
	const series = splitColumns(table, 2 * sets);
	const each = Array.from({ length: sets }, (_, at) => ({
		censored: series[2 * at]!,
		events: series[2 * at + 1]!,
	}));
	const addUp = (field: keyof Exits) =>
		series[0]!.map((_, line) => sumOf(each.map((exits) => exits[field][line]!)));

	const everything = { indices: [...horizons.keys()], hidesEvents: false, hidesEventFree: false };
	const ofAll = restrict(everything, [{ censored: addUp("censored"), events: addUp("events") }], census);
	return { all: ofAll, parts: restrict(ofAll, each, census) };
}

/** Returns the number of horizons at which a row is known to be free of the event. */
export function countPassed(horizons: readonly number[], time: number, hasEvent: boolean): number {
	let passed = 0;
	while (passed < horizons.length && (hasEvent ? time > horizons[passed]! : time >= horizons[passed]!))
		passed++;
	return passed;
}

function restrict(most: ShownHorizons, sets: readonly Exits[], { all, smallestCell }: Census): ShownHorizons {
	// A person can have both a censored row and an event.
	const join = (one: number, other: number) => (all.units < all.records ? Math.max(one, other) : one + other);
	const hasFew = (count: (exits: Exits) => number) => sets.some((exits) => isFew(count(exits), smallestCell));
	const hasFewBetween = (field: keyof Exits, start: number, end?: number) =>
		hasFew((exits) => sumOf(exits[field].subarray(start, end)));

	const starts = [0];
	for (const index of most.indices) {
		const end = index + 1;
		const countLater = ({ censored, events }: Exits, censoredFrom: number) =>
			join(sumOf(censored.subarray(censoredFrom)), sumOf(events.subarray(end)));
		const isSmall =
			hasFewBetween("events", starts.at(-1)!, end) ||
			hasFew((exits) => countLater(exits, end)) ||
			hasFew((exits) => countLater(exits, 0));
		if (!isSmall) starts.push(end);
	}
	return {
		indices: starts.slice(1).map((end) => end - 1),
		hidesEvents: most.hidesEvents || hasFewBetween("events", starts.at(-1)!) || hasFewBetween("censored", 0),
		hidesEventFree:
			most.hidesEventFree || starts.some((start, at) => hasFewBetween("censored", start, starts[at + 1])),
	};
}
