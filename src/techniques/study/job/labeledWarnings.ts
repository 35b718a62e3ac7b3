/** The list of warnings at the top of a study's answer, which repeats those of its analyses. */

import { type AnswerWarning, warningsField } from "#src/jobs/results/answerWarnings.ts";
import { readAnalysisIndex } from "#src/jobs/stored/studyAnswers.ts";
import {
	type AnalysisAnswer,
	type AnalysisResult,
	HELD,
	type StudyAnswer,
	type StudyWarning,
} from "../contract/answer.ts";
import { distinctBy } from "../contract/lists.ts";
import { describeFinding } from "../findings/shared.ts";
import { analysisLabel } from "./analysisText.ts";

export function listOwnWarnings({ warnings }: AnalysisResult): AnswerWarning[] {
	const described = warnings.map((one) => ({ code: one.code, message: describeFinding(one) }));
	return distinctBy(described, ({ message }) => message);
}

/** Returns the warnings that are about the whole job. */
export function listGeneralWarnings({ warnings = [] }: StudyAnswer): StudyWarning[] {
	return warnings.filter((warning) => readAnalysisIndex(warning) === undefined);
}

/** Lists the general warnings, and then the warnings and refusals of the answer's analyses. */
export function withLabeledWarnings(answer: StudyAnswer): StudyAnswer {
	const { warnings: _, ...rest } = answer;
	return {
		...rest,
		...warningsField([...listGeneralWarnings(answer), ...answer.analyses.flatMap(labelWarnings)]),
	};
}

function labelWarnings(answer: AnalysisAnswer, analysis: number): StudyWarning[] {
	const label = analysisLabel(answer, analysis);
	if (!("refused" in answer))
		return listOwnWarnings(answer).map(({ code, message }) => ({
			code,
			message: `${label}: ${message}`,
			analysis,
		}));

	const { code } = answer.refused;
	const outcome = code === HELD ? "has no result" : "was refused";
	return [{ code, message: `${label} ${outcome}: ${describeFinding(answer.refused)}`, analysis }];
}
