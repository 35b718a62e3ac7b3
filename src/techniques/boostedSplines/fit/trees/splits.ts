/**
 * The best split of a histogram, by the gain of XGBoost (Chen and Guestrin 2016). Unlike the private trees' search, it
 * keeps a node's Hessian apart from its number of records, and never places a small cell on its own evidence.
 */
import type { ColumnBins } from "#src/techniques/trees/model/treeModel.ts";
import { maskBins } from "../../model/packedTree.ts";
import { snapWeight } from "../stage.ts";
import type { Histogram } from "./request.ts";

const MIN_HESSIAN = 1;
/** The best split of many categories gains about this much for each of them by chance, in units of the noise. */
const CHANCE_GAIN = 0.7;
/** Gains that differ by less than this share of the noise are tied. The first one wins, whatever the rounding. */
const TIE = 1e-6;

export interface SplitRules {
	readonly channels: number;
	readonly width: number;
	/** Added to the Hessian of either side. */
	readonly regularization: number;
	readonly smallestCell: number;
	/** The gain that one degree of freedom has by chance. */
	readonly noise: number;
}

export interface FoundSplit {
	readonly input: number;
	readonly low: number;
	readonly high: number;
	readonly gain: number;
	readonly weights: readonly [left: number, right: number];
}

/**
 * @param sums [cells, width]
 * @returns undefined unless a split gains more than `minGain`, beyond what it would by chance
 */
export function findSplit(
	{ input, starts }: Histogram,
	bins: ColumnBins,
	sums: Float64Array,
	rules: SplitRules,
	minGain: number,
): FoundSplit | undefined {
	const { width, smallestCell } = rules;
	const missing = starts.length;
	const isSmall = (cell: number) => snapWeight(sums[cell * width + width - 1]!) < smallestCell;
	const cells: number[] = [];
	const undecided: number[] = [];
	for (let cell = 0; cell <= missing; cell++) {
		const isFree = bins.kind === "category" || cell === missing;
		(isFree && isSmall(cell) ? undecided : cells).push(cell);
	}

	const freedom = bins.kind === "category" ? Math.max(0, cells.length - 2) * Math.sqrt(rules.channels) : 0;
	const chance = CHANCE_GAIN * freedom * rules.noise;
	let best: Cut | undefined;
	for (const order of listOrders(bins, cells, missing, sums, rules)) {
		const cut = scanOrder(order, undecided, sums, rules, best?.gain ?? minGain + chance);
		best = cut ?? best;
	}
	if (best === undefined) return undefined;

	const { low, high } = maskBins(listBins(bins, starts, best.left));
	return { input, low, high, gain: best.gain - chance, weights: best.weights };
}

/** Returns the bins that some cells of a histogram hold. */
function listBins(
	{ kind, shares }: ColumnBins,
	starts: readonly number[],
	cells: readonly number[],
): number[] {
	const missingBin = shares.length - 1;
	const bins: number[] = [];
	for (const cell of cells) {
		if (cell === starts.length) bins.push(missingBin);
		else if (kind === "category") bins.push(starts[cell]!);
		else
			for (let bin = cell === 0 ? 0 : starts[cell]!; bin < (starts[cell + 1] ?? missingBin); bin++)
				bins.push(bin);
	}
	return bins;
}

interface Order {
	readonly cells: readonly number[];
	/** The fewest cells that go left. */
	readonly least: number;
}

interface Cut extends Pick<FoundSplit, "gain" | "weights"> {
	readonly left: readonly number[];
}

/** The best split of categories follows the order of their mean gradients (Fisher 1958). Each channel gives one order. */
function listOrders(
	bins: ColumnBins,
	cells: number[],
	missing: number,
	sums: Float64Array,
	rules: SplitRules,
): Order[] {
	const { channels, width, regularization } = rules;
	if (bins.kind === "category")
		return Array.from({ length: cells.length > 2 ? channels : 1 }, (_, k) => {
			const means = new Float64Array(missing + 1);
			for (const cell of cells)
				means[cell] =
					sums[cell * width + k]! / (Math.max(0, sums[cell * width + channels]!) + regularization);
			return { cells: cells.toSorted((a, b) => means[a]! - means[b]!), least: 1 };
		});
	if (cells.at(-1) !== missing) return [{ cells, least: 1 }];
	// An ordered split sends its lowest bin left, so missing values alone can only go right.
	return [
		{ cells, least: 1 },
		{ cells: [missing, ...cells.slice(0, -1)], least: 2 },
	];
}

/** Tries each prefix of an order. The undecided cells join the larger side, and do not count toward the gain. */
function scanOrder(
	{ cells, least }: Order,
	undecided: readonly number[],
	sums: Float64Array,
	{ channels, width, regularization, smallestCell, noise }: SplitRules,
	minGain: number,
): Cut | undefined {
	const total = new Array<number>(width).fill(0);
	const left = new Array<number>(width).fill(0);
	for (const cell of cells) for (let k = 0; k < width; k++) total[k]! += sums[cell * width + k]!;
	let [bestGain, bestTaken, bestWeight] = [minGain, 0, 0];
	for (let taken = 1; taken < cells.length; taken++) {
		for (let k = 0; k < width; k++) left[k]! += sums[cells[taken - 1]! * width + k]!;
		const weight = left[width - 1]!;
		if (taken < least || snapWeight(Math.min(weight, total[width - 1]! - weight)) < smallestCell) continue;
		const leftHessian = left[channels]!;
		const rightHessian = total[channels]! - leftHessian;
		if (Math.min(leftHessian, rightHessian) < MIN_HESSIAN) continue;
		let gain = 0;
		for (let k = 0; k < channels; k++) {
			const right = total[k]! - left[k]!;
			gain += (left[k]! * left[k]!) / (leftHessian + regularization);
			gain += (right * right) / (rightHessian + regularization);
			gain -= (total[k]! * total[k]!) / (total[channels]! + regularization);
		}
		if (gain > bestGain + TIE * noise) {
			bestGain = gain;
			bestTaken = taken;
			bestWeight = weight;
		}
	}
	if (bestTaken === 0) return undefined;

	const weights: [number, number] = [bestWeight, total[width - 1]! - bestWeight];
	const larger = snapWeight(weights[0]) > snapWeight(weights[1]) ? 0 : 1;
	for (const cell of undecided) weights[larger] += Math.max(0, sums[cell * width + width - 1]!);
	const taken = [...cells.slice(0, bestTaken), ...(larger === 0 ? undecided : [])];
	return { gain: bestGain, left: taken, weights: [snapWeight(weights[0]), snapWeight(weights[1])] };
}
