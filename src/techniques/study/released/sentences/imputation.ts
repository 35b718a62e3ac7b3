/** The sentences of revisions 1 to 4 about imputation. */
import { listText, quote, type ReleasedSentences } from "../wording.ts";

export const IMPUTATION_SENTENCES: ReleasedSentences = {
	"study.not_imputed/nothing": () => "No value was imputed, so this is the fit of the complete records.",
	"study.not_imputed/few_missing": ({ column, smallestCell }) =>
		`Fewer than ${smallestCell} records or persons lack "${column}". Imputing it could reveal them, so they were dropped.`,
	"study.imputation_unsettled": ({ columns, sweeps, advisedSweeps }) => {
		const advice =
			advisedSweeps === undefined ? "Leave" : `Set \`impute.maxSweeps\` to ${advisedSweeps}, or leave`;
		return `The imputation of ${listText(columns.map(quote))} had not converged at its limit of ${sweeps} sweeps, so the estimates may be biased and the intervals too narrow. ${advice} out a column that the others nearly determine, or that is rarely recorded with them.`;
	},
	"study.imputed_curve": ({ columns }) =>
		`The model has an interaction, spline, threshold or other curve in ${listText(columns.map(quote))}, which the imputation lacks. Such terms and those of the imputed columns can be biased, usually toward 0. Compare them with a fit of the complete records.`,
	"study.imputed_skew": ({ columns }) =>
		`The values of ${listText(columns.map(quote))} are skewed and the records that lack them differ from the others, so estimates can be off by a tenth or more, and intervals too narrow. If it suits the question, use a logarithm or square root that makes the values symmetric.`,
	"study.imputed_strong_effect": ({ columns }) =>
		`The model's effects are strong, and the imputation of ${listText(columns.map(quote))} only approximates them, so estimates can be biased toward 0 by more than their intervals allow for. Compare them with a fit of the complete records.`,
	"study.imputed_outside": () =>
		"A term cannot be computed from some imputed values, as when they have no logarithm. Compute the term in a derived column, which is then imputed itself.",
	"study.unsupported/streamed_persons": () =>
		"An organization streams this dataset, whose schema names a person, so its values cannot be imputed. Remove `impute`, or have that organization load the dataset into memory.",
	"study.unsupported/fixed_sweeps": () =>
		"The study imputes as builds without the capability `settled-imputation` do, which can bias its estimates. Upgrade the submitter's node, and submit the study again.",
};
