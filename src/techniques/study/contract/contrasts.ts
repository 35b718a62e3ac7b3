/** Absolute effects: one quantity in several groups or scenarios, and its differences and ratios between them. */
import type { Estimate } from "./estimates.ts";

export interface GroupEstimate extends Estimate {
	/** A level of `by`, or a scenario such as `arm=yes, age=60`. */
	readonly group: string;
	/** Present for a quantity that depends on the time of follow-up. */
	readonly time?: number;
	readonly standardError: number | null;
}

/** Compares a group with the first one. The `standardError` of a ratio is that of its logarithm. */
export interface GroupContrast extends GroupEstimate {
	readonly measure: "difference" | "ratio";
	readonly reference: string;
	readonly pValue: number | null;
}

export interface GroupComparison {
	/** By time, and then by group. */
	readonly estimates: readonly GroupEstimate[];
	readonly contrasts: readonly GroupContrast[];
}

/** A fit's mean prediction over its own records, after some columns are set to the same value in all of them. */
export interface Standardized extends GroupComparison {
	readonly quantity: "risk" | "mean";
	readonly scenarios: readonly {
		readonly group: string;
		/** Each is a level, or a number. */
		readonly values: readonly { readonly column: string; readonly value: string | number }[];
	}[];
}
