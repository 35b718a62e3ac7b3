/** Fits one imputation model of one copy from its totals, and draws its parameters. */
import { dot, invertLower, multiplyVector, transpose, unpackUpper } from "#src/statistics/matrices.ts";
import { flooredCholesky } from "../regression/newton.ts";
import type { Regression } from "./copies.ts";
import type { Draws } from "./draws.ts";
import { regressionLength } from "./limits.ts";
import type { Trace } from "./settling.ts";
import type { Variable } from "./survey.ts";

/** A normal prior with the deviation 2.5 keeps a category's coefficients finite if a predictor separates its levels. */
const CATEGORY_PRECISION = 1 / 2.5 ** 2;
/** As a share of the records, like the `ridge` of mice. It makes collinear predictors harmless. */
const NUMBER_PRECISION = 1e-5;
/** The most that one step changes a category's log odds. A full step can overshoot where probabilities are near 0 or 1. */
const MAX_CHANGE = 2;
/** After a step of fewer standard errors, a category's coefficients count as fitted. */
const MAX_LAST_STEP = 0.5;

export interface Posterior extends Regression {
	readonly isFitted: boolean;
	readonly trace: Trace;
}

/**
 * Takes one Newton step from `beta`, and draws from the normal approximation of the posterior (Rubin, 1987, section 5.3).
 * @param totals the regression's sums at `beta`, and then those of the imputed values
 */
export function posteriorOf(
	{ levels, observed, missing }: Variable,
	beta: Float64Array,
	totals: Float64Array,
	draws: Draws,
): Posterior {
	const size = beta.length;
	const precision = levels ? CATEGORY_PRECISION : NUMBER_PRECISION * observed;
	const score = beta.map((value, j) => totals[1 + j]! - precision * value);
	const information = unpackUpper(totals.subarray(1 + size, regressionLength(size)));
	const used = beta.filter((_, j) => information[j * (size + 1)]! > 0).length;
	for (let j = 0; j < size; j++) information[j * (size + 1)]! += precision;

	const whitener = invertLower(flooredCholesky(information).lower);
	const root = transpose(whitener);
	const whitened = multiplyVector(whitener, score);
	const step = multiplyVector(root, whitened);
	const share = levels ? Math.min(1, MAX_CHANGE / Math.max(...step.map(Math.abs))) : 1;
	const fitted = beta.map((value, j) => value + share * step[j]!);

	const degrees = Math.max(2, observed - used);
	const squares = Math.max(0, totals[0]! - dot(whitened, whitened));
	const deviation = levels ? 1 : Math.sqrt(squares / draws.chiSquared(degrees));
	const noise = multiplyVector(
		root,
		beta.map(() => deviation * draws.normal()),
	);

	// The floor is that of the ridge. Below it, an exact fit's residuals would be followed into their rounding errors.
	const scatter = levels ? 1 : Math.max(squares / degrees, NUMBER_PRECISION);
	const rowOf = (j: number) => root.subarray(j * size, (j + 1) * size);
	const gapSums = [...totals.subarray(regressionLength(size))];
	return {
		fitted,
		drawn: fitted.map((value, j) => value + noise[j]!),
		deviation,
		isFitted: !levels || dot(whitened, whitened) < MAX_LAST_STEP * MAX_LAST_STEP,
		trace: {
			values: [...fitted, scatter, ...gapSums],
			variances: [
				...fitted.map((_, j) => scatter * dot(rowOf(j), rowOf(j))),
				(2 * scatter * scatter) / degrees,
				// Each row adds a product of two standardized values.
				...gapSums.map(() => (observed + missing) * (levels ? 1 / 4 : 1)),
			],
		},
	};
}
