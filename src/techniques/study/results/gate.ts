/**
 * Applies the rules for small cells to a study's analyses. The RPC, the SDKs, reports and model cards get only what this
 * returns, so none of them hides anything itself.
 */
import { restoreFacts } from "#src/jobs/stored/studyAnswers.ts";
import { withoutSmallCounts } from "../cohort/countedWarnings.ts";
import type { AnalysisAnswer, AnalysisResult, CohortFlow } from "../contract/answer.ts";
import type { Rules } from "../contract/printedCounts.ts";
import { kindOf } from "../job/analyses.ts";
import { recallSetting } from "../job/storedSetting.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import type { BoundedTotals } from "../presentation/printedTotals.ts";
import { boundOnExcluded, hasFewDropped, isFewDropped, shownEvents } from "../presentation/smallCells.ts";
import { restoreSetting } from "../recoding/computedColumns.ts";
import { coarsenParts } from "./coarseParts.ts";
import type { Comparisons } from "./comparisons.ts";
import { roundFit } from "./roundedFit.ts";

/** Returns the analyses without their small counts, and without the counts and means from which one could be subtracted. */
export function gateAnalyses(
	job: ResolvedStudyJob,
	analyses: readonly AnalysisAnswer[],
	comparisons: Comparisons,
): AnalysisAnswer[] {
	const [setting, isPrivate] = [recallSetting(job), job.privacy.mechanism !== "none"];
	return analyses.map((result, at) => {
		if ("refused" in result) return result;
		const { bounds, middles, rules, near } = comparisons[at]!;
		const sample =
			bounds.size && analyses.findIndex((one) => "records" in one && one.records === result.records);
		const own = {
			...rules,
			...bounds,
			isPrivate,
			setting: restoreSetting(setting, job.analyses[at]!, result),
		};
		const gated = gateResult(result, own, middles);
		const shown = near ? roundFit(gated, result, near, job.analyses[at]!) : gated;
		return { ...shown, bounds: { ...bounds, ...(bounds.size && { sample }) } };
	}) as AnalysisAnswer[];
}

function gateResult(result: AnalysisResult, rules: Rules, middles: BoundedTotals["middles"]): object {
	const hideWarnings = (stored: AnalysisResult["warnings"]) =>
		withoutSmallCounts({ ...result, warnings: stored.map(restoreFacts) }, rules);
	if (rules.isPrivate) return { ...result, warnings: hideWarnings(result.warnings) };

	const records = middles.records ?? result.records;
	const own = kindOf(result).smallCells.hideFields(result, { ...rules, shownRecords: records });
	const hidesDropped = hasFewDropped(result, rules) || rules.flowTexts?.incomplete !== undefined;
	const parts = { ...result, ...own, flow: undefined };
	return {
		...coarsenParts(parts, rules, { records, hidesDropped, hideWarnings }),
		...("events" in result && !("events" in own) && { events: middles.events ?? shownEvents(result, rules) }),
		...(result.flow && { flow: gateFlow(result.flow, rules) }),
	};
}

function gateFlow(flow: CohortFlow, rules: Rules): object {
	const { flowTexts } = rules;
	const dropped = flow.dropped.map((step, at) => {
		const moreThan = boundOnExcluded(step, rules);
		// A hidden step names only its first reason, because it has a record for each.
		if (moreThan !== undefined || isFewDropped(step, rules))
			return { reasons: step.reasons.slice(0, 1), records: null, ...(moreThan && { moreThan }) };
		return flowTexts?.dropped[at] ? { ...step, records: null } : step;
	});
	const hidesTotals = flowTexts !== undefined || dropped.some(({ records }) => records === null);
	return {
		...flow,
		...(hidesTotals && { records: null, selected: null }),
		exclusions: flow.exclusions.map((step, at) =>
			flowTexts?.exclusions[at] ? { ...step, records: null } : step,
		),
		dropped,
	};
}
