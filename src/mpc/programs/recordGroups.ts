/** What sites share of their records by group, what all programs on groups ask for, and what keeps small groups hidden. */
import { z } from "zod";
import { type Estimate, gaussianLaw, type NoiseLaw } from "../../queries/estimate.ts";
import { cellOf, numberOf, type QueryRecords, rowFilter } from "../../queries/records.ts";
import { clamp } from "../../queries/siteVector.ts";
import {
	type Condition,
	cellCount,
	type Dimension,
	dimensionSchema,
	maximumRecordsPerSite,
	whereSchema,
} from "../../queries/spec.ts";
import { axisOf } from "../../queries/tables.ts";
import { boundedInputs, sumOf } from "../arithmetic/bounds.ts";
import { isAtLeast } from "../arithmetic/comparison.ts";
import type { Opened } from "../program.ts";
import { type Revealed, thresholdBit } from "../revealed.ts";
import type { StageCircuit } from "../stageCircuit.ts";

/** Keys that programs on groups of records have alike. */
export const groupKeys = {
	where: whereSchema,
	minimumRecords: z
		.int()
		.min(1)
		.max(1_000_000)
		.default(10)
		.describe(
			"results of fewer records are not opened; without effect where the job has a privacy promise, whose noise covers any number",
		),
	maximumRecordsPerSite: maximumRecordsPerSite.describe(
		"public limit: an organization whose dataset has a larger public size refuses the job; no effect on differentially private or encrypted sums",
	),
};

/** A comparison each takes some kilobytes of messages. */
const MOST_GROUPS = 4096;
export const groupsSchema = z
	.array(dimensionSchema)
	.min(1)
	.max(4)
	.refine((dimensions) => groupCount(dimensions) <= MOST_GROUPS, `at most ${MOST_GROUPS} groups`)
	.describe("one column or several; their groups are all combinations");

export interface GroupLimits {
	readonly minimumRecords: number;
	readonly maximumRecordsPerSite: number;
}

/** Steps of the largest deviation: sums of values are whole numbers of these. */
export const STEPS = 2 ** 20;

/** How a value becomes a deviation in [-1, 1]. */
export interface Measure {
	readonly column: string;
	readonly bounds: readonly [number, number];
	readonly centre: number;
	readonly halfWidth: number;
}

/** A value as a deviation in [-1, 1]. Sensitivities rest on this range. */
export function deviationOf(value: number, { bounds, centre, halfWidth }: Omit<Measure, "column">): number {
	// The centre of very narrow bounds is rounded, up to a whole width away from one of them.
	return clamp((clamp(value, bounds) - centre) / halfWidth, [-1, 1]);
}

interface GroupQuestion {
	readonly where: readonly Condition[];
	readonly by?: readonly Dimension[];
}

export function groupCount(by: readonly Dimension[]): number {
	return by.reduce((cells, one) => cells * cellCount(one), 1);
}

/** By group, the cell that it is in each column's; the last column runs fastest. */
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
 * By group (the last dimension runs fastest) a site's records and, where a measure is given, the sums of their
 * deviations and of the squares of these, in {@link STEPS}.
 * @throws AlthingError `query.*`, of columns alone
 */
export function siteGroups(
	records: QueryRecords,
	{ where, by = [] }: GroupQuestion,
	measure?: Measure,
): Readonly<Record<GroupSum, Float64Array>> {
	const sums = Array.from({ length: 3 }, () => new Float64Array(groupCount(by)));
	const [counts, deviations, squares] = sums as [Float64Array, Float64Array, Float64Array];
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
		deviations[group]! += Math.round(deviation * STEPS);
		squares[group]! += Math.round(deviation * deviation * STEPS);
	}
	return { records: counts, deviations, squares };
}

/** What a site's groups are summed up in: whole records, and {@link STEPS} of the largest deviation. */
export type GroupSum = "records" | "deviations" | "squares";

/**
 * Adds the sites' groups up and opens them: with noise where the job has a promise, else those with enough records.
 * One record moves each vector by one {@link STEPS} at most. Without a promise: the rounds of a comparison, and 1.
 */
export function openGroups(
	circuit: StageCircuit,
	groups: number,
	names: readonly GroupSum[],
	{ minimumRecords, maximumRecordsPerSite }: GroupLimits,
): void {
	if (circuit.isPrivate) {
		for (const name of names) {
			const sum = circuit.sumOfInputs(name, groups);
			const steps = name === "records" ? circuit.combine([[sum, BigInt(STEPS)]]) : sum;
			circuit.output(name, circuit.noised(name, steps, STEPS));
		}
		return;
	}
	// Only the counts are compared. The other sums pass no mask, so they need not be consistent with the counts.
	const summed = (name: GroupSum) => {
		const largest = BigInt(maximumRecordsPerSite) * BigInt(name === "records" ? 1 : STEPS);
		return sumOf(
			boundedInputs(circuit, name, groups, { least: name === "deviations" ? -largest : 0n, largest }),
		);
	};
	const records = summed("records");
	const enough = isAtLeast(records, [BigInt(minimumRecords)]);
	circuit.output("enough", enough.vector);
	for (const name of names)
		circuit.output(name, (name === "records" ? records : summed(name)).times(enough).vector);
}

/**
 * Describes what {@link openGroups} opens.
 * @param what the sums, as a noun phrase
 */
export function revealedGroups(
	what: string,
	{ minimumRecords, by }: Pick<GroupLimits, "minimumRecords"> & Pick<GroupQuestion, "by">,
	isPrivate: boolean,
): Revealed[] {
	if (isPrivate) return [{ id: "result", what }];
	return [
		{ id: "result", what, minimumRecords },
		thresholdBit(by === undefined ? "there are" : "each group has", minimumRecords),
	];
}

/** What was opened of one group, in records: what one record can add to a number is 1. */
export interface OpenedGroups {
	readonly law: NoiseLaw;
	/** Whether numbers of the group were opened. */
	isOpen(group: number): boolean;
	value(name: GroupSum, group: number): number;
}

export function openedGroups({ outputs, deviation }: Opened, names: readonly GroupSum[]): OpenedGroups {
	const isExact = outputs.enough !== undefined;
	return {
		law: gaussianLaw(Math.max(...names.map(deviation)) / STEPS, 0),
		isOpen: (group) => !isExact || outputs.enough?.[group] === 1n,
		value: (name, group) => Number(outputs[name]![group]) / (isExact && name === "records" ? 1 : STEPS),
	};
}

/** A number as it is where it is exact, else with what the noise leaves open. */
export function told(estimate: Estimate): number | Estimate {
	return estimate.standardError === 0 ? estimate.value : estimate;
}
