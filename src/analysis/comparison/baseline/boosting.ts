/**
 * Gradient-boosted trees on histograms, grown leaf by leaf (Ke et al. 2017, LightGBM). The learning rate and the least
 * leaf are scikit-learn's. The rows to predict go down each tree as it grows, so no tree is kept.
 */
import { widthOf } from "#src/learning/measures/predictions.ts";
import { type Binned, binned } from "./bins.ts";
import { constantScores, type Fold, outputsOf, type Problem, targetOf } from "./variables.ts";

const LEARNING_RATE = 0.1;
const MIN_LEAF_ROWS = 20;
/** The ridge penalty on a leaf's value. */
const LEAF_PENALTY = 1;
/** Keeps levels with few rows from the ends of the order in which levels are split. */
const LEVEL_SMOOTHING = 10;
/** A histogram's bin holds the summed gradients, the summed curvatures, and the number of rows. */
const SUMS = 3;

interface Leaf {
	/** Places among the binned rows. */
	readonly fitted: Int32Array;
	readonly predicted: Int32Array;
	readonly histogram: Float64Array;
	readonly split: Split | undefined;
}

interface Split {
	readonly gain: number;
	readonly variable: number;
	/** The bins that go to the left. */
	readonly left: readonly number[];
}

export class Boosting {
	readonly #problem: Problem;
	readonly #fold: Fold;
	readonly #maxLeaves: number;
	readonly #variables: readonly Binned[];
	/** Where each variable's sums start in a histogram, followed by its length. */
	readonly #starts = [0];
	/** Row-major, the fitted rows first. */
	readonly #scores: Float64Array;
	/** For each fitted row, the gradient and the curvature of its loss. */
	readonly #slopes: Float64Array;
	readonly #spareHistograms: Float64Array[] = [];

