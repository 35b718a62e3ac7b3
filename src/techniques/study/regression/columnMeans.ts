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
import { readLine } from "./lines.ts";
import { listTermTotals } from "./termTotals.ts";

export function listMeansAndTotals(guarded: Guarded): Pick<ModelTerms, "means" | "termTotals"> {
	return { means: listMeans(guarded), termTotals: listTermTotals(guarded) };
}

/** A column is left out unless a term is linear in it, or a spline of such a value. */
function listMeans({ design, terms: moments }: Guarded): ColumnMean[] {
	const ofLines = design.terms.flatMap(({ expression }, j): ColumnMean[] => {
		const line = readColumnLine(expression);
		if (line === undefined) return [];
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
		const line = readColumnLine(basis[0]!.spline);
		const mean = recoverMean(basis[0]!.knots, basis);
		if (line === undefined || mean === undefined) return [];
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

/** Returns undefined unless the expression is linear in one column that has no levels. */
function readColumnLine(expression: Expression) {
	const { variable, slope, shift } = readLine(expression);
	if (!variable || !("column" in variable) || variable.levels || slope === 0) return undefined;
	return { column: variable.column, slope, shift };
}
