/**
 * Sobol indices of a noisy function, computed from a polynomial chaos expansion (Sudret 2008). Every value
 * contributes to every index. Pick-and-freeze estimators need many times more trials when noise is a large
 * share of the variance.
 */

import { sumOf } from "../../statistics/sumOf.ts";
import { bootstrap, percentileInterval } from "./bootstrap.ts";
import { leastSquares, selectTerms, type Term } from "./polynomialChaos.ts";

/** A share of the total variance, in [0, 1]. */
export interface Share {
	readonly estimate: number;
	/** A 95% bootstrap interval over the points, with the selected terms held fixed. */
	readonly interval: readonly [low: number, high: number];
}

export interface SobolIndices {
	/** Each factor's first-order index, and its total index, which includes interactions. */
	readonly factors: readonly { readonly firstOrder: Share; readonly total: Share }[];
	/** The share of the variance due to noise and to effects that the polynomials miss. */
	readonly unexplained: Share;
}

interface Variances {
	readonly byTerm: readonly number[];
	readonly unexplained: number;
}

/**
 * @param levels the number of values of each factor: at least 2, or Infinity
 * @param points uniform in the unit cube, at least `minPoints(levels)`
 * @param values the function's values at the points. If all are equal, every share is 0.
 */
export function sobolIndices(
	levels: readonly number[],
	points: readonly number[][],
	values: readonly number[],
): SobolIndices {
	// The shift changes no index, and leaves a constant function no variance from rounding.
	const shifted = Float64Array.from(values, (value) => value - values[0]!);
	const terms = selectTerms(levels, points, shifted);
	const rows = [...values.keys()];
	const found = variancesOf(terms, shifted, rows, 1);
	const resampled = bootstrap(rows, (resample) => variancesOf(terms, shifted, resample, 2));
	const share = (part: (of: Variances) => number): Share => {
		const ratio = (of: Variances) => {
			const all = sumOf(of.byTerm) + of.unexplained;
			return all > 0 ? Math.min(1, Math.max(0, part(of) / all)) : 0;
		};
		return { estimate: ratio(found), interval: percentileInterval(resampled.map(ratio)) };
	};
	const factors = levels.map((_, factor) => {
		const effect = ({ byTerm }: Variances, isAlone: boolean) => {
			const belongs = ({ degrees }: Term) =>
				degrees[factor]! > 0 && (degrees[factor] === sumOf(degrees)) === isAlone;
			return sumOf(byTerm.filter((__, k) => belongs(terms[k]!)));
		};
		return {
			firstOrder: share((of) => effect(of, true)),
			total: share((of) => effect(of, true) + Math.max(0, effect(of, false))),
		};
	});
	return { factors, unexplained: share(({ unexplained }) => unexplained) };
}

/**
 * Each term absorbs one point's worth of noise, which is moved back to the unexplained variance.
 * @param samplings 2 for a resample, whose terms have absorbed noise twice
 */
function variancesOf(
	terms: readonly Term[],
	values: Float64Array,
	rows: readonly number[],
	samplings: 1 | 2,
): Variances {
	const counts = new Float64Array(values.length);
	for (const row of rows) counts[row]!++;
	const { coefficients, residuals } = leastSquares(terms, values, counts);
	const unexplained =
		sumOf(rows.map((row) => residuals[row]! ** 2)) / (rows.length - samplings * terms.length);
	const absorbed = (samplings * unexplained) / rows.length;
	return {
		byTerm: coefficients.map((coefficient, k) => (k === 0 ? 0 : coefficient ** 2 - absorbed)),
		unexplained,
	};
}
