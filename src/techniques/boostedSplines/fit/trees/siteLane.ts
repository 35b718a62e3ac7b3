/** What a site keeps of one lane while trees are added: each row's scores, and its node in each unfinished tree. */
import { binOf } from "#src/techniques/trees/model/treeModel.ts";
import { readInput } from "../../model/model.ts";
import { isSplit, unpackTree } from "../../model/packedTree.ts";
import { isPilot } from "../lanes.ts";
import type { SiteRows } from "../siteRows.ts";
import { CellRows } from "../smooth/cellRows.ts";
import { layOut, readBaseline, scoreCells } from "../smooth/layout.ts";
import type { Design, Lane, Surveyed } from "../state.ts";

/** Returns each row's bin in each input, as [inputs, rows]. */
export function binRows(site: SiteRows, { inputs, bins }: Design): Uint8Array {
	return site.keep("bins", () => {
		const binned = new Uint8Array(inputs.length * site.count);
		for (const [i, input] of inputs.entries())
			for (let row = 0; row < site.count; row++)
				binned[i * site.count + row] = binOf(bins[i]!, readInput(input, site.readCode(row, input.column)));
		return binned;
	});
}

export class SiteLane {
	/** [rows, outputs], for the rows that the lane is fitted to or validated on. */
	readonly scores: Float64Array;
	/** For survival, the smooth model's shift of each interval's log hazard. */
	readonly baseline: Float64Array;
	readonly #count: number;
	readonly #outputs: number;
	readonly #binned: Uint8Array;
	readonly #rows: Int32Array;
	/** By the number of a tree, each row's node, and the splits passed so far. A node keeps its index while its tree grows. */
	readonly #places = new Map<number, { readonly places: Uint8Array; readonly passed: Set<number> }>();
	#trees = 0;

	/** Returns the site's view of a lane, with all its finished trees. A new view gives the same bits as one that was kept. */
	static open(site: SiteRows, state: Surveyed, lane: Lane): SiteLane {
		const kept = site.keep(`lane ${lane.fold}`, () => ({ view: new SiteLane(site, state, lane) }));
		// Early stopping drops the last trees.
		if (kept.view.#trees > lane.trees.length) kept.view = new SiteLane(site, state, lane);
		kept.view.#addTrees(lane.trees);
		return kept.view;
	}

	private constructor(site: SiteRows, state: Surveyed, { fold, coefficients }: Lane) {
		const layout = layOut(state);
		const cellScores = scoreCells(layout, coefficients);
		this.#count = site.count;
		this.#outputs = site.setting.outputs;
		this.#binned = binRows(site, state.design);
		this.#rows = isPilot({ fold }) ? site.listTraining() : site.listFitted(fold);
		this.baseline = readBaseline(state, cellScores);
		this.scores = new Float64Array(site.count * this.#outputs);
		CellRows.open(site, state.design, layout).score(cellScores, this.#rows, this.scores);
	}

	/** Moves the rows down a tree as far as it has grown, and returns each row's node. */
	place(tree: number, nodes: readonly object[]): Uint8Array {
		const known = this.#places.getOrInsertComputed(tree, () => ({
			places: new Uint8Array(this.#count),
			passed: new Set<number>(),
		}));
		const { places, passed } = known;

		const table = new Int32Array(4 * nodes.length);
		// The splits below each node that no row has passed yet, along its longest path.
		const levels = new Int32Array(nodes.length);
		for (let i = nodes.length - 1; i >= 0; i--) {
			const node = nodes[i]!;
			table.set(isSplit(node) ? [node.left, node.input, ~node.low, ~node.high] : [i], 4 * i);
			if (!isSplit(node) || passed.has(i)) continue;
			levels[i] = 1 + Math.max(levels[node.left]!, levels[node.left + 1]!);
			passed.add(i);
		}
		for (let level = Math.max(...levels); level > 0; level--)
			moveDown(this.#rows, this.#binned, this.#count, table, places);
		return places;
	}

	#addTrees(trees: readonly Uint8Array[]): void {
		const [rows, outputs, scores] = [this.#rows, this.#outputs, this.scores];
		for (; this.#trees < trees.length; this.#trees++) {
			const nodes = unpackTree(trees[this.#trees]!, outputs);
			const values = new Float64Array(nodes.length * outputs);
			for (const [i, node] of nodes.entries()) if (!isSplit(node)) values.set(node.values, i * outputs);
			const places = this.place(this.#trees, nodes);
			this.#places.delete(this.#trees);
			for (let i = 0; i < rows.length; i++) {
				const row = rows[i]!;
				for (let k = 0; k < outputs; k++) scores[row * outputs + k]! += values[places[row]! * outputs + k]!;
			}
		}
	}
}

/**
 * Moves each row down one level. A leaf leads to itself, so the loop has no branch that depends on a row.
 * @param table for each node: its left child, its input, and the two words of the mask of bins that go right
 */
function moveDown(
	rows: Int32Array,
	binned: Uint8Array,
	count: number,
	table: Int32Array,
	places: Uint8Array,
) {
	for (let i = 0; i < rows.length; i++) {
		const row = rows[i]!;
		const at = 4 * places[row]!;
		const bin = binned[table[at + 1]! * count + row]!;
		places[row] = table[at]! + ((table[at + 2 + (bin >> 5)]! >> (bin & 31)) & 1);
	}
}
