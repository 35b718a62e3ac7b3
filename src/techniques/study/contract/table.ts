/** The columns of a study: what every participant knows about them, and one participant's values. */
import type { PolynomialTerm } from "./modelTerms.ts";
import type { StudyPredictions } from "./predictions.ts";

/** A feature or the label, as the public schema describes it. */
export type StudyColumn = { readonly name: string } & (
	| {
			/** A date counts days since 1970-01-01. */
			readonly kind: "number" | "date";
			readonly bounds: readonly [number, number];
			/** Present if values outside the bounds are used as recorded. The bounds then only set scales, levels and grids. */
			readonly isUnclamped?: true;
			readonly unit?: string | undefined;
			/** The values that the job lists under `levels`. */
			readonly listed?: readonly number[];
			/** Present for a date that is a timestamp's day. */
			readonly parts?: readonly ("hour" | "weekday" | "month")[];
	  }
	| { readonly kind: "yes-no" }
	| {
			readonly kind: "category";
			readonly levels: readonly string[];
			/** The index of the level that unlisted values have. Without it, they are missing. */
			readonly other?: number;
			readonly hashed?: true;
			readonly codes?: true;
			/** It has no levels, and its values only tell which rows of an organization belong together. */
			readonly isCluster?: true;
	  }
);

/** One participant's cohort, with the training and test sets together, or a block of it. It may have no rows. */
export interface StudyTable {
	readonly rows: number;
	/**
	 * Returns one value per row: a number, 0 or 1, or the index of a level. A number is within the column's bounds, unless
	 * the column `isUnclamped`. NaN is a missing value, or an unlisted category that has no level.
	 */
	values(column: string): Float64Array;
	/**
	 * Returns the values as the records have them: numbers are not clamped, a timestamp has its hour, and an unlisted
	 * category is negative.
	 */
	codes(column: string): Float64Array;
	/** Returns how many of a column's values were outside its bounds, or were unlisted categories. */
	outside(column: string): number;
	/** Unit u has the rows from `unitStarts[u]` up to `unitStarts[u + 1]`. A unit is a person if the schema names one, and otherwise a row. */
	readonly unitStarts: Uint32Array;
	/** This participant's index in `StudySetting.organizations`. */
	readonly organization: number;
}

/** What readers must know about a stored study. src/jobs/stored/studies.ts describes each field. */
export interface EarlierStudy {
	readonly clampedTimes: boolean;
	readonly showedFewMissing: boolean;
}

/** The public facts from which every participant derives the same analyses. */
export interface StudySetting {
	readonly columns: readonly StudyColumn[];
	/** The names of all columns of a record, if it also has text or images, which a study cannot use. */
	readonly recordColumns?: readonly string[];
	/** Whether the schema names a person. */
	readonly hasPersons: boolean;
	/** The name of the column that identifies a person. It is not among the `columns`. */
	readonly personColumn?: string | undefined;
	/** The columns whose groups each lie within one organization, as the schema declares. */
	readonly clusterColumns?: readonly string[] | undefined;
	/** The participants' peer ids, in the same order at every node. */
	readonly organizations: readonly string[];
	/** Present if the job applies a stored model. Its outputs are then among the `columns`. */
	readonly predictions?: StudyPredictions | undefined;
	/** The fewest records or persons that a revealed sum may single out. */
	readonly smallestCell: number;
	/**
	 * Whether numbers and dates are clamped to their bounds. A private study scales its sums by the bounds, so it must
	 * clamp. An exact one uses the values as recorded.
	 */
	readonly clampsValues: boolean;
	/** Present only while a study that an earlier version computed is shown, applied or compared. */
	readonly earlier?: EarlierStudy | undefined;
	/** True for a Cox model from which nothing is predicted. */
	readonly skipsBaselineHazard?: boolean;
	/** The number of the study's analyses that impute. They share the room in its state. The default is 1. */
	readonly imputingAnalyses?: number;
	/** The groups of levels that the pooled counts have merged, by the name of a formula's factor or of `by`. */
	readonly merges?: ReadonlyMap<string, readonly (readonly string[])[]>;
	/** The level of each such group that is not rare. Imputation fills a gap with it. */
	readonly commonLevels?: readonly {
		readonly factor: string;
		readonly levels: readonly string[];
		readonly common: string;
	}[];
	/**
	 * Returns the sets of a tabulated column's levels whose totals the study can show, as indices. Without it, a
	 * table ignores those.
	 * @param units the units with each level, which decide the merges of `smallLevels`
	 */
	listMergedLevels?(
		column: { readonly name: string; readonly levels: readonly string[] },
		units: readonly number[],
	): number[][];
	/** The knots that earlier sums have placed, with the boundary knots, by the text of a formula's `ns()`. */
	readonly knots?: ReadonlyMap<string, readonly number[]>;
	/** The orthogonal polynomials that earlier sums have found. */
	readonly polynomials?: readonly PolynomialTerm[] | undefined;
}
