/** The model of a study's key `predictions`, whose outputs are columns of the study's tables. */
import { valueIn } from "../../cohort/needs.ts";
import {
	namePredictions,
	OUTCOME_COLUMN,
	type StudyPredictions,
	TIME_COLUMN,
} from "../../contract/predictions.ts";
import type { Source } from "./contract.ts";

export function openStoredModel({ model, outcome, outputs }: StudyPredictions): Source {
	const names = namePredictions(outputs);
	const columns = [...names, OUTCOME_COLUMN, ...(outputs.task === "survival" ? [TIME_COLUMN] : [])];
	const source = {
		subject: `model ${model}`,
		columns,
		outcomeColumn: outcome,
		needs: columns.map(valueIn),
	};
	const score: Source["score"] = (table) => ({
		predictions: names.map((name) => table.codes(name)),
		outcomes: table.codes(OUTCOME_COLUMN),
	});
	if (outputs.task === "classification") return { ...source, predicts: outputs, bounds: {}, score };
	if (outputs.task === "regression")
		return { ...source, predicts: { task: outputs.task }, bounds: { outcome: outputs.bounds }, score };

	return {
		...source,
		predicts: { task: outputs.task, horizons: outputs.horizons },
		bounds: { score: [0, 1], time: outputs.bounds },
		// Under proportional hazards, the risks at any horizon have the order of the model's scores.
		score: (table) => ({
			...score(table),
			times: table.codes(TIME_COLUMN),
			scores: table.codes(names.at(-1)!),
		}),
	};
}
