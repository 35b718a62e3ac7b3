/** Derives the means of a model's numeric columns from those of its terms, which the guards have measured. It takes no sums. */

import {
	dot,
	invertPositiveDefinite,
	multiply,
	multiplyVector,
	transpose,
} from "#src/statistics/matrices.ts";
import { distinctBy } from "../contract/lists.ts";
import type { ColumnMean, Expression, ModelTerms } from "../contract/modelTerms.ts";
import type { Guarded } from "./guards.ts";
import { listTermTotals } from "./termTotals.ts";

/** The value `shift + slope × column`. A constant has no column. */
interface Line {
	readonly column?: string | undefined;
	readonly slope: number;
	readonly shift: number;
}

export function describeMeans(guarded: Guarded): Pick<ModelTerms, "means" | "termTotals"> {
	return { means: listMeans(guarded), termTotals: listTermTotals(guarded) };
}

/** A column is left out unless a term is linear in it, or a spline of such a value. */
function listMeans({ design, terms: moments }: Guarded): ColumnMean[] {
	const ofLines = design.terms.flatMap(({ expression }, j): ColumnMean[] => {
		const line = readLine(expression);
		if (line?.column === undefined || line.slope === 0) return [];
		const { column, slope, shift } = line;
		const { mean, spread } = moments[j]!;
		return [{ column, mean: (mean - shift) / slope, standardDeviation: spread / Math.abs(slope) }];
	});

	const bases = design.terms.flatMap(({ label, expression }, j) =>
		typeof expression === "object" && "spline" in expression
			? [{ label, ...expression, mean: moments[j]!.mean }]
			: [],
	);
	const ofSplines = [...Map.groupBy(bases, ({ label }) => label).values()].flatMap((basis): ColumnMean[] => {
		const line = readLine(basis[0]!.spline);
		const mean = recoverMean(basis[0]!.knots, basis);
		if (line?.column === undefined || line.slope === 0 || mean === undefined) return [];
		return [{ column: line.column, mean: (mean - line.shift) / line.slope }];
	});

	return distinctBy([...ofLines, ...ofSplines], ({ column }) => column);
}

/**
 * A straight line is a natural spline, so the variable is a combination of the basis, and its mean follows from theirs.
 * @param basis each function's values at the knots, which are 0 at the first, and its mean over the records
 */
function recoverMean(
	knots: readonly number[],
	basis: readonly { readonly values: readonly number[]; readonly mean: number }[],
): number | undefined {
	const byFunction = Float64Array.from(basis.flatMap(({ values }) => values.slice(1)));
	const inverse = invertPositiveDefinite(multiply(byFunction, transpose(byFunction)));
	if (inverse === undefined) return undefined;
	const distances = Float64Array.from(knots.slice(1), (knot) => knot - knots[0]!);
	const weights = multiplyVector(inverse, multiplyVector(byFunction, distances));
	const means = Float64Array.from(basis, ({ mean }) => mean);
	return knots[0]! + dot(weights, means);
}

/** Returns undefined unless the expression is a constant, or linear in one column that has no levels. */
function readLine(expression: Expression): Line | undefined {
	if (typeof expression === "number") return { slope: 0, shift: expression };
	if ("column" in expression)
		return expression.levels ? undefined : { column: expression.column, slope: 1, shift: 0 };
	if (!("call" in expression) || expression.of.length !== 2) return undefined;

	const [left, right] = expression.of.map(readLine);
	if (left === undefined || right === undefined || (left.column && right.column)) return undefined;
	const column = left.column ?? right.column;
	switch (expression.call) {
		case "+":
			return { column, slope: left.slope + right.slope, shift: left.shift + right.shift };
		case "-":
			return { column, slope: left.slope - right.slope, shift: left.shift - right.shift };
		case "*":
			return {
				column,
				slope: left.slope * right.shift + right.slope * left.shift,
				shift: left.shift * right.shift,
			};
		case "/":
			return right.column
				? undefined
				: { column, slope: left.slope / right.shift, shift: left.shift / right.shift };
		default:
			return undefined;
	}
}
