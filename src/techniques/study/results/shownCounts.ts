import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { restoreFacts } from "#src/jobs/stored/studyAnswers.ts";
import { withoutSmallCounts } from "../cohort/countedWarnings.ts";
import type { AnalysisAnswer, AnalysisResult } from "../contract/answer.ts";
import { describeFinding } from "../findings/shared.ts";
import { kindOf } from "../job/analyses.ts";
import { dropRepeatedWarnings } from "../job/labeledWarnings.ts";
import { type Context, countsText } from "../presentation/context.ts";
import { hasFewDropped, shownEvents } from "../presentation/smallCells.ts";

/** Returns a result's warnings as sentences, which are written after the small counts are removed. */
export function listShownWarnings(result: AnalysisResult, setting: Context["setting"]): AnswerWarning[] {
	const warnings = result.warnings.map(restoreFacts);
	return dropRepeatedWarnings(
		withoutSmallCounts({ ...result, warnings }, setting).map((one) => ({
			code: one.code,
			message: describeFinding(one),
		})),
	);
}

/** Returns the fields that the tables hide, apart from the size. */
export function hiddenFields(result: AnalysisResult, context: Context): Record<string, unknown> {
	const hidesEvents = "events" in result && shownEvents(result, context) === null;
	const hidesDropped = hasFewDropped(result, context) || context.flowTexts?.incomplete !== undefined;
	return {
		...(hidesDropped && { dropped: null }),
		...(hidesEvents && { events: null }),
		...kindOf(result).smallCells.hideFields(result, context),
	};
}

/** Returns the fields that replace the answer's in a frame. */
export function shownFields(result: AnalysisResult, context: Context): Record<string, unknown> {
	return {
		countsText: countsText(result, context),
		warnings: listShownWarnings(result, context.setting),
		...hiddenFields(result, context),
		...(context.countsOnlyPersons && { records: null }),
		...(context.size && { records: null, persons: null }),
	};
}

/** Removes the numbers that would restate a size for which a range stands. */
export function withoutSize(answer: AnalysisAnswer, { size }: Context): AnalysisAnswer {
	if (!size || "refused" in answer) return answer;
	return kindOf(answer).smallCells.hideSize?.(answer) ?? answer;
}
