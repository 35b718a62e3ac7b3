/**
 * Least squares over all organizations' records. The normal equations are solved under MPC. The opened values
 * give a regression table: each column's mean and standard deviation, the coefficients, their standard
 * errors, and R squared.
 */
import { z } from "zod";
import { nearest } from "../../arithmetic/comparison.ts";
import { DAMPING_BITS, LinearSystem, MATRIX_BITS } from "../../arithmetic/linearSystem.ts";
import { diagonalIn, diagonalMatrix, indices } from "../../arithmetic/matrices.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { scaled } from "../../arithmetic/scale.ts";
import { upperIndex, upperPairs } from "../../arithmetic/semidefinite.ts";
import type { Program } from "../../program.ts";
import { columnList, ROUNDING_TRACE, thresholdBit } from "../../revealed.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { localInputs, type Measure, measure, measures } from "../common/localMoments.ts";
import { groupKeys } from "../common/recordGroups.ts";
import { diagonalOf } from "../common/validatedMoments.ts";
import { sumColumns } from "./columnSums.ts";
import { unfitColumns } from "./joinedColumns.ts";
import { openNoised, revealedMoments } from "./noisedMoments.ts";
import { noisedTable } from "./noisedRegression.ts";
import { exactTable, SOLUTION_BITS, SUM_BITS } from "./regressionTable.ts";

const schema = z
	.strictObject({
		name: z.literal("linear_regression"),
		target: measure.describe("the dependent variable, with public bounds"),
		features: measures
			.min(1)
			.describe(
				"the explanatory columns, with public bounds. Joined columns are rounded to 1/131,072 of their bounds, and differentially private ones to 1/2048",
			),
		ridge: z
			.number()
			.min(0)
			.max(1)
			.default(0)
			.describe(
				"Ridge penalty, which is added to the diagonal of the features' correlation matrix; 0 gives ordinary least squares",
			),
		...groupKeys,
	})
	.refine(
		({ target, features }) => features.every(({ column }) => column !== target.column),
		"the target must not also be a feature",
	);
type Choice = z.infer<typeof schema>;

const WORKING_BITS = 30;
/** A damped solution of a positive semidefinite system with entries in [-1, 1] is at most 1 / (2 sqrt(damping)). */
const MAX_SLOPE = 2 ** (DAMPING_BITS / 2 + 1);

export const linearRegression: Program<Choice> = {
	name: "linear_regression",
	summary: "least-squares regression with coefficients, standard errors and R squared",
	schema,
	field: "p127",
	write: (circuit, choice) => {
		if (circuit.isPrivate) openNoised(circuit, choice.features.length + 1);
		else openSolution(circuit, choice);
	},
	inputs: (choice, records, inputs) => localInputs(columnsOf(choice), choice, records, inputs),
	revealed(choice, isPrivate) {
		if (isPrivate) return [revealedMoments(columnsOf(choice))];
		const { target, features, minimumRecords } = choice;
		return [
			{
				id: "result",
				what: `the coefficients, standard errors, variance inflation factors and R squared of the regression of ${target.column} on ${columnList(features)}; with few features, the correlations among the columns follow from these`,
				minimumRecords,
			},
			{
				id: "column_statistics",
				what: "the number of records, and the sum, mean and variance of each column",
				minimumRecords,
			},
			thresholdBit("there are", minimumRecords),
			ROUNDING_TRACE,
		];
	},
	result(choice, opened) {
		const unfit = unfitColumns(opened, columnsOf(choice));
		if (unfit !== undefined) return { coefficients: null, ...unfit };
		if (opened.outputs.enough?.[0] === 0n)
			return { coefficients: null, fewerRecordsThan: choice.minimumRecords };
		return opened.outputs.enough === undefined ? noisedTable(choice, opened) : exactTable(choice, opened);
	},
};

/** The target comes last. */
function columnsOf({ features, target }: Choice): readonly Measure[] {
	return [...features, target];
}

/** Rounds: two sequential comparisons, plus about 100. */
function openSolution(circuit: StageCircuit, choice: Choice): void {
	const count = choice.features.length;
	const { records, sums, scatter, padding, error, enough } = sumColumns(circuit, count + 1, choice);
	const squares = scatter.at(diagonalOf(count + 1)).within(0, Number(scatter.range.largest));
	const entries = equilibrated(scatter, squares);
	const entry = (i: number, j: number) => upperIndex(count + 1, Math.min(i, j), Math.max(i, j));
	const amongFeatures = entries.at(indices(count).flatMap((i) => indices(count).map((j) => entry(i, j))));
	const withTarget = entries.at(indices(count).map((i) => entry(i, count)));
	const ridge = diagonalIn(amongFeatures, count)
		.timesPublic(choice.ridge, MATRIX_BITS)
		.shortened(MATRIX_BITS);
	const system = new LinearSystem(amongFeatures.plus(diagonalMatrix(ridge)), count, count + 1);
	const solve = (side: Numbers) => system.solve(side, WORKING_BITS).within(-MAX_SLOPE, MAX_SLOPE);
	const damped = solve(withTarget);
	// One step of iterated Tikhonov regularization leaves the square of the damping's relative bias.
	const slopes = damped.plus(solve(damped.asFraction(WORKING_BITS + DAMPING_BITS)));
	const shape = { rows: 1, inner: count, columns: 1 };
	const explained = slopes
		.matrixTimes(withTarget, shape, WORKING_BITS + MATRIX_BITS, 256)
		.shortened(WORKING_BITS);

	const open = (name: string, numbers: Numbers, bits: number) =>
		circuit.output(name, nearest(numbers.times(enough), bits).withFraction(bits).vector);
	open("solution", slopes, SOLUTION_BITS);
	open("spreads", nearest(system.inverseDiagonal, 16), SOLUTION_BITS);
	open("explained", explained, SOLUTION_BITS);
	open("records", records, 0);
	open("sums", sums, SUM_BITS);
	open("squares", squares, SUM_BITS);
	open("precision", Numbers.join([padding, error]), SUM_BITS);
	circuit.output("enough", enough.vector);
}

/**
 * The scatter matrix with each column scaled by the power of two that brings its sum of squares into [1/4, 1). Unlike
 * dividing by standard deviations, this is exact.
 */
function equilibrated(scatter: Numbers, squares: Numbers): Numbers {
	const { largestExponent, powerOfTwo } = scaled(squares.asFraction(0), 0);
	const powers = powerOfTwo((exponent) => largestExponent - exponent);
	const side = (which: 0 | 1) => powers.at(upperPairs(squares.length).map((pair) => pair[which]));
	return scatter.asFraction(2 * largestExponent).times(side(0).times(side(1)), MATRIX_BITS, 1);
}
