/** The noised sums of a private Table 1 that are taken by group. Each column adds a vector of norm at most 1 per row. */

import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { NoisedSum, Steps } from "../../contract/analysis.ts";
import type { StudyTable } from "../../contract/table.ts";
import { type Noisy, type Summing, sumOfRows } from "../../noisyCounts/rowSums.ts";
import type { Layout } from "../layout.ts";
import { cellOf, type Location } from "./location.ts";

export interface TableSumming extends Summing {
	readonly layout: Layout;
}

/** A column's part of a sum: `slots` totals for each group. */
interface Part {
	readonly column: string;
	readonly slots: number;
	/** Adds one value, which may be NaN, to the slots that begin at `vector[at]`. */
	add(value: number, weight: number, vector: Float64Array, at: number): void;
}

/** A column's totals, by group. */
export interface ByGroup {
	readonly groups: readonly Float64Array[];
	readonly noise: number;
}

/** Returns the totals of several groups together, and their noise. */
export function merged({ groups, noise }: ByGroup, members: readonly number[]): Noisy {
	const totals = groups[0]!.map((_, slot) => sumOf(members.map((group) => groups[group]![slot]!)));
	return { totals, noise: noise * Math.sqrt(members.length) };
}

/** Adds the parts, and counts the dropped rows. A part whose `column` is empty receives zeros. */
function* sumByGroup(
	summing: TableSumming,
	{ name, share, parts }: { name: string; share: number; parts: readonly Part[] },
	countsDropped = false,
): Steps<NoisedSum, { parts: ByGroup[]; dropped: number }> {
	const { groups, groupsOf, valuesOf } = summing.layout;
	const starts = [0];
	for (const { slots } of parts) starts.push(starts.at(-1)! + slots * groups.length);
	const end = starts.at(-1)!;
	const local = (table: StudyTable) => {
		const group = groupsOf(table);
		const values = parts.map(({ column }) => (column === "" ? undefined : valuesOf(table, column)));
		return (row: number, weight: number, vector: Float64Array) => {
			for (let p = 0; p < parts.length; p++)
				parts[p]!.add(values[p]?.[row] ?? 0, weight, vector, starts[p]! + group[row]! * parts[p]!.slots);
		};
	};
	const sum = { name, share, length: end + Number(countsDropped), rowBound: Math.sqrt(parts.length), local };
	const { totals, noise } = yield* sumOfRows(summing, sum, countsDropped ? end : undefined);
	const split = parts.map(({ slots }, p) => ({
		groups: groups.map((_, g) => totals.subarray(starts[p]! + g * slots, starts[p]! + (g + 1) * slots)),
		noise,
	}));
	return { parts: split, dropped: totals[end] ?? 0 };
}

/** Counts each numeric column's values in the cells between its `cuts`, and in one more cell on each side. */
export function* sumOfCells(
	summing: TableSumming,
	cuts: readonly number[][],
	share: number,
): Steps<NoisedSum, ByGroup[]> {
	const parts = summing.layout.numbers.map(
		({ name }, c): Part => ({
			column: name,
			slots: cuts[c]!.length + 1,
			add(value, weight, vector, at) {
				if (!Number.isNaN(value)) vector[at + cellOf(cuts[c]!, value)]! += weight;
			},
		}),
	);
	return (yield* sumByGroup(summing, { name: "quartiles", share, parts })).parts;
}

/** Slot 0 adds squared distances from the center, in units of the radius. Slot 1 counts values outside the window. */
export function* sumOfSquares(
	summing: TableSumming,
	locations: readonly Location[],
	share: number,
): Steps<NoisedSum, ByGroup[]> {
	const parts = locations.map(
		({ center, radius, window: [low, high] }, c): Part => ({
			column: summing.layout.numbers[c]!.name,
			slots: 2,
			add(value, weight, vector, at) {
				if (value < low || value > high) vector[at + 1]! += weight;
				else vector[at]! += weight * Math.min(1, ((value - center) / radius) ** 2 || 0);
			},
		}),
	);
	return (yield* sumByGroup(summing, { name: "spreads", share, parts })).parts;
}

export interface MainTotals {
	readonly records: ByGroup;
	readonly dropped: number;
	/** Slot 0 adds the values, with the window mapped to [-1, 1]. Slot 1 counts missing values. */
	readonly numbers: readonly ByGroup[];
	/** The count of each level, then of missing values. */
	readonly categories: readonly ByGroup[];
}

/** Maps a window to [-1, 1], and clamps. */
function scaled(value: number, [low, high]: readonly [number, number]): number {
	return clamp((2 * value - low - high) / (high - low) || 0, -1, 1);
}

export function* mainSum(
	summing: TableSumming,
	windows: readonly (readonly [number, number])[],
	share: number,
): Steps<NoisedSum, MainTotals> {
	const records: Part = {
		column: "",
		slots: 1,
		add(_, weight, vector, at) {
			vector[at]! += weight;
		},
	};
	const numbers = summing.layout.numbers.map(
		({ name }, c): Part => ({
			column: name,
			slots: 2,
			add(value, weight, vector, at) {
				if (Number.isNaN(value)) vector[at + 1]! += weight;
				else vector[at]! += weight * scaled(value, windows[c]!);
			},
		}),
	);
	const categories = summing.layout.categories.map(
		({ name, levels }): Part => ({
			column: name,
			slots: levels.length + 1,
			add(value, weight, vector, at) {
				vector[at + (Number.isNaN(value) ? levels.length : value)]! += weight;
			},
		}),
	);
	const all = [records, ...numbers, ...categories];
	const { parts, dropped } = yield* sumByGroup(summing, { name: "means", share, parts: all }, true);
	return {
		records: parts[0]!,
		dropped,
		numbers: parts.slice(1, 1 + numbers.length),
		categories: parts.slice(1 + numbers.length),
	};
}
