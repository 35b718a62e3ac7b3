/**
 * Per-group counts and sums of an organization's records, and the job file keys that programs on groups have
 * in common.
 */
import { z } from "zod";
import { recordCap, statedRecordCap } from "../../../../jobs/keys/recordCap.ts";
import { clamp } from "../../../queries/localVector.ts";
import { cellOf, numberOf, type QueryRecords, rowFilter } from "../../../queries/records.ts";
import {
	type Condition,
	cellCount,
	type Dimension,
	dimensionSchema,
	whereSchema,
} from "../../../queries/spec.ts";
import { axisOf } from "../../../queries/tables.ts";

/** The keys shared by programs on groups of records. */
export const groupKeys = {
	where: whereSchema,
	minimumRecords: z
		.int()
		.min(1)
		.max(1_000_000)
		.default(10)
		.describe(
			"results over fewer records are withheld. With joined columns, the result is withheld if fewer than about this many records account for a column's variance; normally distributed columns need about three times this many. No effect with differential privacy",
		),
	maximumRecordsPerSite: statedRecordCap.describe(
		"public limit on one organization's records; an organization with a larger public size refuses the job. By default, the largest public size among the participants. No effect on differentially private or encrypted sums",
	),
};

/** Each group needs a comparison, which takes a few kilobytes of messages. */
const MAX_GROUPS = 4096;
export const groupsSchema = z
	.array(dimensionSchema)
	.min(1)
	.max(4)
	.refine((dimensions) => groupCount(dimensions) <= MAX_GROUPS, `at most ${MAX_GROUPS} groups`)
	.describe("columns to group by; each combination of their values is a group");

export interface GroupLimits {
	readonly minimumRecords: number;
	readonly maximumRecordsPerSite?: number | undefined;
}

/** The records per organization that a circuit is sized for. A plan fills in an absent cap (recordCaps.ts). */
export function capOf({ maximumRecordsPerSite }: Pick<GroupLimits, "maximumRecordsPerSite">): number {
	return recordCap(maximumRecordsPerSite, {});
}

/** The fixed-point scale of a deviation. Sums are integers in these steps. */
export const STEPS = 2 ** 20;
/**
 * The number of subdivisions of a step. Exact jobs also sum, in these units, the remainders from rounding to
 * steps.
 */
export const FINE_STEPS = 2 ** 22;

/** How a value becomes a deviation in [-1, 1]. */
export interface Measure {
	readonly column: string;
	readonly bounds: readonly [number, number];
	readonly centre: number;
	readonly halfWidth: number;
}

/** A value as a deviation in [-1, 1]. Sensitivities rest on this range. */
export function deviationOf(value: number, { bounds, centre, halfWidth }: Omit<Measure, "column">): number {
	// With very narrow bounds, rounding can move the center up to a whole width away from one of them.
	return clamp((clamp(value, bounds) - centre) / halfWidth, [-1, 1]);
}

export interface GroupQuery {
	readonly where: readonly Condition[];
	readonly by?: readonly Dimension[];
}

export function groupCount(by: readonly Dimension[]): number {
	return by.reduce((cells, one) => cells * cellCount(one), 1);
}

/** Returns each group's cell in every column. The last column varies fastest. */
export function groupNames(dimensions: readonly Dimension[]): Record<string, string>[] {
	return dimensions
		.map(axisOf)
		.reduce<Record<string, string>[]>(
			(names, { column, cells }) =>
				names.flatMap((name) => cells.map((cell) => ({ ...name, [column]: cell }))),
			[{}],
		);
}

/**
 * Returns an organization's number of records per group, with the last dimension varying fastest. With a
 * measure, it also returns the sums of deviations and of their squares in {@link STEPS}, and their remainders
 * in {@link FINE_STEPS}.
 * @throws AlthingError `query.*`, about columns only
 */
export function localGroups(
	records: QueryRecords,
	{ where, by = [] }: GroupQuery,
	measure?: Measure,
): LocalGroups {
	const zeros = () => new Float64Array(groupCount(by));
	const [counts, deviations, squares] = [zeros(), zeros(), zeros()];
	const [deviationsRest, squaresRest] = [zeros(), zeros()];
	const meets = rowFilter(records, where, measure === undefined ? [] : [measure.column]);
	const cells = by.map((dimension) => cellOf(records, dimension));
	const value = measure === undefined ? undefined : numberOf(records, measure.column);
	for (let row = 0; row < records.dataset.rows; row++) {
		if (!meets(row)) continue;
		let group = 0;
		for (const [axis, cell] of cells.entries()) {
			const along = cell(row);
			group = group < 0 || along < 0 ? -1 : group * cellCount(by[axis]!) + along;
		}
		if (group < 0) continue;
		counts[group]! += 1;
		if (measure === undefined || value === undefined) continue;
		const deviation = deviationOf(value(row), measure);
		addSteps(deviations, deviationsRest, group, deviation * STEPS);
		addSteps(squares, squaresRest, group, deviation * deviation * STEPS);
	}
	const fine = (rests: Float64Array) => rests.map((rest) => Math.round(rest * FINE_STEPS));
	return {
		records: counts,
		deviations,
		squares,
		deviationsRest: fine(deviationsRest),
		squaresRest: fine(squaresRest),
	};
}

function addSteps(wholes: Float64Array, rests: Float64Array, group: number, steps: number): void {
	const whole = Math.round(steps);
	wholes[group]! += whole;
	rests[group]! += steps - whole;
}

export type LocalGroups = Readonly<Record<GroupSum | "deviationsRest" | "squaresRest", Float64Array>>;

/** The sums of a group. Counts are in records, and the others in {@link STEPS}. */
export type GroupSum = "records" | "deviations" | "squares";
