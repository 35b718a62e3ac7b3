import type { Fit } from "../contract/answer.ts";

/** A fit of an outcome with three or more levels. Its `coefficients` are all of its parameters, as in R's `vcov`. */
export interface CategoricalFit extends Fit {
	/** The outcome's column, or the formula's left side if that is a calculation. */
	readonly outcome: string;
	/** The outcome's levels that have records: from the lowest to the highest, or with the reference first. */
	readonly levels: readonly string[];
	/** Minus twice the log likelihood. */
	readonly deviance: number;
	/** That of the model without terms. */
	/** Absent if a range stands for the size. */
	readonly nullDeviance?: number;
	/** Absent with propensity weights, like `logLikelihood`. */
	readonly aic?: number;
}

/** Returns the fit with only the coefficients from `start` up to `end`, and their covariance. */
export function sliceFit<Result extends Fit>(fit: Result, start: number, end: number): Result {
	return {
		...fit,
		coefficients: fit.coefficients.slice(start, end),
		covariance: fit.covariance.slice(start, end).map((row) => row.slice(start, end)),
	};
}
