/** Turns the survey of the features into the model's curves, tables and inputs of trees. It uses no label. */
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { MAX_BINS } from "../../model/packedTree.ts";
import type { FitSetting } from "../contract.ts";
import type { Design, KeyCounts, Range, Size } from "../state.ts";
import { findEdge, groupRanges, placeKnots, weighKnots } from "./quantiles.ts";
import { sumWeights } from "./ranges.ts";

/** A number whose ranges are searched: the index of a column, the labels, or the times of the events. */
export type Sample = number | "labels" | "event times";

const MAX_KNOTS = 12;
/** Trees see the most frequent values of a category in up to this many inputs, each with a bin for 63 values. */
export const MAX_INPUTS_PER_CATEGORY = 3;
const FREQUENCY_BINS = 16;

export function listSamples({ columns, task }: FitSetting): Sample[] {
	const samples: Sample[] = [...columns.keys()].filter((column) => columns[column]!.kind !== "category");
	if (task === "regression" || task === "survival") samples.push("labels");
	if (task === "survival") samples.push("event times");
	return samples;
}

/** Returns the most bins for the values of a number. A wide table gets fewer, to keep its sums small. */
export function countBins({ columns }: FitSetting): number {
	return clamp(Math.floor(8000 / columns.length), 16, MAX_BINS - 1);
}

/** Returns the most knots of a curve. */
export function countKnots({ columns, outputs }: FitSetting): number {
	const numbers = columns.filter(({ kind }) => kind !== "category").length;
	return clamp(Math.floor(Math.min(400, 8000 / outputs) / Math.max(1, numbers)), 4, MAX_KNOTS);
}

export function buildDesign(
	setting: FitSetting,
	size: Size,
	ranges: readonly Range[][],
	frequent: readonly KeyCounts[],
): Design {
	const design: Design = { curves: [], tables: [], inputs: [], bins: [] };
	/**
	 * Returns the shares of some weights and of the remaining records. The model publishes them, and exact ones would give
	 * the few records that a column lacks, so they count whole cells.
	 */
	const share = (weights: readonly number[]) => {
		const countCells = (persons: number) => Math.round(persons / setting.smallestCell);
		let before = 0;
		return [...weights, size.persons - sumOf(weights)].map((weight) => {
			// Rounding the running total keeps the errors from adding up.
			const cells = countCells(before + weight) - countCells(before);
			before += weight;
			return weight < setting.smallestCell ? 0 : Math.fround(Math.min(1, cells / countCells(size.persons)));
		});
	};
	for (const [i, sample] of listSamples(setting).entries())
		if (typeof sample === "number") addNumber(design, setting, sample, ranges[i]!, share);
	for (const counts of frequent) addKeys(design, counts, share);
	return design;
}

type Share = (weights: readonly number[]) => number[];

function addNumber(design: Design, setting: FitSetting, column: number, ranges: Range[], share: Share): void {
	const bins = groupRanges(ranges, countBins(setting), setting.smallestCell);
	const shares = share(bins.map(sumWeights));
	if (shares.filter((one) => one > 0).length < 2) return;

	// A column with one value can still tell something by being missing.
	const edges = bins.slice(1).map((bin, i) => findEdge(bins[i]!, bin));
	const { knots, range } =
		bins.length > 1
			? placeKnots(bins, countKnots(setting), setting.smallestCell)
			: { knots: [], range: undefined };
	if (range !== undefined && knots.length > 1)
		design.curves.push({ column, knots, range, shares: share(weighKnots(ranges, knots)) });

	// Ranges that float32 cannot tell apart can give the same edge twice.
	const isDistinct = edges.map((edge, i) => edges.slice(0, i).every((earlier) => edge > earlier));
	const weights = [sumWeights(bins[0]!)];
	for (const [i, bin] of bins.slice(1).entries())
		weights.push(sumWeights(bin) + (isDistinct[i] ? 0 : weights.pop()!));
	design.inputs.push({ column, reads: "value" });
	design.bins.push({ kind: "ordered", edges: edges.filter((_, i) => isDistinct[i]), shares: share(weights) });
}

function addKeys(design: Design, { column, reads, keys, weights }: KeyCounts, share: Share): void {
	const shares = share(weights);
	if (shares.filter((one) => one > 0).length < 2) return;
	design.tables.push({ column, reads, keys, shares });
	if (reads === "bucket") return;
	if (reads !== "category") {
		design.inputs.push({ column, reads });
		design.bins.push({ kind: "ordered", edges: keys.slice(1), shares });
		return;
	}

	const byFrequency = [...keys.keys()].sort((a, b) => weights[b]! - weights[a]!);
	const perInput = MAX_BINS - 1;
	for (let first = 0; first < Math.min(keys.length, MAX_INPUTS_PER_CATEGORY * perInput); first += perInput) {
		const chosen = byFrequency.slice(first, first + perInput).sort((a, b) => a - b);
		const lookup = { keys: chosen.map((i) => keys[i]!), codes: [...chosen.keys()] };
		design.inputs.push({ column, reads, lookup });
		design.bins.push({ kind: "category", edges: [], shares: share(chosen.map((i) => weights[i]!)) });
	}
	if (keys.length <= perInput) return;

	// How common a value is often matters, and trees can learn that across rare values.
	const codes = keys.map(() => 0);
	const groups = new Array<number>(FREQUENCY_BINS).fill(0);
	for (const [rank, i] of byFrequency.entries()) {
		codes[i] = Math.floor(FREQUENCY_BINS * Math.sqrt(rank / keys.length));
		groups[codes[i]]! += weights[i]!;
	}
	design.inputs.push({ column, reads, lookup: { keys, codes } });
	design.bins.push({ kind: "ordered", edges: [...groups.keys()].slice(1), shares: share(groups) });
}
