/** The sentences about imputation. They are in no certified state, so you can reword them. */
import { listText } from "#src/jobs/results/methods.ts";
import type { SharedSentences } from "../facts.ts";
import { quote } from "./quoting.ts";

export const IMPUTATION_SENTENCES = {
	"study.not_imputed/nothing": () => "No value was imputed, so this is a complete-case analysis.",
	"study.not_imputed/few_missing": ({ column, smallestCell }) =>
		`Fewer than ${smallestCell} records or persons have a missing value in "${column}". Imputing that column could reveal their data, so the records with a missing value in it were dropped.`,
	"study.imputation_unsettled": ({ columns, sweeps, advisedSweeps }) => {
		const advice =
			advisedSweeps === undefined ? "Leave" : `Set \`impute.maxSweeps\` to ${advisedSweeps}, or leave`;
		return `The imputation of ${listText(columns.map(quote))} had not converged at its limit of ${sweeps} sweeps, so the estimates may be biased and the intervals too narrow. ${advice} out a column that the others nearly determine, or that is rarely recorded with them.`;
	},
	"study.imputed_curve": ({ columns }) =>
		`The model has an interaction, spline, threshold or other nonlinear term in ${listText(columns.map(quote))}, which the imputation model does not include. The estimates for such terms and for the imputed columns can be biased, usually toward 0. Compare them with a complete-case analysis.`,
	"study.imputed_skew": ({ columns }) =>
		`The values of ${listText(columns.map(quote))} are skewed, and the records in which they are missing differ from the others, so estimates can be off by a tenth or more, and the intervals can be too narrow. If it suits your research question, use a logarithm or square root that makes the values symmetric.`,
	"study.imputed_strong_effect": ({ columns }) =>
		`The model's effects are strong, and the imputation of ${listText(columns.map(quote))} only approximates them, so estimates can be biased toward 0 by more than their intervals allow for. Compare them with a complete-case analysis.`,
	"study.imputed_outside": () =>
		"A term cannot be computed from some imputed values, for example because their logarithm is undefined. Compute the term in a derived column, which is then imputed itself.",
	"study.unsupported/streamed_persons": () =>
		"An organization streams this dataset, whose schema names a person, so its values cannot be imputed. Remove `impute`, or have that organization load the dataset into memory.",
} satisfies Partial<SharedSentences>;
