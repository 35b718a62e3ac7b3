/** What a trainer's score measures. The node reads it as an accuracy or, for a regression, converts it to an error. */

/**
 * - `none`: the trainer has no score, and reports zeros.
 * - `hits`: each prediction is right or wrong, which says nothing about the size of a regression's errors.
 * - `graded`: each record scores up to 1.
 * - `errors`: each record scores 1 minus half its error, which has a unit only with the bounds of a label.
 */
export type ScoreKind = (typeof KINDS)[number];
const KINDS = ["none", "hits", "graded", "errors"] as const;

/** Returns undefined if an answer to an evaluation does not say, as those of earlier packages do not. */
export function readScoreKind(answer: Readonly<Record<string, unknown>>): ScoreKind | undefined {
	return KINDS.find((kind) => kind === answer.scoreKind);
}

/** Whether such a score gives the accuracy or, for a regression, the mean error. */
export function measuresQuality(kind: ScoreKind, isRegression: boolean): boolean {
	return kind === "graded" || kind === (isRegression ? "errors" : "hits");
}

/**
 * Returns the answer to an evaluation without its score, unless the trainer states that it is an accuracy. This is for
 * a dataset without a label, where any other score would be reported as one.
 */
export function keepOnlyAccuracy<Facts extends Readonly<Record<string, unknown>>>(answer: Facts): Facts {
	if (answer.correct === undefined || measuresQuality(readScoreKind(answer) ?? "none", false)) return answer;
	const squares = answer.correctSquares !== undefined && { correctSquares: 0 };
	return { ...answer, correct: 0, ...squares, scoreKind: "none" };
}
