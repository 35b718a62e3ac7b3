/** Builds the table and warnings of an exact linear regression from the opened values. */
import { type AnswerWarning, warningsField } from "#src/jobs/results/answerWarnings.ts";
import { rangeOf } from "#src/techniques/queries/values.ts";
import type { Opened } from "../../program.ts";
import type { Measure } from "../common/localMoments.ts";
import { collinearColumns, constantColumns, wideBounds } from "../common/resultWarnings.ts";
import { MIN_RESOLVED } from "./columnSums.ts";
import { gapsWarning } from "./joinedColumns.ts";

export interface Regression {
	readonly features: readonly Measure[];
	readonly target: Measure;
	readonly ridge: number;
}

/** The fractional bits of the opened solution. */
export const SOLUTION_BITS = 28;
/** The fractional bits of the opened sums. The number is even, as it is for the moments. */
export const SUM_BITS = 50;
/** Above this variance inflation factor, the solver's damping changes a standard error by 1 % or more. */
const MAX_INFLATION = 100_000;

/** A solution in terms of correlations. Lists by column have the target last. */
interface Solution {
	readonly records: number;
	/** Each column's sum of deviations in [-1, 1]. */
	readonly sums: readonly number[];
	/** Each column's centered sum of squares, including the padding. */
	readonly squares: readonly number[];
	readonly padding: number;
	/** An upper bound on what padding and rounding add to a sum of squares. */
	readonly error: number;
	/** The standardized slope of each feature. */
	readonly slopes: readonly number[];
	/** The variance inflation factors: the diagonal of the inverse correlation matrix. */
	readonly inflations: readonly number[];
	/** The slopes times the correlations with the target. */
	readonly explained: number;
}

export function exactTable(regression: Regression, opened: Opened): object {
	const { features, target, ridge } = regression;
	const all = [...features, target];
	const solution = opened.outputs.solution === undefined ? earlierSolution(opened) : solutionOf(opened);
	const { records, sums, squares, padding, error, slopes, inflations } = solution;
	const varies = squares.map((square) => square > 0 && square >= MIN_RESOLVED * error);
	const columns = all.map((column, i) => {
		const { centre, halfWidth } = rangeOf(column);
		const variance = varies[i] ? (squares[i]! - padding) / records : 0;
		return {
			mean: centre + (halfWidth * sums[i]!) / records,
			standardDeviation: halfWidth * Math.sqrt(variance),
		};
	});
	const last = features.length;
	const scale = (i: number) => rangeOf(all[i]!).halfWidth * Math.sqrt(squares[i]!);
	const padded = (i: number) => (squares[i]! > 0 ? padding / squares[i]! : 0);
	// Shrinkage of the slopes by the ridge and the padding leaves some variance unexplained.
	const shrunk = slopes.reduce((sum, slope, i) => sum + (ridge + padded(i)) * slope ** 2, padded(last));
	const unexplained = Math.max(0, 1 - solution.explained - shrunk);
	const freedom = records - 1 - varies.slice(0, last).filter(Boolean).length;
	const residual = Math.sqrt(unexplained / Math.max(1, freedom));
	const coefficients = features.map(({ column }, i) => {
		const unit = varies[last] ? scale(last) / scale(i) : 0;
		return {
			column,
			coefficient: varies[i] ? unit * slopes[i]! : null,
			standardError: varies[i] && freedom > 0 ? unit * residual * Math.sqrt(inflations[i]!) : null,
			...columns[i]!,
		};
	});
	const namesOf = (isMeant: (i: number) => boolean) =>
		all.filter((_, i) => isMeant(i)).map(({ column }) => column);
	const matters = (i: number, penalty: number) => varies[i]! && distorts(solution, i, penalty, residual);
	return {
		coefficients,
		intercept: coefficients.reduce(
			(left, one) => left - (one.coefficient ?? 0) * one.mean,
			columns[last]!.mean,
		),
		rSquared: varies[last] ? 1 - unexplained / (1 - padded(last)) : null,
		target: { column: target.column, ...columns[last] },
		records,
		...warningsField([
			constantColumns(namesOf((i) => !varies[i])),
			collinearColumns(namesOf((i) => varies[i]! && inflations[i]! > MAX_INFLATION)),
			wideBounds(namesOf((i) => matters(i, error / squares[i]!))),
			features.some((_, i) => matters(i, ridge)) && ridgeWarning(ridge),
			freedom <= 0 && FEW_RECORDS,
			gapsWarning(opened, all),
		]),
	};
}

/**
 * Whether adding `penalty` to one column's correlation with itself changes a standard error by 1 %, or a coefficient by
 * a tenth of its standard error. By Cauchy-Schwarz, it moves any coefficient by at most penalty |slope| sqrt(inflation)
 * / residual of its standard errors. A change in the fifth digit of a perfect fit does not count.
 */
function distorts(
	{ slopes, inflations }: Solution,
	column: number,
	penalty: number,
	residual: number,
): boolean {
	const [slope = 0, inflation = 1] = [slopes[column], inflations[column]];
	const relative = penalty * inflation;
	const shift = penalty * Math.abs(slope) * Math.sqrt(inflation);
	return relative > 0.02 || (relative > 1e-4 && shift > 0.1 * residual);
}

export function ridgeWarning(ridge: number): AnswerWarning {
	return {
		code: "fit.penalized",
		message: `The ridge of ${ridge} moves the coefficients or their standard errors away from those of ordinary least squares. Leave out program.ridge for inference.`,
	};
}

const FEW_RECORDS: AnswerWarning = {
	code: "fit.few_records",
	message: "There are no more records than coefficients, so the fit means nothing. Use fewer features.",
};

function numbersIn({ outputs }: Opened, name: string, bits: number): number[] {
	return outputs[name]!.map((value) => Number(value) / 2 ** bits);
}

/** The circuit scaled each column by a power of two, which left its sum of squares in [1/4, 1). */
function solutionOf(opened: Opened): Solution {
	const scaled = opened.outputs.squares!.map((square) => Number(square) / 4 ** square.toString(4).length);
	const ofTarget = scaled.at(-1)!;
	const [padding, error] = numbersIn(opened, "precision", SUM_BITS) as [number, number];
	return {
		records: Number(opened.outputs.records![0]),
		sums: numbersIn(opened, "sums", SUM_BITS),
		squares: numbersIn(opened, "squares", SUM_BITS),
		padding,
		error,
		slopes: numbersIn(opened, "solution", SOLUTION_BITS).map(
			(one, i) => one * Math.sqrt(scaled[i]! / ofTarget),
		),
		inflations: numbersIn(opened, "spreads", SOLUTION_BITS).map((spread, i) => spread * scaled[i]!),
		explained: numbersIn(opened, "explained", SOLUTION_BITS)[0]! / ofTarget,
	};
}

/** A stored result of a version that rounded values to 10 bits and opened the solution with 18. */
function earlierSolution(opened: Opened): Solution {
	const records = Number(opened.outputs.records![0]);
	return {
		records,
		sums: numbersIn(opened, "sums", 10),
		squares: numbersIn(opened, "variances", 20).map((variance) => Math.max(0, variance) / records),
		padding: 0,
		error: records / 12 / 2 ** 20,
		slopes: numbersIn(opened, "slopes", 18),
		inflations: numbersIn(opened, "spreads", 18),
		explained: numbersIn(opened, "explained", 18)[0]!,
	};
}
