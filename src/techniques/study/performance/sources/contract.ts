/** What an analysis needs from any source of predictions. */
import type { ScoredRows } from "#src/learning/performance/localRows.ts";
import type { Need } from "../../contract/kind.ts";
import type { StudyTable } from "../../contract/table.ts";
import type { Design } from "../../formula/types.ts";

export interface Source {
	readonly predicts:
		| {
				readonly task: "classification";
				/** With two classes, the one prediction is that of the second. */
				readonly classes: readonly string[];
				/** Whether the prediction is a score such as points, and not a probability. It needs two classes. */
				readonly ranksOnly?: boolean;
		  }
		| { readonly task: "regression" }
		/** The horizons are ascending. Without any, only `scores` is measured. */
		| { readonly task: "survival"; readonly horizons: readonly number[] };
	/** A noun phrase for titles and the methods, such as `the score "news2"`. */
	readonly subject: string;
	/** The columns that `score` reads. */
	readonly columns: readonly string[];
	/** The column of the class, the number or the event. */
	readonly outcomeColumn: string;
	/** Those of `columns` from which the outcome and its time are read. */
	readonly outcomeColumns: readonly string[];
	/** Sentences on which records and which model the figures describe. */
	readonly notes?: readonly string[];
	/** What a row must have, for the cohort flow. A row that fails one must have a NaN in `score`. */
	readonly needs: readonly Need[];

	/** Present if the job states the terms from which the predictions follow. */
	readonly design?: Design;

	/**
	 * Returns one entry for each row, which depends on that row alone, without `weights` and `units`. A row is left out if
	 * its outcome, a prediction, its time or its score is not finite. It must not throw.
	 */
	score(table: StudyTable): ScoredRows;
}
