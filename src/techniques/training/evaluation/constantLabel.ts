import { AlthingError } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";

export function nameLabel({ label }: DatasetSchema): string {
	return "column" in label ? `the label "${label.column}"` : "the label";
}

/**
 * Ends a training of any family once its released sums show that it can learn only a constant.
 * @param subject what does not vary, such as the result of {@link nameLabel}
 */
export function refuseConstant(subject = "the label"): AlthingError {
	return new AlthingError(
		"training.constant_label",
		`The model would predict a constant, because nearly all values of ${subject} are equal. Check the columns, their bounds and the cohort. If privacy noise hides the few labels that differ, use more records or a larger epsilon, or use --derive to compute a yes-or-no label that says whether the value is the usual one.`,
	);
}
