/** Wald intervals at 95 % and two-sided tests, from estimates and their covariance. */

import { studentQuantile, studentTail } from "#src/statistics/distributions.ts";
import { exp } from "#src/statistics/elementary.ts";
import type { Coefficient, Fit } from "../contract/answer.ts";
import type { Remark } from "../contract/finding.ts";
import { createFinding } from "../findings/shared.ts";

export interface WaldOptions {
	/** Uses Student's t instead of the normal distribution. */
	readonly degreesOfFreedom?: number | undefined;
	/** Adds the exponential of each estimate and interval. */
	readonly hasRatio?: boolean;
	/** For each term, why it gets no interval. Its row and column of the covariance become null. */
	readonly withheld?: readonly (Remark | undefined)[] | undefined;
}

/** @param covariance shape [terms, terms] */
export function waldTable(
	terms: readonly string[],
	estimates: ArrayLike<number>,
	covariance: ArrayLike<number>,
	{ degreesOfFreedom = Number.POSITIVE_INFINITY, hasRatio = false, withheld = [] }: WaldOptions = {},
): Pick<Fit, "coefficients" | "covariance"> {
	const entry = (i: number, j: number) => covariance[i * terms.length + j]!;
	const reasons = terms.map(
		(_, j) => withheld[j] ?? (entry(j, j) > 0 ? undefined : createFinding("study.withheld/zero_variance")),
	);
	const quantile = studentQuantile(0.975, degreesOfFreedom);
	const coefficients = terms.map((term, j): Coefficient => {
		const reason = reasons[j];
		const estimate = estimates[j]!;
		const standardError = reason === undefined ? Math.sqrt(entry(j, j)) : Number.NaN;
		const statistic = estimate / standardError;
		const interval = (scale: (value: number) => number) => ({
			estimate: finite(scale(estimate)),
			lower: finite(scale(estimate - quantile * standardError)),
			upper: finite(scale(estimate + quantile * standardError)),
		});
		return {
			term,
			...interval((value) => value),
			standardError: finite(standardError),
			statistic: finite(statistic),
			pValue: Number.isFinite(statistic) ? 2 * studentTail(Math.abs(statistic), degreesOfFreedom) : null,
			...(hasRatio && { ratio: interval(exp) }),
			...(reason !== undefined && { withheld: reason }),
		};
	});
	return {
		coefficients,
		covariance: reasons.map((row, i) =>
			reasons.map((column, j) => (row === undefined && column === undefined ? finite(entry(i, j)) : null)),
		),
	};
}

/** JSON has no infinity and no NaN. */
export function finite(value: number): number | null {
	return Number.isFinite(value) ? value : null;
}
