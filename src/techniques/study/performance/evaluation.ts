/** What an analysis measures, and on which rows. The exact and the private form both start from this. */

import { AlthingError } from "#crypto/error.ts";
import {
	numberUnits,
	type ScoredRows,
	selectRows,
	weighUnitsEqually,
} from "#src/learning/performance/localRows.ts";
import type { GuardedPerformance } from "#src/learning/performance/pooled/result.ts";
import type { PooledQuestion } from "#src/learning/performance/pooled/settings.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { columnOf, type Grouping, groupingOf, SITE } from "../formula/columns.ts";
import type { PerformanceSpec } from "./keys.ts";
import type { Figures, ModelPerformance } from "./result.ts";
import { openSource, type Source } from "./sources/source.ts";

export interface Evaluation {
	readonly source: Source;
	readonly question: PooledQuestion;
	readonly by: Grouping | undefined;
	readonly hasPersons: boolean;
	readonly weightedBy: PerformanceSpec["weightedBy"];
}

/** @throws AlthingError `job.invalid` */
export function prepareEvaluation(spec: PerformanceSpec, setting: StudySetting): Evaluation {
	if (spec.by === SITE)
		throw new AlthingError("job.invalid", `\`by\` takes a column. Write \`sites: true\` instead of ${SITE}.`);
	const source = openSource(spec, setting);
	const question = buildQuestion(source, spec.thresholds);
	if (spec.revealTimes && question.task !== "survival")
		throw refuseJob("`revealTimes` applies only to survival models. Remove it.");
	return {
		source,
		question: question.task === "survival" ? { ...question, revealTimes: spec.revealTimes } : question,
		by: spec.by === undefined ? undefined : groupingOf(columnOf(setting, spec.by)),
		hasPersons: setting.hasPersons,
		weightedBy: spec.weightedBy,
	};
}

function buildQuestion({ predicts }: Source, stated: readonly number[] | undefined): PooledQuestion {
	if (predicts.task !== "classification") {
		if (stated === undefined) return predicts;
		throw refuseJob("Thresholds apply only to classification models. Remove `thresholds`.");
	}
	const { task, classes, ranksOnly } = predicts;
	if (!ranksOnly && stated?.some((threshold) => threshold <= 0 || threshold >= 1))
		throw refuseJob(
			"The predictions are probabilities, so each of `thresholds` must be above 0 and below 1.",
		);
	const thresholds = stated && [...new Set(stated)].sort((one, other) => one - other);
	return { task, outputs: classes.length === 2 ? 1 : classes.length, thresholds, ranksOnly };
}

/** Whether a row of {@link Source.score} has its outcome and all its predictions. */
export function isComplete({ predictions, outcomes, times, scores }: ScoredRows, row: number): boolean {
	return (
		Number.isFinite(outcomes[row]! + (times?.[row] ?? 0) + (scores?.[row] ?? 0)) &&
		predictions.every((values) => Number.isFinite(values[row]))
	);
}

/** Returns the complete rows of a table, with each one's subgroup or -1. */
export function readCompleteRows(
	{ source, by, hasPersons, weightedBy }: Evaluation,
	table: StudyTable,
): ScoredRows & { readonly groups?: Int32Array | undefined } {
	const scored = source.score(table);
	const kept = new Uint32Array(table.rows).map((_, row) => row).filter((row) => isComplete(scored, row));
	const levels = by?.values(table);
	const groups = levels && Int32Array.from(kept, (row) => (levels[row]! >= 0 ? levels[row]! : -1));
	if (!hasPersons) return { ...selectRows(scored, kept), groups };

	const rows = selectRows({ ...scored, units: numberUnits(table.unitStarts) }, kept);
	if (weightedBy === "rows") return { ...rows, groups };
	return { ...rows, groups, weights: weighUnitsEqually(rows.units!) };
}

/** Returns the fields of a result that say what was measured. */
export function describeEvaluation({
	source: { predicts, outcomeColumn },
	by,
	weightedBy,
}: Evaluation): Pick<
	ModelPerformance,
	"kind" | "task" | "outcome" | "positiveClass" | "ranksOnly" | "by" | "weightedBy"
> {
	const classifier = predicts.task === "classification" ? predicts : undefined;
	return {
		kind: "model_performance",
		task: predicts.task,
		outcome: outcomeColumn,
		...(classifier?.classes.length === 2 && { positiveClass: classifier.classes[1]! }),
		...(classifier?.ranksOnly && { ranksOnly: true }),
		...(by && { by: by.name }),
		...(weightedBy && { weightedBy }),
	};
}

/** Names the classes, and calls the units persons if they are. */
export function nameFigures(
	{ source: { predicts }, hasPersons }: Evaluation,
	{ records, units, classes, withheld, ...rest }: GuardedPerformance,
): Figures {
	const names = predicts.task === "classification" ? predicts.classes : [];
	return {
		records,
		...(hasPersons && { persons: units }),
		...rest,
		...(classes && { classes: classes.map((one, at) => ({ name: names[at]!, ...one })) }),
		...(withheld && { suppressed: withheld }),
	};
}
