/**
 * The candidate splits of a tree, and their gains. Candidates depend only on the public schema. The
 * exponential mechanism's error grows with the logarithm of their number, so a fine grid is cheaper than
 * private quantiles.
 */
import { cannotEmbed, isEmbedded } from "#src/data/features/embeddedColumns.ts";
import {
	type Bounds,
	columnsOf,
	dayOf,
	type FeatureColumn,
	type Features,
	type PlainColumn,
} from "#src/data/features/featureColumns.ts";
import { fromSignedLog, signedLog } from "#src/data/features/logarithm.ts";
import { edgesUpTo } from "../../trees/model/treeModel.ts";
import { sumsPerLeaf } from "./gradients.ts";
import type { Codes, Condition } from "./model.ts";

const EVEN_STEPS = 32;
/** Amounts and counts cluster near zero, so the first step is halved this many times. */
const HALVINGS = 8;

interface Candidate {
	readonly condition: Condition;
	/** The bins in [from, to) go left. */
	readonly from: number;
	readonly to: number;
}

interface BinnedColumn {
	/** The bin of each record. */
	readonly bins: Uint16Array;
	/** The last bin. */
	readonly missingBin: number;
	readonly candidates: readonly Candidate[];
}

/** Ascending float32 thresholds. */
function gridWithin([least, largest]: Bounds): number[] {
	const step = (largest - least) / EVEN_STEPS;
	const origin = Math.max(least, Math.min(largest, 0));
	const even = Array.from({ length: EVEN_STEPS - 1 }, (_, i) => least + (i + 1) * step);
	const near = Array.from({ length: HALVINGS }, (_, i) => step / 2 ** (i + 1));
	const edges = [...even, ...near.flatMap((distance) => [origin - distance, origin + distance])];
	return [...new Set(edges.map(Math.fround))]
		.filter((edge) => edge > least && edge < largest)
		.sort((a, b) => a - b);
}

function logarithmicGrid([least, largest]: Bounds): number[] {
	const logarithms = gridWithin([signedLog(least), signedLog(largest)]);
	return [...new Set(logarithms.map((edge) => Math.fround(fromSignedLog(edge))))];
}

function edgesOf(column: Exclude<PlainColumn, { kind: "category" }>): number[] {
	if (column.kind === "yes-no") return [0.5];
	if (column.kind === "number")
		return column.spacing === undefined ? gridWithin(column.bounds) : logarithmicGrid(column.bounds);
	const days = gridWithin([dayOf(column.bounds[0]), dayOf(column.bounds[1])]);
	// A threshold within a day would split that day's timestamps.
	return column.kind === "date" ? days : [...new Set(days.map(Math.ceil))];
}

/** @param codes the column's code for each record */
function binned(described: FeatureColumn, column: number, codes: Float32Array): BinnedColumn {
	if (isEmbedded(described)) throw cannotEmbed("Trees", described);
	const mayBeMissing = described.kind === "category" || described.missing !== undefined;
	const sides: Condition["missing"][] = mayBeMissing ? ["left", "right"] : ["right"];
	const candidates: Candidate[] = [{ condition: { column, missing: "left" }, from: 0, to: 0 }];
	if (described.kind === "category") {
		const missingBin = described.values.length;
		for (const missing of sides)
			for (const equals of described.values.keys())
				candidates.push({ condition: { column, equals, missing }, from: equals, to: equals + 1 });
		const bins = new Uint16Array(codes.map((code) => (code >= 0 && code < missingBin ? code : missingBin)));
		return { bins, missingBin, candidates };
	}
	const edges = edgesOf(described);
	const missingBin = edges.length + 1;
	for (const missing of sides)
		for (const [bin, below] of edges.entries())
			candidates.push({ condition: { column, below, missing }, from: 0, to: bin + 1 });
	const bins = new Uint16Array(
		codes.map((code) => (Number.isNaN(code) ? missingBin : edgesUpTo(edges, code))),
	);
	return { bins, missingBin, candidates };
}

/** One organization's records, binned once for all its trees. */
export class CandidateSplits {
	readonly #columns: readonly BinnedColumn[];
	readonly #candidates: readonly Candidate[];
	readonly #outputs: number;

	constructor(described: Features, { features, rows }: Codes, outputs: number) {
		this.#columns = columnsOf(described).map((column, place, { length }) =>
			binned(
				column,
				place,
				new Float32Array(rows).map((_, row) => features[row * length + place]!),
			),
		);
		this.#candidates = this.#columns.flatMap(({ candidates }) => candidates);
		this.#outputs = outputs;
	}

	/**
	 * For each candidate, the L2 norms of its two sides' summed residuals, added and rounded down.
	 * @param rows the records in the node
	 * @param gradients of all records, from `gradientsOf`
	 */
	gains(rows: Int32Array, gradients: Int16Array): Float64Array {
		const outputs = this.#outputs;
		const gains = new Float64Array(this.#candidates.length);
		let place = 0;
		for (const column of this.#columns) {
			const before = this.#residualsBefore(column, rows, gradients);
			for (const { condition, from, to } of column.candidates) {
				let leftSquares = 0;
				let rightSquares = 0;
				for (let k = 0; k < outputs; k++) {
					const total = before[(column.missingBin + 1) * outputs + k]!;
					const missing = condition.missing === "left" ? total - before[column.missingBin * outputs + k]! : 0;
					const left = before[to * outputs + k]! - before[from * outputs + k]! + missing;
					leftSquares += left ** 2;
					rightSquares += (total - left) ** 2;
				}
				gains[place++] = Math.floor(Math.sqrt(leftSquares) + Math.sqrt(rightSquares));
			}
		}
		return gains;
	}

	/** [bins + 1, outputs]: the residuals summed over all earlier bins. */
	#residualsBefore(
		{ bins, missingBin }: BinnedColumn,
		rows: Int32Array,
		gradients: Int16Array,
	): Float64Array {
		const outputs = this.#outputs;
		const width = sumsPerLeaf(outputs);
		const sums = new Float64Array((missingBin + 2) * outputs);
		for (let i = 0; i < rows.length; i++) {
			const row = rows[i]!;
			for (let k = 0; k < outputs; k++) sums[(bins[row]! + 1) * outputs + k]! += gradients[row * width + k]!;
		}
		for (let i = outputs; i < sums.length; i++) sums[i]! += sums[i - outputs]!;
		return sums;
	}

	/**
	 * Splits a node's records by a candidate.
	 * @param place the candidate's index in {@link gains}
	 */
	divide(rows: Int32Array, place: number): { condition: Condition; left: Int32Array; right: Int32Array } {
		const { condition, from, to } = this.#candidates[place]!;
		const { bins, missingBin } = this.#columns[condition.column]!;
		const isLeft = (row: number) =>
			bins[row] === missingBin ? condition.missing === "left" : bins[row]! >= from && bins[row]! < to;
		return { condition, left: rows.filter(isLeft), right: rows.filter((row) => !isLeft(row)) };
	}
}
