/**
 * The score test of proportional odds (Peterson and Harrell, 1990). The alternative gives a term its own slope at each
 * threshold. The test uses the expected information, which does not depend on any record's outcome.
 */
import { chiSquaredTail } from "#src/statistics/distributions.ts";
import { exp } from "#src/statistics/elementary.ts";
import {
	addOuterProduct,
	multiplyVector,
	packedLength,
	sandwich,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import { type LevelData, readRows } from "../categorical/likelihood.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { HypothesisTest } from "../contract/answer.ts";
import type { TermTest } from "../contract/modelTerms.ts";
import type { StudyTable } from "../contract/table.ts";
import { TEST_NAMES } from "../contract/testNames.ts";
import { MAX_PARAMETERS } from "../formula/terms.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { quadraticTest } from "../terms/jointTests.ts";
import { computePredictor, measureGaps } from "./likelihood.ts";

/** Tests that odds ratios are the same at every threshold. A test is absent if its information matrix is singular. */
export interface ProportionalOdds {
	/** Each assumes that the other terms have proportional odds. */
	readonly terms: readonly TermTest[];
	readonly global?: HypothesisTest;
}

interface Shape {
	readonly thresholds: number;
	/** The design's columns, with the intercept. */
	readonly width: number;
}

/** A threshold shares information only with its neighbors, so the matrix has two bands of symmetric blocks. */
function countValues({ thresholds, width }: Shape): number {
	return thresholds * width + (2 * thresholds - 1) * packedLength(width);
}

/** Returns the most words that the sum takes, if any of the thresholds and columns may turn out to be empty. */
export function countTestWords({ thresholds, width }: Shape): number {
	const lengths = Array.from({ length: thresholds - 1 }, (_, k) =>
		countValues({ thresholds: k + 2, width: Math.min(width, Math.floor(MAX_PARAMETERS / (k + 2))) }),
	);
	return 2 * Math.max(...lengths);
}

/**
 * Returns no field if the model has no terms, or if the alternative has more parameters than a model may have, or than a
 * third of the units.
 * @param parameters the estimates, for the centered columns
 */
export function* testProportionalOdds(
	data: LevelData,
	parameters: Float64Array,
): Steps<ExactSum, { proportionalOdds?: ProportionalOdds }> {
	const shape = { thresholds: data.levels.length - 1, width: data.terms.length };
	const { thresholds, width } = shape;
	if (width === 1 || thresholds * width > Math.min(MAX_PARAMETERS, data.units / 3)) return {};

	const steepest = Math.max(...measureGaps(parameters.subarray(0, thresholds)).map(({ slope }) => slope));
	const span = 4 * data.records * (1 + steepest);
	const local = (table: StudyTable) => sumOwnDerivatives(data, shape, parameters, table);
	const sum = { name: "proportional odds", length: countValues(shape), span, local };
	const { total } = yield* preciseSum(sum, data.organizations);

	const weighted = total.map((value) => value * data.weightUnit);
	const score = weighted.subarray(0, thresholds * width);
	const information = unpackBands(weighted.subarray(score.length), shape);
	const columns = [...data.design.terms.keys()].slice(1);
	const byTerm = Map.groupBy(columns, (j) => data.design.terms[j]!.label);
	const terms = [...byTerm].map(([term, own]) => {
		const test = testColumns(own, score, information, shape);
		return { term, ...(test && { test }) };
	});
	const global = testColumns(columns, score, information, shape);
	return { proportionalOdds: { terms, ...(global && { global }) } };
}

/**
 * Returns the score for each threshold's own intercept and slopes of the standardized columns. The packed blocks of the
 * information follow: each threshold's own, and then the one that it shares with the next.
 */
function sumOwnDerivatives(data: LevelData, shape: Shape, parameters: Float64Array, table: StudyTable) {
	const { thresholds, width } = shape;
	const frame = data.frameOf(table);
	const read = readRows(data, frame);
	const slopes = parameters.subarray(thresholds);
	const gaps = measureGaps(parameters.subarray(0, thresholds));
	const sums = new Float64Array(countValues(shape));
	const [z, cumulative] = [new Float64Array(width), new Float64Array(thresholds)];

	for (let row = 0; row < frame.rows; row++) {
		const { x, level, weight } = read(row);
		const predictor = computePredictor(x, slopes);
		for (let j = 0; j < width; j++) z[j] = x[j]! / (data.terms[j]!.spread || 1);
		for (let k = 0; k < thresholds; k++) cumulative[k] = 1 / (1 + exp(predictor - parameters[k]!));

		for (let k = 0; k < thresholds; k++) {
			const density = weight * cumulative[k]! * (1 - cumulative[k]!);
			// These are the sizes of the score of this threshold's logit, if the outcome is the level below or above it.
			const ifBelow = 1 - cumulative[k]! + gaps[k]!.slope;
			const ifAbove = cumulative[k]! + gaps[k + 1]!.slope;
			const residual = weight * (Number(level === k) * ifBelow - Number(level === k + 1) * ifAbove);
			for (let j = 0; j < width; j++) sums[k * width + j]! += residual * z[j]!;

			const start = thresholds * width + 2 * k * packedLength(width);
			addOuterProduct(sums, z, density * (ifBelow + ifAbove), start);
			if (k + 1 === thresholds) continue;
			const nextIfBelow = 1 - cumulative[k + 1]! + gaps[k + 1]!.slope;
			addOuterProduct(sums, z, -density * nextIfBelow, start + packedLength(width));
		}
	}
	return sums;
}

function unpackBands(blocks: Float64Array, { thresholds, width }: Shape): Float64Array {
	const size = thresholds * width;
	const matrix = new Float64Array(size * size);
	for (let k = 0; k < thresholds; k++)
		for (let other = Math.max(0, k - 1); other <= k + 1 && other < thresholds; other++) {
			const start = (k + other) * packedLength(width);
			const block = unpackUpper(blocks.subarray(start, start + packedLength(width)));
			for (let j = 0; j < width; j++)
				matrix.set(block.subarray(j * width, (j + 1) * width), (k * width + j) * size + other * width);
		}
	return matrix;
}

/** Tests the fit against the model in which these columns have a slope at each threshold. */
function testColumns(
	freed: readonly number[],
	score: Float64Array,
	information: Float64Array,
	{ thresholds, width }: Shape,
): HypothesisTest | undefined {
	// Each parameter of that model moves one or all of a column's coefficients.
	const moved = Array.from({ length: width }, (_, j) => {
		const places = Array.from({ length: thresholds }, (_, k) => k * width + j);
		return j === 0 || freed.includes(j) ? places.map((place) => [place]) : [places];
	}).flat();
	const directions = new Float64Array(moved.length * score.length);
	for (const [row, places] of moved.entries())
		for (const place of places) directions[row * score.length + place] = 1;

	const test = quadraticTest(
		TEST_NAMES.score,
		multiplyVector(directions, score),
		sandwich(directions, information),
	);
	const degrees = freed.length * (thresholds - 1);
	return test && { ...test, degreesOfFreedom: [degrees], pValue: chiSquaredTail(test.statistic, degrees) };
}
