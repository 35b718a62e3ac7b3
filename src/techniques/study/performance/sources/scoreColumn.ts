import { valueIn } from "../../cohort/needs.ts";
import { refuseJob } from "../../contract/addedKeys.ts";
import type { Need } from "../../contract/kind.ts";
import type { StudySetting, StudyTable } from "../../contract/table.ts";
import { columnOf, findColumn, hasTwoValues } from "../../formula/columns.ts";
import { parseExpression } from "../../formula/parse.ts";
import { hasStart, type Outcome, outcomeOf } from "../../formula/response.ts";
import { isCall, quotedName } from "../../formula/syntax.ts";
import type { Bounds } from "../../formula/types.ts";
import { columnsIn } from "../../formula/variables.ts";
import type { Source } from "./contract.ts";
import { describeEvent } from "./eventNotes.ts";
import type { SourceSpec } from "./keys.ts";
import { buildUnclamping } from "./recordedValues.ts";

type ScoreSpec = SourceSpec & { readonly score: string; readonly outcome: string };
type ScoreType = NonNullable<SourceSpec["scoreType"]>;

const PLURALS = { probability: "probabilities", points: "points", number: "predicted values" } as const;

/** @throws AlthingError `job.invalid` */
export function openScoreColumn(spec: ScoreSpec, setting: StudySetting): Source {
	const column = columnOf(setting, spec.score);
	if (column.kind !== "number" && column.kind !== "yes-no")
		throw refuseJob(
			`Column "${column.name}" cannot be a score, because it is not a number or a yes-no column. Name a column that holds the model's numeric predictions.`,
		);
	const { outcome, columns } = compileOutcome(spec, setting);
	if (columns.includes(column.name))
		throw refuseJob(
			`Column "${column.name}" is both the score and a part of the outcome. Name the column of predictions as the score, and the observed values as the outcome.`,
		);

	const { response, time } = outcome;
	const bounds = column.kind === "number" ? column.bounds : ([0, 1] as const);
	const isDecision = column.kind !== "number" || column.listed?.join() === "0,1";
	const type = spec.scoreType ?? chooseType(outcome, isDecision ? undefined : bounds, spec);
	const predicts = describeTask(outcome, type, spec.horizons);
	const unclamp = buildUnclamping(setting);
	const readScores = (table: StudyTable) => {
		const values = unclamp(table).values(column.name);
		return type === "probability"
			? values.map((value) => (value >= 0 && value <= 1 ? value : Number.NaN))
			: values;
	};

	const needs: Need[] = [
		valueIn(column.name),
		{ subject: `${column.name} as a probability`, columns: [], cause: "not_finite", values: readScores },
		...(time
			? [
					...time.faults.needs,
					{ subject: time.name, columns, cause: "not_finite" as const, values: time.values },
				]
			: []),
		{
			subject: response.name,
			columns,
			cause: response.levels ? "not_a_level" : "not_finite",
			values: response.values,
		},
	];
	return {
		predicts,
		subject: `the ${PLURALS[type]} in column "${column.name}"`,
		notes: describeEvent(outcome),
		columns: [column.name, ...columns],
		outcomeColumn: response.name,
		outcomeColumns: columns,
		needs: type === "probability" ? needs : needs.toSpliced(1, 1),

		score(table) {
			const [scores, outcomes] = [readScores(table), response.values(unclamp(table))];
			if (time === undefined) return { predictions: [scores], outcomes };
			return {
				predictions: type === "probability" ? [scores] : [],
				outcomes,
				times: time.values(table),
				scores,
			};
		},
	};
}

function compileOutcome({ outcome: text, scoreType }: ScoreSpec, setting: StudySetting) {
	const column = findColumn(setting, text);
	const node = parseExpression(column ? quotedName(column.name) : text, "outcome");
	if (hasStart(node))
		throw refuseJob(
			"Start-stop data, as in Surv(start, stop, event), is not supported for a column of scores. Use one row for each person, with the score at the start of follow-up, and write Surv(time, event).",
		);
	const columns = columnsIn(node, setting);
	if (columns.length === 0)
		throw refuseJob("The outcome must name a column, as in `died` or `Surv(days, died)`.");

	const isEvent =
		scoreType === undefined ? column !== undefined && hasTwoValues(column) : scoreType !== "number";
	return { outcome: outcomeOf(node, setting, { survival: isCall(node, "Surv"), binary: isEvent }), columns };
}

/** @param bounds undefined for a column of decisions, which are yes and no, or 0 and 1 */
function chooseType(
	{ response, time }: Outcome,
	bounds: Bounds | undefined,
	{ horizons }: ScoreSpec,
): ScoreType {
	if (time !== undefined) return horizons === undefined ? "points" : "probability";
	if (response.levels === undefined) return "number";
	return bounds !== undefined && bounds[0] >= 0 && bounds[1] <= 1 ? "probability" : "points";
}

function describeTask(
	{ response, time }: Outcome,
	type: ScoreType,
	horizons: readonly number[] | undefined,
): Source["predicts"] {
	if (type === "number" && response.levels !== undefined)
		throw refuseJob(
			`The score type "number" needs a numeric outcome, but ${response.name} has only two values. Choose the score type "probability" or "points".`,
		);
	const hasRisks = time !== undefined && type === "probability";
	if (hasRisks && horizons?.length !== 1)
		throw refuseJob(
			'A column of predicted risks needs one horizon. Give the time by which it predicts the event, as in --horizons 365. To measure only the concordance, choose the score type "points" and give no horizon.',
		);
	if (!hasRisks && horizons !== undefined)
		throw refuseJob(
			"A horizon applies only if the score is a probability and the outcome is Surv(time, event). Leave out the horizon, or change the score type or the outcome.",
		);

	if (time !== undefined) return { task: "survival", horizons: horizons ?? [] };
	if (response.levels === undefined) return { task: "regression" };
	return { task: "classification", classes: response.levels, ranksOnly: type === "points" };
}
