/** Counts of cells: histograms, contingency tables with their margins, the most frequent categories. */

import { sumOf } from "../../statistics/sumOf.ts";
import { countEstimate, countsWithin, type Estimate, type NoiseLaw } from "./estimate.ts";
import { cellCount, type Dimension, type QueryOf } from "./spec.ts";

/**
 * Noisy counts with identically distributed noise. A count may be negative or fractional: leaving them
 * unadjusted keeps the counts and their sums unbiased.
 */
export interface NoisyCounts {
	readonly counts: readonly number[];
	/** The standard error of each count. */
	readonly standardError: number;
	/** The half-width of each count's 95% interval. It holds per cell, not simultaneously. */
	readonly halfWidth95: number;
}

interface Axis {
	readonly column: string;
	/** `[low, high)` of a bin, or the category. */
	readonly cells: readonly string[];
}

export interface HistogramAnswer extends NoisyCounts {
	readonly kind: "histogram";
	readonly axis: Axis;
	/** The number of records within the domain. */
	readonly total: Estimate;
}

export interface ContingencyAnswer extends NoisyCounts {
	readonly kind: "contingencyTable";
	/** `counts` is row-major over these: the last axis runs fastest. */
	readonly axes: readonly Axis[];
	/** Sums over all other axes. */
	readonly margins: readonly NoisyCounts[];
	readonly total: Estimate;
}

export interface TopKAnswer {
	readonly kind: "topK";
	readonly column: string;
	/**
	 * The k largest noisy counts, in descending order. The 95% intervals hold simultaneously for all
	 * categories, because selecting the largest counts favors those with large noise.
	 */
	readonly top: readonly { readonly category: string; readonly count: Estimate }[];
}

export function histogramAnswer(
	spec: QueryOf<"histogram">,
	law: NoiseLaw,
	values: Float64Array,
): HistogramAnswer {
	return {
		kind: "histogram",
		axis: axisOf(spec.by),
		...noisyCounts(law, values, 1),
		total: countEstimate(law, sumOf(values), values.length),
	};
}

export function contingencyAnswer(
	spec: QueryOf<"contingencyTable">,
	law: NoiseLaw,
	values: Float64Array,
): ContingencyAnswer {
	const sizes = spec.by.map(cellCount);
	return {
		kind: "contingencyTable",
		axes: spec.by.map(axisOf),
		...noisyCounts(law, values, 1),
		margins: sizes.map((size, axis) => {
			const stride = sizes.slice(axis + 1).reduce((product, one) => product * one, 1);
			const margin = new Float64Array(size);
			for (const [index, value] of values.entries()) margin[Math.floor(index / stride) % size]! += value;
			return noisyCounts(law, margin, values.length / size);
		}),
		total: countEstimate(law, sumOf(values), values.length),
	};
}

export function topKAnswer(spec: QueryOf<"topK">, law: NoiseLaw, values: Float64Array): TopKAnswer {
	const { cells, column } = axisOf(spec.by);
	const reach = law.tail(0.05 / values.length);
	const order = Array.from(values.keys()).sort((a, b) => values[b]! - values[a]! || a - b);
	return {
		kind: "topK",
		column,
		top: order.slice(0, spec.k).map((index) => {
			const value = values[index]!;
			return {
				category: cells[index]!,
				count: {
					value,
					standardError: law.standardDeviation,
					interval: countsWithin(value, reach),
				},
			};
		}),
	};
}

/** @param terms the number of cells summed in each count */
function noisyCounts(law: NoiseLaw, values: Float64Array, terms: number): NoisyCounts {
	const standardError = law.standardDeviation * Math.sqrt(terms);
	return {
		counts: Array.from(values),
		standardError,
		halfWidth95: law.deviationsFor95 * standardError,
	};
}

/** Returns a dimension's column and the labels of its cells. */
export function axisOf(dimension: Dimension): Axis {
	const { column } = dimension;
	if ("categories" in dimension) return { column, cells: dimension.categories.map(String) };
	const { edges } = dimension;
	const last = edges.length - 2;
	const cells = Array.from(
		{ length: edges.length - 1 },
		(_, i) => `[${edges[i]}, ${edges[i + 1]}${i === last ? "]" : ")"}`,
	);
	return { column, cells };
}
