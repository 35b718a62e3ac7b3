/** A site's sums for one lane of the trees' stage, from the residuals of all finished trees. */
import { MAX_BINS } from "../../model/packedTree.ts";
import { Objective } from "../objective.ts";
import type { SiteRows } from "../siteRows.ts";
import { createCursor } from "../stage.ts";
import type { StateAt, TreeLane } from "../state.ts";
import { createDraws, HEADER_LENGTH, type Histogram, type LaneRequest } from "./request.ts";
import { binRows, SiteLane } from "./siteLane.ts";

/** A class counts as at least this frequent when its gradient is standardized. */
const MIN_CLASS_SHARE = 0.01;
/** A tree has fewer nodes than this. */
const MAX_NODES = 256;
const INPUTS_AT_ONCE = 2;

export function sumLane(
	site: SiteRows,
	state: StateAt<"trees">,
	lane: TreeLane,
	request: LaneRequest,
): Float64Array {
	const view = SiteLane.open(site, state, lane);
	const objective = site.keep(
		`objective ${lane.fold}`,
		() => new Objective(site, state.target, lane.loss, view.baseline),
	);
	const rows = site.listFitted(lane.fold);
	objective.derive(view.scores, rows);

	const sums = new Float64Array(request.length);
	const take = createCursor(sums);
	const error = objective.sumError(view.scores, site.listValidation(lane.fold));
	take(HEADER_LENGTH).set([error, ...objective.sumDispersion(rows)]);
	const place = (tree: number) => view.place(lane.trees.length + tree, lane.growing[tree]!);
	const { outputs } = site.setting;
	if (request.leaves.length > 0)
		sumLeaves(objective, outputs, rows, place(0), request.leaves, take(request.leaves.length * 2 * outputs));

	const { channels, width } = request;
	const values = writeChannels(site, state, objective, rows, channels);
	const binned = binRows(site, state.design);
	const sorted = site.keep("sorted rows", () => new Int32Array(site.count));
	const binWidth = channels + 2;
	const byBin = new Float64Array(INPUTS_AT_ONCE * MAX_BINS * binWidth);
	for (const [tree, nodes] of Map.groupBy(request.nodes, (node) => node.tree)) {
		const starts = sortRows(rows, place(tree), sorted);
		for (const { node, histograms } of nodes) {
			const own = sorted.subarray(starts[node]!, starts[node + 1]!);
			for (let first = 0; first < histograms.length;) {
				const isGrouped = channels === 1 && histograms.length - first > 1;
				const group = histograms.slice(first, first + (isGrouped ? INPUTS_AT_ONCE : 1));
				const [bins, others] = group.map(({ input }) =>
					binned.subarray(input * site.count, (input + 1) * site.count),
				);
				byBin.fill(0);
				if (isGrouped) addSingleTwice(own, bins!, others!, values, byBin);
				else if (channels === 1) addSingle(own, bins!, values, byBin);
				else addChannels(own, bins!, values, binWidth, byBin);

				for (const [i, histogram] of group.entries()) {
					const { shares } = state.design.bins[histogram.input]!;
					const cells = take((histogram.starts.length + 1) * width);
					joinBins(histogram, shares.length, byBin.subarray(i * MAX_BINS * binWidth), binWidth, cells);
				}
				first += group.length;
			}
		}
	}
	return sums;
}

/** @param sums [leaves, outputs, 2]: the gradient and the Hessian */
function sumLeaves(
	{ gradients, hessians }: Objective,
	outputs: number,
	rows: Int32Array,
	places: Uint8Array,
	leaves: readonly number[],
	sums: Float64Array,
): void {
	const indices = new Int32Array(MAX_NODES);
	for (const [index, node] of leaves.entries()) indices[node] = index;
	for (let i = 0; i < rows.length; i++) {
		const row = rows[i]!;
		const first = indices[places[row]!]! * outputs;
		for (let k = 0; k < outputs; k++) {
			sums[2 * (first + k)]! += gradients[row * outputs + k]!;
			sums[2 * (first + k) + 1]! += hessians[row * outputs + k]!;
		}
	}
}

/**
 * Returns [rows, channels + 2]: each row's gradients, its Hessian and its weight. The gradients of classes are
 * standardized, so that a rare class can win a split.
 */