	constructor(problem: Problem, fold: Fold, maxLeaves: number) {
		this.#problem = problem;
		this.#fold = fold;
		this.#maxLeaves = maxLeaves;
		this.#variables = binned(problem, fold);
		for (const { count } of this.#variables) this.#starts.push(this.#starts.at(-1)! + SUMS * count);

		const constant = constantScores(problem, fold.fitted);
		const rows = fold.fitted.length + fold.predicted.length;
		this.#scores = new Float64Array(rows * constant.length).map((_, at) => constant[at % constant.length]!);
		this.#slopes = new Float64Array(2 * fold.fitted.length);
	}

	/** Returns the outputs for the fold's predicted rows. */
	outputs(): Float64Array {
		const first = this.#fold.fitted.length * widthOf(this.#problem);
		return outputsOf(this.#problem.classes, this.#scores.subarray(first));
	}

	/** Adds one tree for each output. */
	addRound(): void {
		const [problem, { fitted }] = [this.#problem, this.#fold];
		const width = widthOf(problem);
		const outputs = outputsOf(problem.classes, this.#scores.subarray(0, fitted.length * width));
		for (let output = 0; output < width; output++) {
			for (let at = 0; at < fitted.length; at++) {
				const value = outputs[at * width + output]!;
				this.#slopes[2 * at] = value - targetOf(problem, fitted[at]!, output);
				this.#slopes[2 * at + 1] = problem.classes === 0 ? 1 : value * (1 - value);
			}

			for (const leaf of this.#grownLeaves()) {
				const [gradient, curvature] = totalsOf(leaf.histogram, this.#starts[1]!);
				const change = (-LEARNING_RATE * gradient) / (curvature + LEAF_PENALTY);
				for (const rows of [leaf.fitted, leaf.predicted])
					for (let at = 0; at < rows.length; at++) this.#scores[rows[at]! * width + output]! += change;
				this.#spareHistograms.push(leaf.histogram);
			}
		}
	}

	#grownLeaves(): Leaf[] {
		const { length } = this.#fold.fitted;
		const places = new Int32Array(length + this.#fold.predicted.length);
		for (let at = 0; at < places.length; at++) places[at] = at;
		const fitted = places.subarray(0, length);
		const leaves = [this.#leafOf(fitted, places.subarray(length), this.#histogramOf(fitted))];

		while (leaves.length < this.#maxLeaves) {
			const best = leaves.reduce((one, other) =>
				(other.split?.gain ?? 0) > (one.split?.gain ?? 0) ? other : one,
			);
			if (best.split === undefined) break;
			leaves.splice(leaves.indexOf(best), 1, ...this.#childrenOf(best, best.split));
		}
		return leaves;
	}

	/** Only the smaller child's rows are summed. The other gets what remains of the parent's histogram. */
	#childrenOf({ fitted, predicted, histogram }: Leaf, { variable, left }: Split): Leaf[] {
		const { bins, count } = this.#variables[variable]!;
		const goesLeft = new Uint8Array(count);
		for (const bin of left) goesLeft[bin] = 1;
		const [ofFitted, ofPredicted] = [parted(fitted, bins, goesLeft), parted(predicted, bins, goesLeft)];

		const smaller = ofFitted[0].length < ofFitted[1].length ? 0 : 1;
		const summed = this.#histogramOf(ofFitted[smaller]);
		for (let at = 0; at < summed.length; at++) histogram[at]! -= summed[at]!;
		return ofFitted.map((rows, side) =>
			this.#leafOf(rows, ofPredicted[side]!, side === smaller ? summed : histogram),
		);
	}

	#histogramOf(rows: Int32Array): Float64Array {
		const histogram = this.#spareHistograms.pop()?.fill(0) ?? new Float64Array(this.#starts.at(-1)!);
		for (let variable = 0; variable < this.#variables.length; variable++)
			addRows(histogram, this.#starts[variable]!, this.#variables[variable]!.bins, rows, this.#slopes);
		return histogram;
	}

	#leafOf(fitted: Int32Array, predicted: Int32Array, histogram: Float64Array): Leaf {
		let split: Split | undefined;
		const totals = totalsOf(histogram, this.#starts[1]!);
		for (const [variable, one] of fitted.length < 2 * MIN_LEAF_ROWS ? [] : this.#variables.entries()) {
			const sums = histogram.subarray(this.#starts[variable], this.#starts[variable + 1]);
			for (const order of ordersOf(one, sums)) {
				const [gain, length] = bestCut(sums, order, totals);
				if (gain > (split?.gain ?? 0)) split = { gain, variable, left: order.slice(0, length) };
			}
		}
		return { fitted, predicted, histogram, split };
	}
}

function addRows(
	histogram: Float64Array,
	start: number,
	bins: Uint8Array,
	rows: Int32Array,
	slopes: Float64Array,
): void {
	for (let at = 0; at < rows.length; at++) {
		const row = rows[at]!;
		const bin = start + SUMS * bins[row]!;
		histogram[bin]! += slopes[2 * row]!;
		histogram[bin + 1]! += slopes[2 * row + 1]!;
		histogram[bin + 2]!++;
	}
}

type Totals = readonly [gradient: number, curvature: number, rows: number];

/** @param end of the first variable's sums, which cover every row as any other variable's do */
function totalsOf(histogram: Float64Array, end: number): Totals {
	const totals: [number, number, number] = [0, 0, 0];
	for (let at = 0; at < end; at++) totals[at % SUMS]! += histogram[at]!;
	return totals;
}

/** Returns the orders of a variable's bins whose first parts may go to the left. Levels are ordered by their mean (Fisher 1958). */
function ordersOf({ count, isOrdered }: Binned, sums: Float64Array): number[][] {
	const bins: number[] = [];
	for (let bin = 0; bin < count - 1; bin++) if (isOrdered || sums[SUMS * bin + 2]! > 0) bins.push(bin);
	if (isOrdered) return sums[SUMS * (count - 1) + 2] === 0 ? [bins] : [bins, [count - 1, ...bins]];
	const mean = (bin: number) => sums[SUMS * bin]! / (sums[SUMS * bin + 1]! + LEVEL_SMOOTHING);
	return [bins.sort((one, other) => mean(one) - mean(other))];
}

/** Returns the largest gain of a cut, and the number of bins before it. The gain is 0 if no cut is possible. */
function bestCut(sums: Float64Array, order: readonly number[], totals: Totals): [number, number] {
	const [allGradient, allCurvature, allRows] = totals;
	const whole = allGradient ** 2 / (allCurvature + LEAF_PENALTY);
	let [best, length] = [0, 0];
	let [gradient, curvature, rows] = [0, 0, 0];
	for (let at = 0; at < order.length; at++) {
		const bin = SUMS * order[at]!;
		if (sums[bin + 2] === 0) continue;
		gradient += sums[bin]!;
		curvature += sums[bin + 1]!;
		rows += sums[bin + 2]!;
		if (rows < MIN_LEAF_ROWS) continue;
		if (allRows - rows < MIN_LEAF_ROWS) break;

		const rest = allGradient - gradient;
		const ofLeft = (gradient * gradient) / (curvature + LEAF_PENALTY);
		const gain = ofLeft + (rest * rest) / (allCurvature - curvature + LEAF_PENALTY) - whole;
		if (gain <= best) continue;
		best = gain;
		length = at + 1;
	}
	return [best, length];
}

/** Reorders rows in place, and returns those that go to the left and the others. Both keep their order. */
function parted(rows: Int32Array, bins: Uint8Array, goesLeft: Uint8Array): [Int32Array, Int32Array] {
	const right = new Int32Array(rows.length);
	let [lefts, rights] = [0, 0];
	for (let at = 0; at < rows.length; at++) {
		const row = rows[at]!;
		if (goesLeft[bins[row]!] === 1) rows[lefts++] = row;
		else right[rights++] = row;
	}
	rows.set(right.subarray(0, rights), lefts);
	return [rows.subarray(0, lefts), rows.subarray(lefts)];
}
