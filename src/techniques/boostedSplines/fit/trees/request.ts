/**
 * Which histograms a sum of the trees' stage holds. Each open node gets a sample of the inputs, and an ordered input gets
 * a few cells that start at a random bin. That keeps the sum small and coarse, and still lets the ensemble use every bin.
 */
import { scramble } from "#src/data/hashing/scramble.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { isSplit, sendsLeft } from "../../model/packedTree.ts";
import type { FitSetting } from "../contract.ts";
import type { Design, GrowingNode, StateAt, TreeLane } from "../state.ts";

/** A tree gets one level for each sum, and then its leaves. */
export const DEPTH = 8;
/** The most nodes of one level that are split. */
export const MAX_OPEN_NODES = 12;
export const MAX_SAMPLED_INPUTS = 32;
const SAMPLED_SHARE = 0.5;
/** No input is sampled always, so that the trees differ. */
const MAX_CHANCE = 0.9;
/**
 * This share of the nodes in these first levels splits on one random input, whatever it gains. The smooth model leaves no
 * main effects, so a greedy search would miss the first half of an interaction.
 */
const DRAWN = { share: 0.5, levels: 2 };
const MAX_ORDERED_CELLS = 16;
/** With more classes, their gradients are added up in this many channels with random signs (Iosipoi and Vakhrushev 2022). */
export const MAX_CHANNELS = 6;

/** The histogram of one input in one node. Its last cell holds the missing values. */
export interface Histogram {
	readonly input: number;
	/** The first bin of each other cell. The first cell also holds all lower bins. */
	readonly starts: readonly number[];
}

export interface NodeRequest {
	/** The index in the lane's growing trees. */
	readonly tree: number;
	readonly node: number;
	readonly histograms: readonly Histogram[];
	readonly weight: number;
	/** Whether the node splits on its one random input, whatever that gains. */
	readonly isDrawn: boolean;
	readonly parentInput: number | undefined;
}

export interface LaneRequest {
	readonly nodes: readonly NodeRequest[];
	/** The leaves of the oldest tree, once it has all its levels. */
	readonly leaves: readonly number[];
	/** The sums in a cell: one gradient for each channel, the Hessian, and the weight unless it equals the Hessian. */
	readonly channels: number;
	readonly width: number;
	readonly length: number;
}

/** The validation error, and the two sums of the dispersion. */
export const HEADER_LENGTH = 3;

export function requestLane(setting: FitSetting, state: StateAt<"trees">, lane: TreeLane): LaneRequest {
	const draw = createDraws(state.pass * 8 + lane.fold + 1);
	const chances = weighInputs(lane.gains);
	const nodes: NodeRequest[] = [];
	for (const [tree, growing] of lane.growing.entries())
		for (const [node, one] of growing.entries()) {
			if (isSplit(one) || !one.isOpen) continue;
			const cells = clamp(Math.floor(one.weight / setting.smallestCell), 2, MAX_ORDERED_CELLS);
			const path = tracePath(growing, node);
			const isDrawn = path.length < DRAWN.levels && draw() < DRAWN.share;
			const inputs = isDrawn ? [drawInput(chances, draw)] : sampleInputs(chances, draw);
			const histograms = inputs.map((input) => ({
				input,
				starts: cutInput(state.design, input, path, cells, draw),
			}));
			nodes.push({
				tree,
				node,
				weight: one.weight,
				isDrawn,
				parentInput: path[0]?.split.input,
				histograms: histograms.filter(({ starts }) => starts.length > 0),
			});
		}

	const oldest = lane.growing.length > DEPTH ? lane.growing[0]! : [];
	const leaves = [...oldest.keys()].filter((node) => !isSplit(oldest[node]!));
	const channels = Math.min(setting.outputs, MAX_CHANNELS);
	const width = channels + (lane.loss === "squared" && state.size.rows === state.size.persons ? 1 : 2);
	let length = HEADER_LENGTH + leaves.length * 2 * setting.outputs;
	for (const { histograms } of nodes)
		for (const { starts } of histograms) length += (starts.length + 1) * width;
	return { nodes, leaves, channels, width, length };
}

/** Returns public pseudorandom numbers in [0, 1), from the finalizer of MurmurHash3 on a counter. */
export function createDraws(seed: number): () => number {
	let counter = Math.imul(seed + 1, 0x632be5ab);
	return () => {
		counter = (counter + 0x9e3779b9) | 0;
		return (scramble(counter) >>> 0) / 2 ** 32;
	};
}

/** Returns each input's chance to be sampled. Inputs whose splits gained much get more, which matters in a wide table. */
function weighInputs(gains: Float64Array): Float64Array {
	const count = gains.length;
	const expected = clamp(SAMPLED_SHARE * count, 3, 0.625 * MAX_SAMPLED_INPUTS);
	const total = gains.reduce((sum, gain) => sum + gain, 0);
	const findShare = (gain: number) => (total > 0 ? (1 / count + gain / total) / 2 : 1 / count);
	return gains.map((gain) => Math.min(MAX_CHANCE, expected * findShare(gain)));
}

function drawInput(chances: Float64Array, draw: () => number): number {
	let rest = draw() * chances.reduce((sum, chance) => sum + chance, 0);
	const input = chances.findIndex((chance) => {
		rest -= chance;
		return rest < 0;
	});
	return Math.max(0, input);
}

function sampleInputs(chances: Float64Array, draw: () => number): number[] {
	const first = Math.floor(draw() * chances.length);
	const inputs: number[] = [];
	for (let i = 0; i < chances.length && inputs.length < MAX_SAMPLED_INPUTS; i++) {
		const input = (first + i) % chances.length;
		if (draw() < chances[input]!) inputs.push(input);
	}
	return inputs.length > 0 ? inputs : [first];
}

interface Turn {
	readonly split: Extract<GrowingNode, { left: number }>;
	readonly isLeft: boolean;
}

function tracePath(nodes: readonly GrowingNode[], node: number): Turn[] {
	const path: Turn[] = [];
	for (let parent = node - 1, child = node; parent >= 0; parent--) {
		const split = nodes[parent]!;
		if (!isSplit(split) || (split.left !== child && split.left + 1 !== child)) continue;
		path.push({ split, isLeft: split.left === child });
		child = parent;
	}
	return path;
}

/** Returns the starts of an input's cells within a node, or none if the input cannot split the node. */
function cutInput(
	design: Design,
	input: number,
	path: readonly Turn[],
	cells: number,
	draw: () => number,
): number[] {
	const { kind, shares } = design.bins[input]!;
	// The bins that reach the node, as the mask of a split.
	const reached = { low: -1, high: -1 };
	for (const { split, isLeft } of path) {
		if (split.input !== input) continue;
		reached.low &= isLeft ? split.low : ~split.low;
		reached.high &= isLeft ? split.high : ~split.high;
	}
	const missing = shares.length - 1;
	let count = 0;
	for (let bin = 0; bin < missing; bin++) if (sendsLeft(reached, bin)) count++;
	if (count + Number(shares[missing]! > 0 && sendsLeft(reached, missing)) < 2) return [];

	const stride = kind === "category" ? 1 : Math.ceil(count / cells);
	const offset = stride > 1 ? Math.floor(draw() * stride) : 0;
	const starts: number[] = [];
	for (let bin = 0, rank = 0; bin < missing; bin++) {
		if (!sendsLeft(reached, bin)) continue;
		if (rank === 0 || rank % stride === offset) starts.push(bin);
		rank++;
	}
	return starts;
}
