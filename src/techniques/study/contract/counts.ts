/** The records that an analysis has used and left out. */
import type { Warning } from "./finding.ts";
import type { Bounds } from "./printedCounts.ts";

/** The [gate](../results/gate.ts) replaces each count that it hides with null, here and in the kinds' own fields. */
export interface Counted {
	/** The number of rows used. Like every count, it is noisy in a differentially private study. */
	readonly records: number;
	/** The number of rows dropped for missing values.  */
	readonly dropped: number;
	readonly persons?: number;
	/** The number of organizations with a complete record. Like `flow`, it is only in an exact study. */
	readonly contributors?: number;
	readonly flow?: CohortFlow;
	/** Present if `smallLevels: merge` has merged some. Each entry's levels count as one, named as in `III + IV`. */
	readonly mergedLevels?: readonly { readonly factor: string; readonly levels: readonly string[] }[];
	/** The categories whose unlisted values form the level "other", if there are any. */
	readonly otherLevels?: readonly string[];
	readonly warnings: readonly Warning[];
	/** Present once the result has passed the gate. */
	readonly bounds?: Bounds;
}

/** How the study's cohort becomes the records of an analysis. A count below the smallest cell is joined with others. */
export interface CohortFlow {
	/** The size of the study's cohort. It is null if it would give away a hidden count. */
	readonly records: number | null;
	/**
	 * Each covers the next few `steps`, which are the conditions of `where` and then `onePerPerson`. A count is null if
	 * all steps together exclude fewer units than the smallest cell.
	 */
	readonly exclusions: readonly { readonly steps: number; readonly records: number | null }[];
	/** The number of records after the exclusions. */
	readonly selected: number;
	/** The selected records that were not used, each under its first reason, in the order of the reasons. */
	readonly dropped: readonly {
		readonly reasons: readonly DropReason[];
		readonly records: number;
		/** Present if the records may be those of fewer persons than the smallest cell. */
		readonly hasFewPersons?: true;
		/** Present if `records` is hidden, but exceeds this total of other counts in the result. */
		readonly moreThan?: number;
	}[];
}

export interface DropReason {
	readonly cause:
		| "excluded_site"
		| "missing"
		| "unlisted"
		| "not_a_level"
		| "not_finite"
		| "negative"
		| "bad_start"
		| "after_horizon"
		| "no_weight"
		| "other";
	/** A column, or a term as R prints it. The causes `excluded_site` and `other` have none. */
	readonly subject?: string;
}
