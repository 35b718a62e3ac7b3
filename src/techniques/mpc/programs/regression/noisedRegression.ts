/** Least squares from noised moments. Every recipient solves it in the clear. */
import { warningsField } from "#src/jobs/results/answerWarnings.ts";
import { rangeOf } from "#src/techniques/queries/values.ts";
import { indices } from "../../arithmetic/matrices.ts";
import { upperIndex, upperPairs } from "../../arithmetic/semidefinite.ts";
import type { Opened } from "../../program.ts";
import { withSpread } from "../common/noiseSpread.ts";
import { tooMuchNoise } from "../common/resultWarnings.ts";
import { noisedMoment } from "./noisedMoments.ts";
import { type Regression, ridgeWarning } from "./regressionTable.ts";

/** The least eigenvalue of the features' scatter matrix must be this many times the noise for the delta method to hold. */
const MIN_DEVIATIONS = 4;
/** A ridge matters if it moves a coefficient by this share of its standard error. */
const NOTABLE_SHIFT = 0.1;

type Matrix = readonly (readonly number[])[];

/** The standard errors are those of the noise, not of the sample. */
export function noisedTable({ features, target, ridge }: Regression, opened: Opened): object {
	const count = features.length;
	const ranges = [...features, target].map(rangeOf);
	const { moment, deviation } = noisedMoment(opened, count + 1);
	const moments = [
		moment(),
		...ranges.map((_, i) => moment(i)),
		...upperPairs(count + 1).map(([i, j]) => moment(i, j)),
	];
	/** The coefficients on the columns' own scale, and then the intercept. */
	const fitted = (values: readonly number[], penalty: number) => {
		const slopes = eliminated(equations(values, count, (square) => square * (1 + penalty))).solution.map(
			(slope, i) => (slope * ranges[count]!.halfWidth) / ranges[i]!.halfWidth,
		);
		const mean = (i: number) => ranges[i]!.centre + (ranges[i]!.halfWidth * values[1 + i]!) / values[0]!;
		return [...slopes, slopes.reduce((left, slope, i) => left - slope * mean(i), mean(count))];
	};
	const estimates = withSpread(moments, deviation, (values) => fitted(values, ridge));
	const isShifted = fitted(moments, 0).some((plain, i) => {
		const { value, standardError } = estimates[i]!;
		return value !== null && Math.abs(value - plain) > NOTABLE_SHIFT * standardError!;
	});
	// Centering adds the noise of the sums, times the means, to that of the products.
	const offset = Math.max(...features.map((_, i) => Math.abs(moment(i) / moment())));
	const noise = deviation * Math.sqrt(count * (1 + 4 * offset ** 2 + offset ** 4));
	const lowered = equations(moments, count, (square) => square * (1 + ridge) - MIN_DEVIATIONS * noise);
	return {
		coefficients: features.map(({ column }, i) => ({
			column,
			coefficient: estimates[i]!.value,
			standardError: estimates[i]!.standardError,
		})),
		intercept: estimates[count],
		target: { column: target.column },
		...warningsField([
			!eliminated(lowered).isDefinite && tooMuchNoise("the coefficients"),
			isShifted && ridgeWarning(ridge),
		]),
	};
}

/**
 * The centered normal equations, each with its right side at the end.
 * @param moments the number of records, the sums, and the products; the target is the last column
 * @param onDiagonal changes each sum of squares
 */
function equations(
	moments: readonly number[],
	count: number,
	onDiagonal: (square: number) => number,
): Matrix {
	const scatter = (i: number, j: number) =>
		moments[count + 2 + upperIndex(count + 1, Math.min(i, j), Math.max(i, j))]! -
		(moments[1 + i]! * moments[1 + j]!) / moments[0]!;
	return indices(count).map((i) =>
		indices(count + 1).map((j) => (i === j ? onDiagonal(scatter(i, j)) : scatter(i, j))),
	);
}

/**
 * Gauss-Jordan elimination of a symmetric system. It needs no pivoting if the matrix is positive definite, which it is
 * exactly if all pivots are positive.
 */
function eliminated(system: Matrix): { readonly solution: number[]; readonly isDefinite: boolean } {
	const rows = system.map((row) => [...row]);
	let isDefinite = true;
	for (const [column, pivotRow] of rows.entries()) {
		const pivot = pivotRow[column]!;
		isDefinite &&= pivot > 0;
		for (let j = column; j < pivotRow.length; j++) pivotRow[j]! /= pivot;
		for (const row of rows) {
			const factor = row === pivotRow ? 0 : row[column]!;
			for (let j = column; j < row.length; j++) row[j]! -= factor * pivotRow[j]!;
		}
	}
	return { solution: rows.map((row) => row.at(-1)!), isDefinite };
}
