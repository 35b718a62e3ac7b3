/**
 * How a survival analysis reads its time. Clamping would move a late event to the bound and hide a negative time, so the
 * time is computed from the values as recorded. It is missing if it is negative. It is censored at its upper bound if
 * the sums cannot hold a later time, or if the study clamps other values.
 */
import type { AnswerWarning } from "../../../jobs/results/answerWarnings.ts";
import type { Need } from "../contract/kind.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";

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
	warnings(totals: ArrayLike<number>): AnswerWarning[];
}

interface FollowUp {
	/** By row. */
	readonly time: Values;
	/** By row, and 0 if the time was censored at its bound. */
	readonly event: Values;
	readonly faults: TimeFaults;
	readonly isCensoredAtBound: boolean;
}

export const OUTSIDE_ADVICE =
	"If they are real values, nothing needs to change. If they are codes for a missing value, such as -99, list them under `missingValues`. If they are errors, correct them, or exclude their records with `where`.";

export const NO_FAULTS: TimeFaults = {
	columns: [],
	needs: [],
	length: 0,
	local: () => [],
	warnings: () => [],
};

/**
 * Each row's values depend on that row alone, so a private analysis keeps its sensitivity. A study without a revision
 * clamps its times, as its participants that run release 0.3 do.
 * @param hasGrid whether the times are summed on a public grid, which ends at their upper bound
 */
export function followUpOf(
	time: Time,
	event: Values,
	{ behaviors }: StudySetting,
	hasGrid: boolean,
): FollowUp {
	if (!behaviors.readsRecordedTimes)
		return { time: time.values, event, faults: NO_FAULTS, isCensoredAtBound: true };

	const [, upper] = time.bounds;
	const recorded: Values = (table) => time.values({ ...table, values: table.codes });
	const isCensoredAtBound = hasGrid || !behaviors.keepsOutsideValues;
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
	const records = (count: number) => (count === 1 ? "1 record" : `${count} records`);
	const negative = (count: number) => ({
		code: "study.negative_times",
		message: `The time "${name}" is negative in ${records(count)}, which the analysis dropped. That is an error in the data, such as swapped dates. Correct it, or exclude such records with \`where\`.`,
	});
	const late = (count: number) => ({
		code: "study.late_times",
		message: `The time "${name}" is above its upper bound in ${records(count)}, so follow-up was censored at ${Number(upper.toPrecision(6))}. Raise the bound to use all of it.`,
	});
	const kept = () => ({
		code: "study.outside_bounds",
		message: `Some values of the time "${name}" are above its upper bound, and were used as recorded. ${OUTSIDE_ADVICE}`,
	});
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
