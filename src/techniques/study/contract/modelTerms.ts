/** What an answer says about the terms of a formula. Some stored answers have none of it. */
import type { Estimate, HypothesisTest } from "./estimates.ts";

export interface ModelTerms {
	/** The terms as R labels them, such as `stage` or `age:arm`, without the intercept. */
	readonly terms?: readonly TermTest[];
	readonly splines?: readonly SplineTerm[];
	readonly polynomials?: readonly PolynomialTerm[];
	/** The linear predictor of a row is the sum of each coefficient times its column, plus the offset. */
	readonly predictor?: { readonly columns: readonly Expression[]; readonly offset?: Expression };
	/** In an exact fit without imputation: the numeric columns whose means follow from those of the terms. */
	readonly means?: readonly ColumnMean[];
	/** Only in the certified answer of an exact fit. The gate compares and removes them. */
	readonly termTotals?: readonly TermTotal[];
}

/** The records of one level of a variable, or the sum of a numeric one. */
export interface TermTotal {
	/** The columns that the variable is computed from. */
	readonly columns: readonly string[];
	/** A factor's name and level, such as `arm=drug`. */
	readonly level?: string | undefined;
	readonly total: number;
	/** The most that one record can change a sum. A level has none. */
	readonly reach?: number;
	/** Stands for the rarest cell of an interaction of categories. That is not counted, and so taken to be one record. */
	readonly isCrossed?: true;
}

/** Over the complete records, without weights. */
export interface ColumnMean {
	readonly column: string;
	readonly mean: number;
	/** With the number of records as its denominator. Absent for a column that is only in a spline. */
	readonly standardDeviation?: number;
}

export interface TermTest {
	readonly term: string;
	/** That all its coefficients are 0. Absent with a ridge, or if their covariance is withheld or singular. */
	readonly test?: HypothesisTest;
}

export interface SplineTerm {
	/** Such as `ns(age, 3)`. */
	readonly term: string;
	/** Such as `age`. */
	readonly variable: string;
	readonly knots: readonly number[];
	readonly boundaryKnots: readonly [number, number];
	/** What placed the interior knots: the formula, the pooled records' quantiles, or an even division of the range. */
	readonly placement: "formula" | "quantiles" | "even";
	/** That the main effect is a straight line. */
	readonly nonlinearity?: HypothesisTest;
	/** The main effect between the boundary knots, on the coefficients' scale, minus the effect at `reference`. */
	readonly curve?: {
		readonly reference: number;
		readonly points: readonly (Estimate & { readonly value: number })[];
	};
}

export interface PolynomialTerm extends Pick<SplineTerm, "term" | "variable"> {
	readonly center: number;
	/** For each column, the factors of the powers of `variable` − `center`, from the power 0 up. */
	readonly columns: readonly (readonly number[])[];
}

/** A calculation on one row, with R's rules for missing values. True is 1, and false is 0. */
export type Expression =
	| number
	/** A column's number, or the index of its value among `levels`. The column `site()` holds peer ids. */
	| { readonly column: string; readonly levels?: readonly string[] }
	/**
	 * An operator or function of formulas. `%in%` looks for its first operand among the others, and `lookup` uses it as an
	 * index into them, where -1 stands for a missing value. `cut` takes a number, the flags `right` and `include.lowest`
	 * and the breaks, and gives the index of an interval. Indices count from 0.
	 */
	| { readonly call: string; readonly of: readonly Expression[] }
	/** The natural cubic spline that has these values at these knots. */
	| { readonly spline: Expression; readonly knots: readonly number[]; readonly values: readonly number[] };

/** Score tests that effects do not change with time, as R's `cox.zph` computes them. */
export interface ProportionalHazards {
	/** The function of time with which the effects might change. */
	readonly transform: "identity" | "log" | "km";
	readonly terms: readonly TermTest[];
	/** Absent if the event times cannot tell all terms' changes apart. */
	readonly global?: HypothesisTest;
}
