/** The model of a study's key `predictions`, whose outputs are columns of the study's tables. */
import { valueIn } from "../../cohort/needs.ts";
import {
	namePredictions,
	OUTCOME_COLUMN,
	type StudyPredictions,
	TIME_COLUMN,
} from "../../contract/predictions.ts";
import type { Source } from "./contract.ts";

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
	if (testSetsOf === undefined)
		return [
			`The model was trained on dataset ${trainedOn}, and is measured on all records of another dataset.`,
		];
	return [
		`The model was trained on this dataset, ${trainedOn}. The members that trained it used only their test sets, and any other member used all of its records.`,
		...(isSecondFit
			? [
					"The final model was fitted to the test sets too, so these are the figures of a second fit that left them out.",
				]
			: []),
	];
}
