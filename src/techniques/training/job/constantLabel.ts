import { AlthingError } from "#crypto/error.ts";

/**
 * Ends a training of any family once its released sums show that it can learn only a constant.
 * @param label its column, if the label is known to be the cause
 */
export function refuseConstant(label?: string): AlthingError {
	const cause = label ? `nearly all values of "${label}"` : "no feature varies or nearly all labels";
	return new AlthingError(
		"training.constant_label",
		`The model would predict a constant, because ${cause} are equal. Check the columns, their bounds and the cohort. If privacy noise hides the few labels that differ, use more records or a larger epsilon, or use --derive to compute a yes-or-no label that says whether the value is the usual one.`,
	);
}
