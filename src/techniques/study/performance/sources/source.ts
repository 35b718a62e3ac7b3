/** Where the predictions and outcomes of an analysis come from. */
import { z } from "zod";
import type { ScoredRows } from "../../../../learning/performance/localRows.ts";
import { levelIn, valueIn } from "../../cohort/needs.ts";
import type { Need } from "../../contract/kind.ts";
import type { StudySetting, StudyTable } from "../../contract/table.ts";
import { binaryOf, columnOf } from "../../formula/columns.ts";

const column = z.string().min(1).max(256);

export const sourceKeys = {
	score: column.describe("The numeric column with the predictions."),
	outcome: column.describe("The column with two values that they predict."),
};

export type SourceSpec = z.infer<z.ZodObject<typeof sourceKeys>>;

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
	/** What a row must have, for the cohort flow. A row that fails one must have a NaN in `score`. */
	readonly needs: readonly Need[];
	/** Whether the rows are intervals of follow-up, which keep the weight 1. */
	readonly hasIntervals?: boolean;
	/**
	 * Returns one entry for each row, which depends on that row alone, without `weights` and `units`. A row is left out if
	 * its outcome, a prediction, its time or its score is not finite. It must not throw.
	 */
	score(table: StudyTable): ScoredRows;
}

/** @throws AlthingError `job.invalid` */
export function openSource(spec: SourceSpec, setting: StudySetting): Source {
	const score = columnOf(setting, spec.score);
	const outcome = binaryOf(columnOf(setting, spec.outcome));
	const isProbability = score.kind === "number" && score.bounds[0] >= 0 && score.bounds[1] <= 1;
	return {
		predicts: { task: "classification", classes: outcome.levels, ranksOnly: !isProbability },
		subject: `the score "${score.name}"`,
		columns: [score.name, outcome.name],
		outcomeColumn: outcome.name,
		needs: [valueIn(score.name), levelIn(outcome)],
		score: (table) => ({ predictions: [table.values(score.name)], outcomes: outcome.values(table) }),
	};
}
