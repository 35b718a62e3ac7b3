/**
 * How a survival analysis reads its time. Clamping would move a late event to the bound and hide a negative time, so the
 * time is computed from the values as recorded. It is missing if it is negative. It is censored at its upper bound if
 * the sums cannot hold a later time, or if the study clamps other values.
 */

import type { Finding } from "../contract/finding.ts";
import type { Need } from "../contract/kind.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";

type Values = (table: StudyTable) => Float64Array;

interface Time {
	readonly name: string;
	readonly bounds: readonly [number, number];
	/** The columns of the schema that it is computed from. */
	readonly columns: readonly string[];
	readonly values: Values;
}

/** Counts that an exact analysis adds to one of its sums, to report the times that it censored or dropped. */
export interface TimeFaults {
	/** The warnings replace the general one about values outside these columns' bounds. */
	readonly columns: readonly string[];
	/** They name negative times in the cohort flow. */
	readonly needs: readonly Need[];
	readonly length: number;
	local(table: StudyTable): number[];
	warnings(totals: ArrayLike<number>): Finding[];
}

interface FollowUp {
	/** By row. */
	readonly time: Values;
	/** By row, and 0 if the time was censored at its bound. */
	readonly event: Values;
	readonly faults: TimeFaults;
	readonly isCensoredAtBound: boolean;
}

export const NO_FAULTS: TimeFaults = {
	columns: [],
	needs: [],
	length: 0,
	local: () => [],
	warnings: () => [],
};

/**
 * Each row's values depend on that row alone, so a private analysis keeps its sensitivity.
 * @param hasGrid whether the times are summed on a public grid, which ends at their upper bound
 */
export function followUpOf(
	time: Time,
	event: Values,
	{ clampsValues, earlier }: StudySetting,
	hasGrid: boolean,
): FollowUp {
	// The local trial must find the rows that a stored study has summed.
	if (earlier?.clampedTimes) return { time: time.values, event, faults: NO_FAULTS, isCensoredAtBound: true };

	const [, upper] = time.bounds;
	const recorded: Values = (table) => time.values({ ...table, values: table.codes });
	const isCensoredAtBound = hasGrid || clampsValues;
	const end = isCensoredAtBound ? upper : Number.POSITIVE_INFINITY;
	return {
		time: (table) => recorded(table).map((value) => (value < 0 ? Number.NaN : Math.min(value, end))),
		event(table) {
			const times = recorded(table);
			// A missing status stays missing.
			return event(table).map((value, row) => value * Number(!isLate(times[row]!, end)));
		},
		faults: faultsOf(time, recorded, isCensoredAtBound),
		isCensoredAtBound,
	};
}

/** A time at its bound may have been rounded up to a float32. */
function isLate(time: number, upper: number): boolean {
	return Math.fround(time) > Math.fround(upper);
}

function faultsOf(
	{ name, bounds: [, upper], columns }: Time,
	recorded: Values,
	isCensoredAtBound: boolean,
): TimeFaults {
	const negative = (records: number) => createFinding("study.negative_times", { time: name, records });
	const late = (records: number) =>
		createFinding("study.late_times", { time: name, records, bound: Number(upper.toPrecision(6)) });
	const kept = () => createFinding("study.outside_bounds/time", { time: name });
	const values: Values = (table) => recorded(table).map((time) => (time < 0 ? Number.NaN : 0));
	return {
		columns,
		needs: [{ subject: name, columns: [], cause: "negative", values }],
		length: 2,
		local(table) {
			const times = recorded(table);
			return [times.filter((time) => time < 0).length, times.filter((time) => isLate(time, upper)).length];
		},
		warnings: (totals) =>
			[negative, isCensoredAtBound ? late : kept].flatMap((warning, at) =>
				totals[at] ? warning(totals[at]) : [],
			),
	};
}
