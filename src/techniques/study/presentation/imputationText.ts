/** How a fit's notes and methods describe its imputation. */
import { listText } from "#src/jobs/results/methods.ts";
import type { Fit } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import { type Imputing, imputingOf } from "../imputation/imputeKey.ts";
import { partText } from "./sizes.ts";
import type { Rules } from "./smallCells.ts";

export function imputationNotes({ imputation, coefficients }: Fit, rules: Rules): string[] {
	if (imputation === undefined) return [];
	const columns = imputation.columns.map(
		({ column, missing }) => `${missing === null ? "some" : partText(missing, rules)} of ${column}`,
	);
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
	const { sweeps, hasSettled } = imputation;
	const ending = hasSettled === undefined ? "" : hasSettled ? ", until convergence" : ", without convergence";
	const numbers =
		hasSettled === undefined
			? "predictive mean matching within each organization, or normal draws where it had few donors"
			: "linear regressions on the scale of the model's terms, with normal draws, or, for skewed columns and nonlinear terms where an organization had enough donors, local residual draws from 10 resampled donors";
	return `, after imputing ${listText(imputation.columns.map(({ column }) => column))} ${imputation.copies} times by chained equations (${sweeps} ${sweeps === 1 ? "iteration" : "iterations"} on ${listText(predictors)}${ending}, ${imputation.adjustsForSites ? "with an intercept for each" : "without a term for the"} organization; logistic regressions for categories and factors; for numbers, ${numbers}), and pooled the fits by Rubin's rules; the result has Monte Carlo error`;
}
