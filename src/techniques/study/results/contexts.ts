/** Decides, for all analyses of a study together, what each may print. */

import type { JobOutcome } from "#src/jobs/results/presentation.ts";
import { type AnalysisAnswer, HELD, type StudyAnswer } from "../contract/answer.ts";
import { kindOf } from "../job/analyses.ts";
import { findWeightSource } from "../job/kinds.ts";
import { readLabels } from "../job/labels.ts";
import { recallSetting } from "../job/storedSetting.ts";
import { boundsOf, type ResolvedStudyJob } from "../job/studyJob.ts";
import type { Context } from "../presentation/context.ts";
import { boundTotals } from "../presentation/printedTotals.ts";
import { restoreSetting } from "../recoding/computedColumns.ts";

/** Returns one context for each analysis. */
export function contextsOf(
	job: ResolvedStudyJob,
	{ analyses }: StudyAnswer,
	{ nameOf, earlier = [] }: Pick<JobOutcome, "nameOf" | "earlier">,
): Context[] {
	const setting = recallSetting(job);
	const rules = { setting, isPrivate: job.privacy.mechanism !== "none" };
	const labels = readLabels(job, setting);
	const settings = job.analyses.map((spec, at) => {
		const answer = analyses[at];
		return restoreSetting(setting, spec, answer === undefined || "refused" in answer ? {} : answer);
	});

	const counts = analyses.map((one, at) =>
		"refused" in one
			? undefined
			: kindOf(one).smallCells.listCounts(one, { ...rules, setting: settings[at] ?? setting }),
	);
	const bounds = boundTotals(analyses, job.analyses, counts, earlier, rules);

	// A Table 1 that is still held may hide anything.
	const isEarly =
		job.partOf !== undefined || analyses.some((one) => "refused" in one && one.refused.code === HELD);
	const listHidden = (field: "hiddenColumns" | "hiddenMissing") =>
		isEarly
			? [...new Set(settings.flatMap(({ columns }) => columns.map(({ name }) => name)))]
			: counts.flatMap((one) => one?.cells?.[field] ?? []);
	const [hiddenColumns, hiddenMissing] = [listHidden("hiddenColumns"), listHidden("hiddenMissing")];

	return job.analyses.map((spec, at) => ({
		...rules,
		setting: settings[at]!,
		...bounds[at],
		externalRecords: counts[at]?.externalRecords,
		hasOthers: isEarly || job.analyses.length > 1,
		hiddenColumns,
		hiddenMissing,
		spec,
		clusters: kindOf(spec).clusters,
		statesEvents: kindOf(spec).presentation.statesEvents === true,
		countsOnlyPersons:
			rules.isPrivate && setting.hasPersons && kindOf(spec).presentation.weighsPersonsEqually === true,
		hasPropensityWeights: findWeightSource(spec, job.analyses) !== undefined,
		rowsPerUnit: boundsOf(job)?.rowsPerPerson ?? 1,
		labels,
		nameOf,
	}));
}

export function inOrderOfNames(answer: AnalysisAnswer, context: Context): AnalysisAnswer {
	return "refused" in answer ? answer : (kindOf(answer).presentation.sortSites?.(answer, context) ?? answer);
}
