/** The public step of one lane: it finishes the oldest tree, gives every other tree a level, and starts a new one. */
import { clamp } from "../../../../statistics/clamp.ts";
import { isSplit, packTree } from "../../model/packedTree.ts";
import type { FitSetting } from "../contract.ts";
import { estimateDispersion } from "../objective.ts";
import { createCursor, limitSize } from "../stage.ts";
import type { GrowingNode, Size, StateAt, TreeLane } from "../state.ts";
import { T } from "../tune.ts";
import { DEPTH, HEADER_LENGTH, type LaneRequest, MAX_OPEN_NODES, type NodeRequest } from "./request.ts";
import { type FoundSplit, findSplit, type SplitRules } from "./splits.ts";

/** The learning rate rises with each tree. A noisy table stops while it is low, and a rich one needs fewer sums. */
const RATE = { first: T.rate0 ?? 0.05, last: T.rate1 ?? 0.25, trees: T.ramp ?? 120 };
/** A leaf is shrunk as if it also held this many records without a residual, and this Hessian. */
const SHRINKAGE = { records: T.lamR ?? 10, hessian: T.lamH ?? 2 };
/** The gain that a split needs, in units of the dispersion. */
const MIN_GAIN = T.minGain ?? 1;
const MIN_HESSIAN = T.minH ?? 1;
/** Before the learning rate, a leaf changes a log-odds or a logarithm by at most this. */
const MAX_LEAF = 3;
/** The share of the inputs' gains that is kept from one sum to the next. */
const GAIN_MEMORY = 0.95;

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
	const regularization = SHRINKAGE.hessian + SHRINKAGE.records * meanHessian;
	const leafSums = take(request.leaves.length * 2 * outputs);
	const finished =
		request.leaves.length > 0 ? [finishTree(lane, request.leaves, leafSums, regularization)] : [];

	const { channels, width } = request;
	// The channels of several classes are standardized, so that a record's Hessian is about 1.
	const rules: SplitRules = {
		channels,
		width,
		smallestCell,
		regularization: outputs > 1 ? SHRINKAGE.records + SHRINKAGE.hessian : regularization,
		minHessian: MIN_HESSIAN,
	};
	const minGain = MIN_GAIN * estimateDispersion(lane.loss, squares, hessians);
	const gains = lane.gains.map((gain) => GAIN_MEMORY * gain);
	const splits = request.nodes.map((node) => {
		let best: FoundSplit | undefined;
		for (const histogram of node.histograms) {
			const sums = take((histogram.starts.length + 1) * width);
			best =
				findSplit(histogram, state.design.bins[histogram.input]!, sums, rules, best?.gain ?? minGain) ?? best;
		}
		if (best !== undefined) gains[best.input]! += limitSize(best.gain, 1e30);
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

/** Applies the splits of a tree's open nodes, and opens the most promising of the nodes that are large enough to split. */
function addLevel(
	before: readonly GrowingNode[],
	splits: readonly (NodeRequest & { best: FoundSplit | undefined })[],
	maxOpen: number,
	smallestCell: number,
): GrowingNode[] {
	const nodes = before.map((node) => (isSplit(node) ? node : { ...node, isOpen: false }));
	const candidates: { node: number; weight: number; promise: number }[] = [];
	for (const { node, best } of splits) {
		if (best === undefined) continue;
		const { input, low, high, gain, weights } = best;
		nodes[node] = { input, left: nodes.length, low, high };
		for (const weight of weights) {
			const promise = T.byWeight ? weight : (limitSize(gain, 1e30) * weight) / (weights[0] + weights[1]);
			if (weight >= 2 * smallestCell) candidates.push({ node: nodes.length, weight, promise });
			nodes.push({ weight, isOpen: false });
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
	const rate =
		(outputs > 1 ? (T.multi ?? 0.75) : 1) *
		(RATE.first + (RATE.last - RATE.first) * Math.min(1, lane.trees.length / RATE.trees));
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
