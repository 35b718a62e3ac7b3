/**
 * Applies the rules for small cells to all analyses of a study together. The RPC, the SDKs, reports and model cards get
 * only what this returns, so none of them hides anything itself.
 */
import { restoreFacts } from "#src/jobs/stored/studyAnswers.ts";
import { withoutSmallCounts } from "../cohort/countedWarnings.ts";
import { type AnalysisAnswer, type AnalysisResult, type CohortFlow, HELD } from "../contract/answer.ts";
import type { Rules } from "../contract/printedCounts.ts";
import { kindOf } from "../job/analyses.ts";
import { recallSetting } from "../job/storedSetting.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { type BoundedTotals, boundTotals } from "../presentation/printedTotals.ts";
import { boundOnExcluded, hasFewDropped, isFewDropped, shownEvents } from "../presentation/smallCells.ts";
import { restoreSetting } from "../recoding/computedColumns.ts";
import { coarsenParts } from "./coarseParts.ts";
import { findNearFits } from "./nearFits.ts";
import { roundFit } from "./roundedFit.ts";

/**
 * Returns the analyses without their small counts, and without the counts and means from which one could be subtracted.
 * @param earlier the analyses that a part of the study has shown, which keep what it showed
 */
export function gateAnalyses(
	job: ResolvedStudyJob,
	analyses: readonly AnalysisAnswer[],
	earlier: readonly number[],
): AnalysisAnswer[] {
	const common = { setting: recallSetting(job), isPrivate: job.privacy.mechanism !== "none" };
	const results = analyses.map((one) => ("refused" in one ? undefined : one));
	const settings = job.analyses.map((spec, at) => restoreSetting(common.setting, spec, results[at] ?? {}));
	const counts = results.map(
		(one, at) => one && kindOf(one).smallCells.listCounts(one, { ...common, setting: settings[at]! }),
	);
	const totals = boundTotals(analyses, job.analyses, counts, earlier, common);
	const nearFits = findNearFits(results, job.analyses, earlier, common);

	// A Table 1 that is still held may hide anything.
	const isEarly =
		job.partOf !== undefined || analyses.some((one) => "refused" in one && one.refused.code === HELD);
	const listHidden = (field: "hiddenColumns" | "hiddenMissing") =>
		isEarly
			? [...new Set(settings.flatMap(({ columns }) => columns.map(({ name }) => name)))]
			: counts.flatMap((one) => one?.cells?.[field] ?? []);
	const study = {
		...common,
		hasOthers: isEarly || job.analyses.length > 1,
		hasNearSets: isEarly || totals.some(({ bounds }) => bounds.size !== undefined),
		hiddenColumns: listHidden("hiddenColumns"),
		hiddenMissing: listHidden("hiddenMissing"),
	};

	return results.map((result, at) => {
		if (result === undefined) return analyses[at]!;
		const { bounds, middles } = totals[at]!;
		const sample = bounds.size && results.findIndex((one) => one?.records === result.records);
		const rules = {
			...study,
			...bounds,
			setting: settings[at]!,
			externalRecords: counts[at]!.externalRecords,
		};
		const gated = gateResult(result, rules, middles);
		const shown = nearFits.has(at) ? roundFit(gated, nearFits.get(at)!) : gated;
		return { ...shown, bounds: { ...bounds, ...(bounds.size && { sample }) } };
	}) as AnalysisAnswer[];
}

function gateResult(result: AnalysisResult, rules: Rules, middles: BoundedTotals["middles"]): object {
	const hideWarnings = (stored: AnalysisResult["warnings"]) =>
		withoutSmallCounts({ ...result, warnings: stored.map(restoreFacts) }, rules);
	if (rules.isPrivate) return { ...result, warnings: hideWarnings(result.warnings) };

	const own = kindOf(result).smallCells.hideFields(result, rules);
	const records = middles.records ?? result.records;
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
