/** How a fit's notes and methods describe its imputation. */
import { listText } from "../../../jobs/results/methods.ts";
import type { Fit } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import { type Imputing, imputingOf } from "../imputation/imputeKey.ts";
import { countText } from "./numbers.ts";

export function imputationNotes({ imputation, coefficients }: Fit): string[] {
	if (imputation === undefined) return [];
	const columns = imputation.columns.map(({ column, missing }) => `${countText(missing)} of ${column}`);
	const largest = Math.max(...coefficients.map(({ missingInformation = 0 }) => missingInformation));
	return [
		`Imputed values: ${listText(columns)}. Rubin's rules pool ${imputation.copies} fits, and the intervals use Student's t with Barnard and Rubin's degrees of freedom. The largest fraction of missing information is ${Math.round(100 * largest)}%${100 * largest > imputation.copies ? ", so more copies would make the result more stable" : ""}.`,
	];
}

/** Returns the end of a sentence about the fit, or nothing. */
export function imputationMethod(
	{ imputation }: Pick<Fit, "imputation">,
	spec: AnalysisSpec & Imputing,
): string {
	if (imputation === undefined) return "";
	const predictors = ["the model's columns", "its outcome", ...(imputingOf(spec)?.auxiliary ?? [])];
	return `, after imputing ${listText(imputation.columns.map(({ column }) => column))} ${imputation.copies} times by chained equations (${imputation.sweeps} iterations on ${listText(predictors)}, ${imputation.adjustsForSites ? "with an intercept for each" : "without a term for the"} organization; logistic regressions for categories and factors; for numbers, predictive mean matching within each organization, or normal draws where it had few donors), and pooled the fits by Rubin's rules; the result has Monte Carlo error`;
}