function writeChannels(
	site: SiteRows,
	{ target, pass }: StateAt<"trees">,
	{ gradients, hessians }: Objective,
	rows: Int32Array,
	channels: number,
): Float64Array {
	const { outputs } = site.setting;
	const width = channels + 2;
	const values = site.keep("channels", () => new Float64Array(site.count * width));
	const { weights } = site;
	if (outputs === 1) {
		for (let i = 0; i < rows.length; i++) {
			const row = rows[i]!;
			values[3 * row] = gradients[row]!;
			values[3 * row + 1] = hessians[row]!;
			values[3 * row + 2] = weights[row]!;
		}
		return values;
	}

	values.fill(0);
	const draw = createDraws(-pass - 2);
	const factors = new Float64Array(outputs).map((_, k) => {
		const share = target.classShares[k]!;
		return (draw() < 0.5 ? -1 : 1) / Math.sqrt(Math.max(share * (1 - share), MIN_CLASS_SHARE));
	});
	const channelOf = new Int32Array(outputs).map((_, k) => (outputs > channels ? draw() * channels : k));
	for (let i = 0; i < rows.length; i++) {
		const row = rows[i]!;
		for (let k = 0; k < outputs; k++) {
			values[row * width + channelOf[k]!]! += factors[k]! * gradients[row * outputs + k]!;
			values[row * width + channels]! += (factors[k]! * factors[k]! * hessians[row * outputs + k]!) / outputs;
		}
		values[row * width + channels + 1] = weights[row]!;
	}
	return values;
}

/** Sorts the rows by their node into `sorted`, and returns where each node's rows start. */
function sortRows(rows: Int32Array, places: Uint8Array, sorted: Int32Array): Int32Array {
	const starts = new Int32Array(MAX_NODES + 1);
	for (let i = 0; i < rows.length; i++) starts[places[rows[i]!]! + 1]!++;
	for (let node = 0; node < MAX_NODES; node++) starts[node + 1]! += starts[node]!;
	const next = starts.slice();
	for (let i = 0; i < rows.length; i++) sorted[next[places[rows[i]!]!]!++] = rows[i]!;
	return starts;
}

/** The fit spends most of its time here, so one channel has a loop of its own. */
function addSingle(rows: Int32Array, bins: Uint8Array, values: Float64Array, sums: Float64Array): void {
	for (let i = 0; i < rows.length; i++) {
		const row = rows[i]!;
		const at = 3 * bins[row]!;
		sums[at]! += values[3 * row]!;
		sums[at + 1]! += values[3 * row + 1]!;
		sums[at + 2]! += values[3 * row + 2]!;
	}
}

/** Like {@link addSingle} for two inputs, which share the reads of each row. The second one's sums start at bin `MAX_BINS`. */
function addSingleTwice(
	rows: Int32Array,
	bins: Uint8Array,
	others: Uint8Array,
	values: Float64Array,
	sums: Float64Array,
): void {
	const offset = 3 * MAX_BINS;
	for (let i = 0; i < rows.length; i++) {
		const row = rows[i]!;
		const gradient = values[3 * row]!;
		const hessian = values[3 * row + 1]!;
		const weight = values[3 * row + 2]!;
		const at = 3 * bins[row]!;
		const other = offset + 3 * others[row]!;
		sums[at]! += gradient;
		sums[at + 1]! += hessian;
		sums[at + 2]! += weight;
		sums[other]! += gradient;
		sums[other + 1]! += hessian;
		sums[other + 2]! += weight;
	}
}

function addChannels(
	rows: Int32Array,
	bins: Uint8Array,
	values: Float64Array,
	width: number,
	sums: Float64Array,
): void {
	for (let i = 0; i < rows.length; i++) {
		const row = rows[i]!;
		const at = width * bins[row]!;
		for (let k = 0; k < width; k++) sums[at + k]! += values[width * row + k]!;
	}
}

/** Adds the sums of bins to those of their cells, which may leave out the weight. */
function joinBins(
	{ starts }: Histogram,
	bins: number,
	byBin: Float64Array,
	binWidth: number,
	sums: Float64Array,
): void {
	const width = sums.length / (starts.length + 1);
	for (let bin = 0, cell = 0; bin < bins; bin++) {
		if (bin === bins - 1) cell = starts.length;
		else if (cell + 1 < starts.length && starts[cell + 1] === bin) cell++;
		for (let k = 0; k < width; k++) sums[cell * width + k]! += byBin[bin * binWidth + k]!;
	}
}
