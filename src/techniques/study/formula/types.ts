/** A design is what a formula means under the public schema. A frame holds one participant's values of it. */
import type { RowWeights } from "../contract/analysis.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { Input } from "../contract/summed.ts";
import type { StudyColumn, StudyTable } from "../contract/table.ts";
import type { TimeFaults } from "./followUp.ts";

/** The least and the greatest possible value. Either may be infinite, as for `log(x)` if x can be 0. */
export type Bounds = readonly [number, number];

export interface DesignOptions {
	/** The reference level of a factor, by the name of its column. */
	readonly reference?: Readonly<Record<string, string | number | boolean>> | undefined;
	/** A column or an expression, such as `log(years)`. It is added to the formula's offsets. */
	readonly offset?: string | undefined;
	/** A column. Pass inverse-probability weights to {@link Design.frame} instead. */
	readonly weights?: string | undefined;
	/** Requires `Surv(time, event)` and allows `strata()`. Factors are coded as with an intercept, which is left out. */
	readonly survival?: boolean | undefined;
	/** Requires a response with two values. A row with another value is dropped. */
	readonly binary?: boolean | undefined;
	/** Allows `cbind(successes, failures)`, which is their proportion with the number of trials as its weight. */
	readonly takesTrials?: boolean | undefined;
	/** Stands for the left side of the formula, unless that is `Surv()`. `reference` may then name its column too. */
	readonly response?: (Response & { values(table: StudyTable): Float64Array }) | undefined;
	/** The name in the term that was split off a GLM. If it is a cluster column, a row needs a value in it. */
	readonly grouping?: string | undefined;
	/** Whether the times are summed on a public grid, which ends at their upper bound. */
	readonly hasTimeGrid?: boolean | undefined;
	/** The end of follow-up. A row that starts there or later is dropped. */
	readonly horizon?: number | undefined;
}

export interface Quantity {
	/** As R prints it, such as `log(cost)` or `age:armB`. */
	readonly name: string;
	readonly bounds: Bounds;
}

/** One column of the design matrix, which gets one coefficient. */
export interface DesignTerm extends Quantity {
	/** Whether the formula and the schema allow only 0 and 1. It is false for the intercept. */
	readonly isIndicator: boolean;
	/** The levels outside of which the column is 0, as indices into {@link Design.factors} and into their levels. */
	readonly levels: readonly { readonly factor: number; readonly level: number }[];
	/** The columns of the schema that it is computed from. */
	readonly columns: readonly string[];
	/** R's label of the formula's term that it belongs to, such as `stage` for `stageII`. The intercept's is empty. */
	readonly label: string;
	readonly expression: Expression;
}

export interface DesignFactor {
	/** As in the formula, such as `stage` or `factor(grade)`. */
	readonly name: string;
	/** The reference level first. */
	readonly levels: readonly string[];
	/** The column whose values are the levels, if there is one. */
	readonly column?: StudyColumn;
	/** Present if the factor is recoded. It computes the index of a row's level. */
	readonly code?: Expression;
}

/** An argument of `strata()`. */
export interface StratumFactor extends Pick<DesignFactor, "name" | "levels"> {
	readonly isSite: boolean;
	/** One for each level. */
	readonly indicators: readonly Expression[];
}

export interface Response extends Quantity {
	/** The control level, then the level that counts as 1. Present if the response has only these two values. */
	readonly levels?: readonly [string, string];
	/** Present for `cbind()`, which also gives the weights. */
	readonly hasTrials?: true;
}

export interface Design {
	readonly formula: string;
	/** In R's order. The intercept, if there is one, is the first. */
	readonly terms: readonly DesignTerm[];
	readonly hasIntercept: boolean;
	/** In a survival design, the event. */
	readonly response: Response;
	/** Present in a survival design. */
	readonly time?: Quantity & { readonly faults: TimeFaults };
	/** Present with `Surv(start, stop, event)`, whose `stop` is `time`. */
	readonly start?: Quantity & Pick<DesignOptions, "horizon">;
	readonly offset?: Quantity & { readonly expression: Expression };
	readonly weights?: Quantity;
	/** The factors among the terms, without those of `strata()`. */
	readonly factors: readonly DesignFactor[];
	readonly references: readonly { readonly column: string; readonly level: string }[];
	/** The name of each combination of the levels in `strata()`. Empty without `strata()`. */
	readonly strata: readonly string[];
	readonly strataFactors: readonly StratumFactor[];
	/** The columns of the schema that `strata()` reads. */
	readonly strataColumns: readonly string[];
	/** The cluster column whose groups each have an intercept or a baseline hazard. It is not among the `strata`. */
	readonly grouping?: string | undefined;
	/** The column in `cluster()`, or `site()`. */
	readonly errorClusters?: string | undefined;
	/** Whether the formula has `site()`, as a term or a stratum. */
	readonly usesSite: boolean;
	/** Every column of the schema that {@link frame} reads. */
	readonly columns: readonly string[];
	/** How it reads them, for the local trial. */
	readonly inputs: readonly Input[];
	/**
	 * Returns the complete rows of a table. The result is cached, so do not change it.
	 * @param weights multiply the design's own weights
	 */
	frame(table: StudyTable, weights?: RowWeights): Frame;
	/**
	 * Returns the design without the levels that no row has, as R fits it. If a factor's first level is among them, the
	 * next one becomes its reference.
	 * @param counts the pooled count of each level of each of {@link factors}
	 * @throws AlthingError `study.empty_level` if a factor has fewer than two levels left, or loses a chosen reference
	 */
	withoutEmptyLevels(counts: readonly ArrayLike<number>[]): Design;
}

/** The rows in which every value is finite and the weight is positive, in the table's order. */
export interface Frame {
	readonly rows: number;
	/** The number of the table's other rows. */
	readonly dropped: number;
	/** Shape [rows, terms], on the columns' own scale. */
	readonly x: Float64Array;
	/** The response, or the event as 0 or 1. */
	readonly y: Float64Array;
	/** Zeros unless the design is for survival. */
	readonly time: Float64Array;
	/** With {@link Design.start}: a row is at risk after this time, which is less than `time`. */
	readonly start?: Float64Array;
	/** Zeros without an offset. */
	readonly offset: Float64Array;
	/** Ones without weights. */
	readonly weight: Float64Array;
	/** Indices into {@link Design.strata}, or zeros. */
	readonly stratum: Uint32Array;
	/** Each row's code in {@link Design.grouping} and in {@link Design.errorClusters}, if the design has them. */
	readonly grouping?: Float64Array | undefined;
	readonly errorClusters?: Float64Array | undefined;
	/** For each of {@link Design.factors}, each row's level. */
	readonly levels: readonly Uint8Array[];
	/** Each row's index in the table. */
	readonly sourceRows: Uint32Array;
	/** As in the table, but over these rows, and only for the units that have one. */
	readonly unitStarts: Uint32Array;
	/** For each unit of the table, and one past the last, its first row here. A unit may have none. */
	readonly tableUnitStarts: Uint32Array;
}
