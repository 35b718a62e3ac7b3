/** What a model of an outcome with several levels supplies, and its sums over a participant's records. */
import { addOuterProduct, packedLength } from "../../../statistics/matrices.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import { type NewtonProblem, type Point, whiten } from "../regression/newton.ts";
import type { ScoreReader } from "../regression/robustErrors.ts";
import type { GuardedLevels } from "./guards.ts";

export interface LevelData extends GuardedLevels {
	/** Divides the weights, so that their mean is 1. */
	readonly weightUnit: number;
	/** The total of those weights in each level. */
	readonly levelWeights: readonly number[];
}

/** Is overwritten for each record. */
export interface Row {
	/** The design's columns. All but the intercept are centered. */
	readonly x: Float64Array;
	/** The index among the levels that have records. */
	level: number;
	weight: number;
}

/** Adds residual × direction to a record's score, and variance × direction × directionᵀ to its information matrix. */
export type AddPiece = (direction: Float64Array, residual: number, variance: number) => void;

/** A concave log likelihood of parameters for the centered columns. */
export interface Likelihood extends Pick<NewtonProblem, "mass" | "maxShare"> {
	/** For each parameter, the index of the design's column that it multiplies. */
	readonly columns: readonly number[];
	/** The estimates of the model without terms. */
	readonly start: Float64Array;
	/** About the diagonal of the information matrix there, if every column had the variance 1. */
	readonly information: readonly number[];
	/** The names of the reported coefficients, and the square matrix that maps the parameters to them. */
	readonly names: readonly string[];
	readonly toReported: Float64Array;
	/** Returns a function that gives one record's unweighted log likelihood, and passes its derivatives to `add`. */
	at(parameters: Float64Array): (row: Row, add: AddPiece) => number;
}

export function readRows({ terms, levels, weightUnit }: LevelData, frame: Frame): (row: number) => Row {
	const centers = Float64Array.from(terms, ({ mean }, j) => (j === 0 ? 0 : mean));
	const read: Row = { x: new Float64Array(centers.length), level: 0, weight: 0 };
	return (row) => {
		for (let j = 0; j < centers.length; j++) read.x[j] = frame.x[row * centers.length + j]! - centers[j]!;
		read.level = levels.indexOf(frame.y[row]!);
		read.weight = frame.weight[row]! / weightUnit;
		return read;
	};
}

/** Returns the log likelihood, the score and the packed information matrix, in the coordinates of the point's basis. */
export function sumDerivatives(
	data: LevelData,
	likelihood: Likelihood,
	{ beta, basis }: Point,
	table: StudyTable,
): Float64Array {
	const frame = data.frameOf(table);
	const [read, evaluate] = [readRows(data, frame), likelihood.at(beta)];
	const sums = new Float64Array(1 + beta.length + packedLength(beta.length));
	const z = new Float64Array(beta.length);
	let weight = 0;
	const add: AddPiece = (direction, residual, variance) => {
		whiten(direction, basis, z);
		for (let j = 0; j < z.length; j++) sums[1 + j]! += weight * residual * z[j]!;
		addOuterProduct(sums, z, weight * variance, 1 + z.length);
	};

	for (let row = 0; row < frame.rows; row++) {
		const record = read(row);
		weight = record.weight;
		const logLikelihood = evaluate(record, add);
		sums[0]! += weight * logLikelihood;
	}
	return sums;
}

export function readScores(data: LevelData, likelihood: Likelihood, parameters: Float64Array): ScoreReader {
	return (table) => {
		const frame = data.frameOf(table);
		const [read, evaluate] = [readRows(data, frame), likelihood.at(parameters)];
		return {
			frame,
			addScore(row, score) {
				const record = read(row);
				evaluate(record, (direction, residual) => {
					for (let j = 0; j < score.length; j++) score[j]! += record.weight * residual * direction[j]!;
				});
			},
		};
	};
}
