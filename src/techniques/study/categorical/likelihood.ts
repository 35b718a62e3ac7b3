/** What a model of an outcome with several levels supplies, and how it reads a participant's records. */
import type { Frame } from "../formula/types.ts";
import type { AddPiece, RowModel } from "../regression/likelihood.ts";
import type { NewtonProblem } from "../regression/newton.ts";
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

export function buildRowModel(data: LevelData, likelihood: Likelihood): RowModel {
	return {
		data,
		readRows(frame, parameters) {
			const [read, evaluate] = [readRows(data, frame), likelihood.at(parameters)];
			return (row, add) => evaluate(read(row), add);
		},
	};
}
