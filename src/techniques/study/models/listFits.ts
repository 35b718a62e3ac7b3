/** Finds the analyses of a study's answer that are models. */
import type { AnalysisAnswer, AnalysisResult, Fit, StudyAnswer } from "../contract/answer.ts";
import { kindOf } from "../job/analyses.ts";

export type ModelResult = AnalysisResult & Fit;

/** Whether an analysis has a result of a kind that predicts. */
export function isModelResult(answer: AnalysisAnswer): answer is ModelResult {
	return !("refused" in answer) && kindOf(answer).model !== undefined;
}

/** Returns why a fit cannot predict and what to do, in whole sentences. Undefined if it can. */
export function findObstacle(result: ModelResult): string | undefined {
	if (result.coefficients.some(({ estimate }) => estimate === null))
		return "The study withheld some of its coefficients, because the data or the noise cannot support them. Fit fewer terms, use more records or a larger epsilon, or run an exact study.";
	return kindOf(result).model!.findObstacle?.(result);
}

/** Returns the indices of the analyses that can predict. */
export function listUsableFits({ analyses }: Pick<StudyAnswer, "analyses">): number[] {
	return analyses.flatMap((one, index) =>
		isModelResult(one) && findObstacle(one) === undefined ? index : [],
	);
}
