/** When accuracy misleads. The dashboard imports this file, so it imports nothing. */

/** An outcome is rare if the common class has more than this share. The Python and R packages use the same limit. */
const COMMON_SHARE = 0.8;

/** @param share of either class */
export function isRareOutcome(share: number): boolean {
	return Math.max(share, 1 - share) > COMMON_SHARE;
}

/**
 * Returns the sentence that goes with the accuracy on a rare outcome, or undefined if the outcome is not rare.
 * @param share of either class
 */
export function remarkOnAccuracy(share: number): string | undefined {
	if (!isRareOutcome(share)) return undefined;
	const percent = Number((100 * Math.min(1, Math.max(share, 1 - share))).toFixed(1));
	return `Accuracy is misleading for classes this imbalanced: always predicting the common class scores ${percent}%. Judge the model by its discrimination and calibration.`;
}
