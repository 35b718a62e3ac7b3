/** The public step of one lane: it finishes the oldest tree, gives every other tree a level, and starts a new one. */
import { clamp } from "#src/statistics/clamp.ts";
import { isSplit, packTree } from "../../model/packedTree.ts";
import type { FitSetting } from "../contract.ts";
import { estimateDispersion } from "../objective.ts";
import { createCursor, limitSize } from "../stage.ts";
import type { GrowingNode, Size, StateAt, TreeLane } from "../state.ts";
import { DEPTH, HEADER_LENGTH, type LaneRequest, MAX_OPEN_NODES, type NodeRequest } from "./request.ts";
import { type FoundSplit, findSplit, type SplitRules } from "./splits.ts";

/**
 * Each setting moves from its first to its last value over a number of trees. A noisy table stops while the steps are
 * cautious, and a rich one needs fewer sums.
 */
const SCHEDULES = {
	rate: { first: 0.05, last: 0.25, trees: 120 },
	/** A leaf is shrunk as if it also held this many records without a residual, and this Hessian. */
	addedRecords: { first: 17, last: 2, trees: 80 },
	addedHessian: { first: 4, last: 1, trees: 80 },
	/** The gain that a split needs, in units of the dispersion. */
	minGain: { first: 3, last: 0, trees: 80 },
};
/**
 * With a log link, a leaf also has a prior with this precision. A few large labels could otherwise multiply the
 * predictions of their neighbors, tree after tree.
 */
const LOG_LEAF_PRECISION = 150;
/** The gain that a split always needs if such a label is noisy, because its heavy tail makes large gains by chance. */
const HEAVY_TAIL_GAIN = 12;
/** A leaf moves the scores of all classes at once, so it takes a shorter step. */
const CLASS_RATE = 0.75;
/** Before the learning rate, a leaf changes a log-odds or a logarithm by at most this. */
const MAX_LEAF = 3;
/** The share of the inputs' gains that is kept from one sum to the next. */
const GAIN_MEMORY = 0.95;

function readSchedule(name: keyof typeof SCHEDULES, lane: TreeLane): number {
	const { first, last, trees } = SCHEDULES[name];
	return first + (last - first) * Math.min(1, lane.trees.length / trees);
}

export function plantTree({ persons }: Size): GrowingNode[] {
	return [{ weight: persons, isOpen: true }];
}

export function growLane(
	setting: FitSetting,
	state: StateAt<"trees">,
	lane: TreeLane,
	request: LaneRequest,
	totals: Float64Array,
): TreeLane {
	const take = createCursor(totals);
	const [, squares = 0, hessians = 0] = take(HEADER_LENGTH);
	const { outputs, smallestCell } = setting;
	const meanHessian = clamp(hessians / (outputs * state.size.rows), 0, 1);
	const [addedRecords, addedHessian] = [
		readSchedule("addedRecords", lane),
		readSchedule("addedHessian", lane),
	];
	const noise = estimateDispersion(lane.loss, squares, hessians);
	const addedPrecision = lane.loss === "poisson" ? LOG_LEAF_PRECISION * noise : 0;
	const regularization = addedHessian + addedRecords * meanHessian + addedPrecision;
	const leafSums = take(request.leaves.length * 2 * outputs);
	const finished =
		request.leaves.length > 0 ? [finishTree(lane, request.leaves, leafSums, regularization)] : [];

	const { channels, width } = request;
	// The channels of several classes are standardized, so that a record's Hessian is about 1.
	const rules: SplitRules = {
		channels,
		width,
		smallestCell,
		regularization: outputs > 1 ? addedRecords + addedHessian : regularization,
		noise,
	};

	const tailGain = lane.loss === "poisson" ? HEAVY_TAIL_GAIN * Math.min(1, noise) : 0;
	const requiredGain = Math.max(readSchedule("minGain", lane), tailGain);
	const gains = lane.gains.map((gain) => GAIN_MEMORY * gain);
	const splits = request.nodes.map((node) => {
		let best: FoundSplit | undefined;
		const minGain = node.isDrawn ? Number.NEGATIVE_INFINITY : requiredGain * noise;
		for (const histogram of node.histograms) {
			const sums = take((histogram.starts.length + 1) * width);
			best =
				findSplit(histogram, state.design.bins[histogram.input]!, sums, rules, best?.gain ?? minGain) ?? best;
		}
		// A split gains from its parent's input too, if the two interact.
		for (const input of [best?.input, node.parentInput])
			if (best !== undefined && input !== undefined) gains[input]! += countGain(best);
		return { ...node, best };
	});

	const growing = lane.growing.map((nodes, tree) => {
		const isLast = lane.growing.length - tree >= DEPTH;
		return addLevel(
			nodes,
			splits.filter((split) => split.tree === tree),
			isLast ? 0 : MAX_OPEN_NODES,
			smallestCell,
		);
	});
	return {
		...lane,
		trees: [...lane.trees, ...finished],
		growing: [...growing.slice(finished.length), plantTree(state.size)],
		gains,
	};
}

/** Returns a split's gain, without the last digits in which equal gains can differ. */
function countGain({ gain }: FoundSplit): number {
	return Math.fround(Math.max(0, limitSize(gain, 1e30)));
}

/**
 * Applies the splits of a tree's open nodes, and opens the most promising of the nodes that are large enough to split.
 * A node that found no split stays open if there is room, because it will see other inputs next time.
 */
function addLevel(
	before: readonly GrowingNode[],
	splits: readonly (NodeRequest & { best: FoundSplit | undefined })[],
	maxOpen: number,
	smallestCell: number,
): GrowingNode[] {
	const nodes = before.map((node) => (isSplit(node) ? node : { ...node, isOpen: false }));
	const candidates: { node: number; weight: number; promise: number }[] = [];
	for (const { node, weight, best } of splits) {
		if (best === undefined) {
			candidates.push({ node, weight, promise: -1 / weight });
			continue;
		}
		const { input, low, high, weights } = best;
		nodes[node] = { input, left: nodes.length, low, high };
		for (const part of weights) {
			const promise = (countGain(best) * part) / (weights[0] + weights[1]);
			if (part >= 2 * smallestCell) candidates.push({ node: nodes.length, weight: part, promise });
			nodes.push({ weight: part, isOpen: false });
		}
	}
	for (const { node, weight } of candidates.sort((a, b) => b.promise - a.promise).slice(0, maxOpen))
		nodes[node] = { weight, isOpen: true };
	return nodes;
}

/** @param sums [leaves, outputs, 2] */
function finishTree(
	lane: TreeLane,
	leaves: readonly number[],
	sums: Float64Array,
	regularization: number,
): Uint8Array {
	const outputs = sums.length / (2 * leaves.length);
	const rate = (outputs > 1 ? CLASS_RATE : 1) * readSchedule("rate", lane);
	const limit = lane.loss === "squared" ? 1e6 : MAX_LEAF;
	const nodes = lane.growing[0]!.map((node, index) => {
		if (isSplit(node)) return node;
		const first = leaves.indexOf(index) * outputs;
		const values = Array.from({ length: outputs }, (_, k) => {
			const [gradient, hessian] = [sums[2 * (first + k)]!, sums[2 * (first + k) + 1]!];
			return rate * limitSize(-gradient / (Math.max(0, hessian) + regularization), limit);
		});
		return { values, records: Math.min(Math.round(node.weight), 2 ** 32 - 1) };
	});
	return packTree(nodes, outputs);
}
