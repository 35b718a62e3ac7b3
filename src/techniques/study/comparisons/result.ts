/** What the keys `crude`, `levelCounts` and `subgroups` add to the result of a regression. */
import type { Coefficient, Fit, HypothesisTest } from "../contract/answer.ts";
import type { Cause, Warning } from "../contract/finding.ts";

export interface ComparedFit extends Fit {
	/** One for each term that is not an interaction, in the formula's order. */
	readonly crude?: readonly CrudeFit[];
	/** One for each factor or yes-no column that is a term by itself. */
	readonly levelCounts?: readonly CountedLevels[];
	readonly subgroups?: { readonly effect: string; readonly by: readonly Subgrouping[] };
}

/** A further model. Its refusal leaves the analysis's own fit standing. */
export interface FurtherFit {
	/** R's label of the term, such as `stage` or `I(age >= 65)`. */
	readonly term: string;
	readonly refused?: Cause;
	/** Those whose codes the analysis's own fit does not have. */
	readonly warnings?: readonly Warning[];
}

export interface CrudeFit extends FurtherFit {
	/** Without the intercept. Empty if the model was refused. */
	readonly coefficients: readonly Coefficient[];
	/** The Wald test that all of them are 0. */
	readonly test?: HypothesisTest;
}

/** The counts have no weights. If one of a term's counts is a small cell, that count is null for all of its levels. */
export interface LevelCount {
	/** A yes-no column has the levels `no` and `yes`. */
	readonly level: string;
	readonly records: number | null;
	/** Present if the outcome is an event or a count. */
	readonly events?: number | null;
}

export interface CountedLevels<Level extends LevelCount = LevelCount> {
	readonly term: string;
	/** The column whose values are the levels, if there is one. */
	readonly column?: string;
	/** Those that have records, with the reference first. */
	readonly levels: readonly Level[];
}

interface Subgroup extends LevelCount {
	/** The effect's coefficients within this level. */
	readonly coefficients: readonly Coefficient[];
}

/** It has no levels if its model was refused. */
export interface Subgrouping extends FurtherFit, CountedLevels<Subgroup> {
	/** The Wald test that the effect is the same in all levels. */
	readonly interaction?: HypothesisTest;
}
