/** Puts variables into at most 256 bins each, for boosted trees. Only a fold's fitted rows decide the bins. */

import { widthOf } from "#src/learning/measures/predictions.ts";
import { countWhile } from "#src/statistics/countWhile.ts";
import { FOLDS, type Fold, type Problem, targetOf, usedLevels, type Variable } from "./variables.ts";

export interface Binned {
	/** The bins of the fitted rows, followed by those of the predicted rows. */
	readonly bins: Uint8Array;
	/** The last bin holds missing numbers, or levels that no fitted row has. */
	readonly count: number;
	readonly isOrdered: boolean;
}

const BINS = { least: 32, most: 255, rowsEach: 8, inAll: 2 ** 17 };
/** A tree that could group more levels freely would fit their noise. */
const MAX_GROUPED_LEVELS = 64;
/** A level's mean label is shrunk as if it also had this many average rows. */
const PRIOR_ROWS = 5;

export function binned(problem: Problem, { fitted, predicted }: Fold): Binned[] {
	const rows = Int32Array.from([...fitted, ...predicted]);
	const affordable = Math.min(fitted.length / BINS.rowsEach, BINS.inAll / problem.variables.length);
	const maxBins = Math.floor(Math.max(BINS.least, Math.min(BINS.most, affordable)));
	const ordered = (values: Float64Array) => byQuantiles(values, fitted.length, maxBins);

	return problem.variables.flatMap((variable): Binned | Binned[] => {
		const values = new Float64Array(rows.length).map((_, at) => variable.values[rows[at]!]!);
		if (variable.levels === 0) return ordered(values);
		const { numbers, count } = usedLevels(variable, fitted);
		if (count <= MAX_GROUPED_LEVELS)
			return {
				bins: Uint8Array.from(values, (level) => numbers[level]!),
				count: count + 1,
				isOrdered: false,
			};
		return Array.from({ length: widthOf(problem) }, (_, output) =>
			ordered(levelMeans(problem, { ...variable, values }, fitted, output)),
		);
	});
}

function byQuantiles(values: Float64Array, fittedRows: number, maxBins: number): Binned {
	const known = values.subarray(0, fittedRows).filter(Number.isFinite).sort();
	const steps = Int32Array.from(known.keys()).filter((at) => at > 0 && known[at] !== known[at - 1]);
	const least = steps.length < maxBins ? 0 : known.length / maxBins;
	const edges: number[] = [];
	let last = 0;
	for (const at of steps) {
		if (at - last < least || edges.length === maxBins - 1) continue;
		edges.push((known[at - 1]! + known[at]!) / 2);
		last = at;
	}

	const bins = new Uint8Array(values.length);
	for (let row = 0; row < values.length; row++) {
		const below = countWhile(edges.length, (at) => values[row]! > edges[at]!);
		bins[row] = Number.isNaN(values[row]) ? edges.length + 1 : below;
	}
	return { bins, count: edges.length + 2, isOrdered: true };
}

/**
 * Replaces each level with its mean target (Micci-Barreca 2001). A fitted row gets the mean of the other folds, or the
 * trees would find its own label there.
 * @param variable with the fitted rows first
 */
function levelMeans(
	problem: Problem,
	{ values, levels }: Variable,
	fitted: Int32Array,
	output: number,
): Float64Array {
	const mean = fitted.reduce((sum, row) => sum + targetOf(problem, row, output), 0) / fitted.length;
	const sums = new Float64Array(levels * FOLDS);
	const counts = new Float64Array(levels * FOLDS);
	for (const [at, row] of fitted.entries()) {
		const cell = values[at]! * FOLDS + problem.folds[row]!;
		sums[cell]! += targetOf(problem, row, output) - mean;
		counts[cell]!++;
	}

	return values.map((level, at) => {
		let [sum, count] = [0, PRIOR_ROWS];
		for (let fold = 0; fold < FOLDS; fold++) {
			if (at < fitted.length && fold === problem.folds[fitted[at]!]) continue;
			sum += sums[level * FOLDS + fold]!;
			count += counts[level * FOLDS + fold]!;
		}
		return sum / count;
	});
}
