/**
 * Bins whose sums are a count and a first moment. Two points at the Gauss-Legendre nodes of a bin reproduce both, so a mean
 * over the points is free of the first-order error of binning, and for a smooth density also of the second-order error.
 */
import { getBinFinder, sortDistinct } from "../binFinder.ts";
import type { NoisyTotals } from "./passes.ts";
import type { NoiseSource, NoisyTable } from "./propagation.ts";

export interface Axis {
	/** Ascending, with both ends. A value beyond an end counts as that end. */
	readonly edges: Float64Array;
	/**
	 * The number of bins at the low and at the high end that are probably empty, and whose noise would sway the figures.
	 * Unless it stands out from that noise, the nearest one on each side counts as part of its neighbor, and the others do not count.
	 */
	readonly outer: readonly [low: number, high: number];
}

/** What the rows of one line of a table stand for, such as the cases. */
export interface Line {
	readonly outcome: number | ((prediction: number) => number);
	/** What a row that added 1 weighs. The default is 1. */
	readonly scale?: number;
	/** The mean of the rows' weights, weighted by themselves. The default is `scale`. */
	readonly meanWeight?: number;
}

/** The squares add up to 1. */
const WEIGHTS = { count: 0.8, moment: 0.6 };
/** The distance of the points from the middle of their bin, in half widths. It is right for a uniform density. */
export const SPREAD = Math.sqrt(1 / 3);
/** The same for rows that cluster in the middle of their bin, or near its ends. */
export const OTHER_SPREADS = [0.42, 0.75];
/** In standard deviations of the noise. */
const OUTER_BIN_SHOWS = { nearest: 2.5, others: 3.5 };

function countBins({ edges }: Axis): number {
	return edges.length - 1;
}

/** Returns the number of sums of one line. */
export function countLineSums(axis: Axis): number {
	return 2 * countBins(axis);
}

/** Returns a function that adds a value to one line of a table. What it adds has a norm of at most `weight`. */
export function openAxis(axis: Axis) {
	const { edges } = axis;
	const findBin = getBinFinder(edges.slice(1, -1));
	const length = countLineSums(axis);
	return (vector: Float64Array, start: number, line: number, value: number, weight: number): void => {
		const bin = findBin(value);
		const position = (2 * (value - edges[bin]!)) / (edges[bin + 1]! - edges[bin]!) - 1;
		const at = start + line * length + 2 * bin;
		vector[at]! += weight * WEIGHTS.count;
		vector[at + 1]! += weight * WEIGHTS.moment * Math.max(-1, Math.min(1, position));
	};
}

/** A table of lines by bins, without the outer bins that do not stand out from the noise. */
export class BinnedTable {
	/** The bins that count, in ascending order. */
	readonly bins: readonly number[];
	/** For the low and the high end, the outer bin that counts as part of its neighbor, if any. */
	readonly #joined: readonly (number | undefined)[];
	readonly #axis: Axis;
	readonly #released: NoisyTotals;

	constructor(axis: Axis, released: NoisyTotals) {
		this.#axis = axis;
		this.#released = released;
		const all = Array.from({ length: countBins(axis) }, (_, bin) => bin);
		const lines = Array.from({ length: released.totals.length / countLineSums(axis) }, (_, line) => line);
		const nearest = [axis.outer[0] - 1, all.length - axis.outer[1]] as const;
		const standsOut = (bin: number) => {
			const level = nearest.includes(bin) ? OUTER_BIN_SHOWS.nearest : OUTER_BIN_SHOWS.others;
			return lines.some((line) => this.count(line, bin) > level * this.countNoise);
		};
		this.bins = all.filter((bin) => (bin > nearest[0] && bin < nearest[1]) || standsOut(bin));
		this.#joined = nearest.map((bin) => (all.includes(bin) && !standsOut(bin) ? bin : undefined));
	}

	/** The standard deviation of the noise in one count. */
	get countNoise(): number {
		return this.#released.noise / WEIGHTS.count;
	}

	/** The same for the total of one line. */
	get lineNoise(): number {
		return this.countNoise * Math.sqrt(this.#listCounted().length);
	}

	count(line: number, bin: number): number {
		return this.#read(line, bin, 0) / WEIGHTS.count;
	}

	sumLine(line: number): number {
		return this.#listCounted().reduce((total, bin) => total + this.count(line, bin), 0);
	}

	/**
	 * Returns two points for each line and bin, line by line.
	 * @param toPrediction converts a value on the axis
	 */
	toPoints(lines: readonly Line[], spread: number, toPrediction = (value: number) => value): NoisyTable {
		const { edges } = this.#axis;
		const [predictions, outcomes, weights, squaredWeights]: [number[], number[], number[], number[]] = [
			[],
			[],
			[],
			[],
		];
		const noise: NoiseSource[] = [];
		for (const [line, { outcome, scale = 1, meanWeight = scale }] of lines.entries())
			for (const bin of this.bins) {
				const first = weights.length;
				const [middle, halfWidth] = [
					(edges[bin]! + edges[bin + 1]!) / 2,
					(edges[bin + 1]! - edges[bin]!) / 2,
				];
				const perMoment = scale / (2 * spread * WEIGHTS.moment);
				for (const side of [-1, 1]) {
					const prediction = toPrediction(middle + side * spread * halfWidth);
					let weight = (scale * this.count(line, bin)) / 2 + side * perMoment * this.#read(line, bin, 1);
					if (this.#joined[Number(side > 0)] === bin + side) {
						weight += scale * this.count(line, bin + side);
						noise.push([[weights.length, scale * this.countNoise]]);
					}
					predictions.push(prediction);
					outcomes.push(typeof outcome === "number" ? outcome : outcome(prediction));
					weights.push(weight);
					squaredWeights.push(weight * meanWeight);
				}
				const [ofCount, ofMoment] = [(scale * this.countNoise) / 2, perMoment * this.#released.noise];
				noise.push(
					[
						[first, ofCount],
						[first + 1, ofCount],
					],
					[
						[first, -ofMoment],
						[first + 1, ofMoment],
					],
				);
			}
		const points = {
			predictions: [Float64Array.from(predictions)],
			outcomes: Float64Array.from(outcomes),
			weights: Float64Array.from(weights),
		};
		return { points, squaredWeights: Float64Array.from(squaredWeights), noise };
	}

	#listCounted(): number[] {
		return [...this.bins, ...this.#joined.filter((bin) => bin !== undefined)];
	}

	#read(line: number, bin: number, sum: 0 | 1): number {
		return this.#released.totals[line * countLineSums(this.#axis) + 2 * bin + sum]!;
	}
}

/** Returns up to `count` of the edges, at equal steps. */
export function thinEdges(edges: readonly number[], count: number): Float64Array {
	if (edges.length <= count) return Float64Array.from(edges);
	const step = (edges.length + 1) / (count + 1);
	return sortDistinct(Array.from({ length: count }, (_, i) => edges[Math.round((i + 1) * step) - 1]!));
}
