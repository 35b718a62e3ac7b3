/** The model of a study's key `predictions`, whose outputs are columns of the study's tables. */
import { valueIn } from "../../cohort/needs.ts";
import {
	namePredictions,
	OUTCOME_COLUMN,
	type StudyPredictions,
	TIME_COLUMN,
} from "../../contract/predictions.ts";
import type { Source } from "./contract.ts";

const TESTED_FIT_NOTE =
	"The final model was trained on all records, including the test sets, so it cannot be tested on them. These metrics describe a second model, which was trained in the same way without the test sets.";

export function openStoredModel(predictions: StudyPredictions): Source {
	const { model, outcome, outputs } = predictions;
	const names = namePredictions(outputs);
	const columns = [...names, OUTCOME_COLUMN, ...(outputs.task === "survival" ? [TIME_COLUMN] : [])];
	const source = {
		subject: `model ${model}`,
		columns,
		outcomeColumn: outcome,
		outcomeColumns: columns.slice(names.length),
		notes: describeRecords(predictions),
		needs: columns.map(valueIn),
	};
	const score: Source["score"] = (table) => ({
		predictions: names.map((name) => table.codes(name)),
		outcomes: table.codes(OUTCOME_COLUMN),
	});
	if (outputs.task === "classification") return { ...source, predicts: outputs, score };
	if (outputs.task === "regression") return { ...source, predicts: { task: outputs.task }, score };

	return {
		...source,
		predicts: { task: outputs.task, horizons: outputs.horizons },

		// Under proportional hazards, the risks at any horizon have the order of the model's scores.
		score: (table) => ({
			...score(table),
			times: table.codes(TIME_COLUMN),
			scores: table.codes(names.at(-1)!),
		}),
	};
}

function describeRecords({ trainedOn, testSetsOf, isSecondFit }: StudyPredictions): string[] {
	const records =
		testSetsOf === undefined
			? `The model was trained on dataset ${trainedOn}, and is measured on all records of another dataset.`
			: `The model was trained on this dataset, ${trainedOn}. The members that trained the model evaluated it only on their test sets, and any other member used all of its records.`;
	return isSecondFit ? [records, TESTED_FIT_NOTE] : [records];
}
