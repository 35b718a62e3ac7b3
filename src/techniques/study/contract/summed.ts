/** What an analysis adds up, as the local trial sees it: sets of rows, each with the quantities that are summed over it. */
import type { StudyTable } from "./table.ts";

export interface Quantity {
	/** It enters the keys of stored approvals, so never rename a released one. */
	readonly name: string;
	/** Plain data that decides its values, if its name and the columns do not. */
	readonly definition?: unknown;
	/** Present if it is a column as it stands, or the indicator of one of its levels. */
	readonly column?: string | undefined;
	/** The name of the set's input, if it is the indicator of one of that input's levels. */
	readonly input?: string | undefined;
	/** The columns that it reads, if it is known to read only some of the set's. */
	readonly columns?: readonly string[] | undefined;
	/** Present for an indicator of an interaction: the names of the inputs whose levels it crosses. */
	readonly crossed?: readonly string[] | undefined;
	/** A model's `time` only orders the rows, but an `exposure` is summed or listed, like an offset or a curve's time. */
	readonly role?: "outcome" | "time" | "exposure" | "strata" | undefined;
	/** The values that mark a group of rows: none for a number, 1 for one of several levels, and otherwise 0 and 1. */
	readonly groups: readonly number[];
	/**
	 * Present if the sums count the rows by it, rounded up to `step`, and by their event. That is the set's second
	 * quantity. They group the times unless `isSingle`.
	 */
	readonly listed?:
		| { readonly step: number | undefined; readonly isSingle?: boolean | undefined }
		| undefined;
	/** Present for a follow-up time: the times up to which the submitter can have the events counted. */
	readonly ends?: readonly number[] | undefined;
	/** Present if it is an event up to a horizon. The set's first quantity is then the time. */
	readonly cut?: { readonly horizon: number; readonly whole: Quantity } | undefined;
	/** Present if it marks a factor's reference level. The model has no term for it, but its sums follow from the others'. */
	readonly isReference?: true | undefined;
	/** Returns one value per row. A row is in the set if none of the set's quantities is NaN. */
	values(table: StudyTable): Float64Array;
}

/** A variable through which a set reads some columns. It shows the trial which levels of a column the sums tell apart. */
export interface Input {
	readonly name: string;
	readonly columns: readonly string[];
	/**
	 * `counted` if a guard refuses the analysis for a rare level of it, and `tabulated` if the sums only describe the
	 * variable itself.
	 */
	readonly role?: "counted" | "tabulated" | undefined;
	/** Present if each of its levels is a union of this column's levels, and any other value is missing. */
	readonly base?: string | undefined;
	/** Present for a factor. They are in the order that they had before any reference was chosen. */
	readonly levels?: readonly string[] | undefined;
	/** Without it, the sums may tell any two values of the columns apart. */
	readonly values?: Quantity["values"] | undefined;
}

/** Further sums of a model's terms, each weighted by a function of the linear predictor under a scenario. */
export interface SummedScenarios {
	/** The outcome's index among the set's quantities, and the columns that it reads. */
	readonly outcome: { readonly index: number; readonly columns: readonly string[] };
	/** The names of the quantities that are terms, and of those among them that read only the scenarios' columns. */
	readonly terms: readonly string[];
	readonly fixed: readonly string[];
	/** The columns that the scenarios set. */
	readonly columns: readonly string[];
	/** One text for each weighting. */
	readonly estimates: readonly string[];
}

export interface Summed {
	/** Distinguishes it from the analysis's other sets: the column that it summarizes, or the version of a model's table. */
	readonly subject?: { readonly column: string } | { readonly table: "complete" | "imputed" };
	/** Those that its quantities read. */
	readonly columns: readonly string[];
	/** Those of them that only divide a summary into groups. */
	readonly by?: readonly string[];
	readonly quantities: readonly Quantity[];
	/** A column that none of them reads counts as an input without values. */
	readonly inputs?: readonly Input[];
	readonly scenarios?: SummedScenarios;
	/** Whether the sums list each row's quantities together, and hold nothing else. */
	readonly isCurve?: boolean;
	/** Whether it is summed in place of the next set, if too few values are missing to impute any. */
	readonly isFallback?: boolean;
	/**
	 * What its result gives with all digits: the quantities' means, the person-time of rates, a fit's coefficients, or with those a covariance from
	 * which the totals of the terms follow. A curve gives only rounded estimates.
	 */
	readonly gives?: "means" | "time" | "coefficients" | "totals" | "curve" | undefined;
}
