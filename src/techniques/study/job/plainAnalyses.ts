/** What a study computes, for an approver without statistics. */
import { listText } from "#src/jobs/results/methods.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import { OUTCOME_COLUMN } from "../contract/predictions.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn } from "../formula/columns.ts";
import { parseFormula } from "../formula/parse.ts";
import { namesIn } from "../formula/syntax.ts";
import { formulaOfTerms } from "../mixed/clusterTerm.ts";
import { kindOf, settingOf } from "./analyses.ts";
import type { ResolvedStudyJob } from "./studyJob.ts";

type Analysis = AnalysisSpec & { readonly formula?: string };

/**
 * Such as "logistic regression of readmitted on age and bmi". Of several analyses, it gives only the methods.
 * @param columnsText words a list of columns. The submitter chose their names, so nothing else repeats them.
 */
export function plainAnalyses(job: ResolvedStudyJob, columnsText: (names: string[]) => string): string {
	const { analyses } = job;
	if (analyses.length > 1)
		return `${analyses.length} analyses: ${listText([...new Set(analyses.map(methodOf))])}`;

	const analysis = analyses[0]!;
	const setting = settingOf(job);
	const unselected = { ...analysis, where: undefined, onePerPerson: undefined, weights: undefined };
	const columns = kindOf(analysis).columns(unselected, setting);
	if (job.predictions !== undefined && columns.includes(OUTCOME_COLUMN))
		return `${methodOf(analysis)}, for a stored model that reads ${columnsText(job.predictions.columns)}`;

	const outcomes = outcomesOf(analysis, setting);
	const others = columns.filter((name) => !outcomes.includes(name));
	const lists = [outcomes, others].filter((names) => names.length > 0).map(columnsText);
	return `${methodOf(analysis)} of ${lists.join(" on ")}`;
}

function methodOf(analysis: Analysis): string {
	return kindOf(analysis).presentation.plainName(analysis);
}

function outcomesOf(analysis: Analysis, setting: StudySetting): string[] {
	const { formula } = analysis;
	if (formula === undefined) return [];

	const { response } = parseFormula(formulaOfTerms(formula, kindOf(analysis)));
	return [...new Set(namesIn(response).flatMap(({ name }) => findColumn(setting, name)?.name ?? []))];
}
