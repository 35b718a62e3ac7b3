/**
 * Per-group counts and sums of an organization's records, and the job file keys that programs on groups have
 * in common.
 */

import { z } from "zod";
import { MAX_NARROW_CAP, recordCap, statedRecordCap } from "#src/jobs/keys/recordCap.ts";
import { numberOf, type QueryRecords, rowFilter } from "#src/techniques/queries/records.ts";
import {
	type Condition,
	cellCount,
	type Dimension,
	dimensionSchema,
	whereSchema,
} from "#src/techniques/queries/spec.ts";
import { axisOf } from "#src/techniques/queries/tables.ts";
import { clamp, tableCellOf } from "#src/techniques/queries/values.ts";
import { addVectors, boundedInputs } from "../../arithmetic/bounds.ts";
import type { Numbers } from "../../arithmetic/numbers.ts";
import { countedRows, type PersonKeys } from "../../countedRows.ts";
import type { StageCircuit } from "../../stageCircuit.ts";

/** The keys shared by programs on groups of records. */
export const groupKeys = {
	where: whereSchema,
	minimumRecords: z
		.int()
		.min(1)
		.max(1_000_000)
		.default(10)
		.describe(
			"The minimum number of records, or persons if the schema names a person, that a result must cover. Smaller results are withheld. With joined columns, the result is withheld if fewer than about this many records account for a column's variance; normally distributed columns need about three times this many. No effect with differential privacy",
		),
	maximumRecordsPerSite: statedRecordCap(MAX_NARROW_CAP).describe(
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

export interface GroupLimits extends PersonKeys {
	readonly minimumRecords: number;
	readonly maximumRecordsPerSite?: number | undefined;
}

/** The records per organization that a circuit is sized for. A plan fills in an absent cap (recordCaps.ts). */
export function capOf({ maximumRecordsPerSite }: Pick<GroupLimits, "maximumRecordsPerSite">): number {
	return recordCap(maximumRecordsPerSite, {});
}

/**
 * Returns the counts that `minimumRecords` applies to: those of the input `persons` if the schema names a person.
 * @param records the total number of rows in each group
 */
export function guardedCounts(circuit: StageCircuit, records: Numbers, limits: GroupLimits): Numbers {
	if (!limits.byPerson) return records;
	return addVectors(
		boundedInputs(circuit, "persons", records.length, { least: 0n, largest: BigInt(capOf(limits)) }),
	);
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

export interface GroupQuery extends PersonKeys {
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
 * Returns an organization's numbers of records and persons per group, with the last dimension varying fastest. With a
 * measure, it also returns the sums of deviations and of their squares in {@link STEPS}, and their remainders
 * in {@link FINE_STEPS}.
 * @throws AlthingError `query.*`, about columns only
 */
export function localGroups(records: QueryRecords, query: GroupQuery, measure?: Measure): LocalGroups {
	const { where, by = [] } = query;
	const zeros = () => new Float64Array(groupCount(by));
	const [counts, deviations, squares] = [zeros(), zeros(), zeros()];
	const [persons, deviationsRest, squaresRest] = [zeros(), zeros(), zeros()];
	const meets = rowFilter(records, where, measure === undefined ? [] : [measure.column]);
	const groupOf = tableCellOf(records, by);
	const value = measure === undefined ? undefined : numberOf(records, measure.column);
	const lastPerson = new Int32Array(counts.length).fill(-1);
	for (const rows of countedRows(records.dataset, query, (row) => (meets(row) ? groupOf(row) : -1)))
		for (const row of rows) {
			const group = groupOf(row);
			counts[group]! += 1;
			if (lastPerson[group] !== rows[0]) persons[group]! += 1;
			lastPerson[group] = rows[0]!;
			if (measure === undefined || value === undefined) continue;
			const deviation = deviationOf(value(row), measure);
			addSteps(deviations, deviationsRest, group, deviation * STEPS);
			addSteps(squares, squaresRest, group, deviation * deviation * STEPS);
		}
	const fine = (rests: Float64Array) => rests.map((rest) => Math.round(rest * FINE_STEPS));
	return {
		records: counts,
		persons,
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

export type LocalGroups = Readonly<
	Record<GroupSum | "persons" | "deviationsRest" | "squaresRest", Float64Array>
>;

/** The sums of a group. Counts are in records, and the others in {@link STEPS}. */
export type GroupSum = "records" | "deviations" | "squares";
