/** What a trainer's score measures. The node reads it as an accuracy or, for a regression, converts it to an error. */

/**
 * - `none`: the trainer has no score, and reports zeros.
 * - `hits`: each prediction is right or wrong, which says nothing about the size of a regression's errors.
 * - `graded`: each record scores up to 1.
 */
export type ScoreKind = (typeof KINDS)[number];
const KINDS = ["none", "hits", "graded"] as const;

/** Returns undefined if an answer to an evaluation does not say, as those of earlier packages do not. */
export function readScoreKind(answer: Readonly<Record<string, unknown>>): ScoreKind | undefined {
	return KINDS.find((kind) => kind === answer.scoreKind);
}

/** Whether such a score gives the accuracy or, for a regression, the mean error. */
export function measuresQuality(kind: ScoreKind, isRegression: boolean): boolean {
	return kind === "graded" || (kind === "hits" && !isRegression);
}
