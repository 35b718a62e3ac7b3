/** The warnings of an imputed fit. */
import type { AnswerWarning } from "../../../jobs/results/answerWarnings.ts";
import { listText } from "../../../jobs/results/methods.ts";
import type { Completed } from "./chain.ts";
import { MAX_SWEEPS } from "./imputeKey.ts";
import type { Survey } from "./survey.ts";

export const NOTHING_IMPUTED: AnswerWarning = {
	code: "study.not_imputed",
	message: "No value was imputed, so this is the fit of the complete records.",
};

export function unsettledWarnings({ sweeps, unsettled }: Completed): AnswerWarning[] {
	if (unsettled.length === 0) return [];
	const more = Math.min(MAX_SWEEPS, Math.max(50, 3 * sweeps));
	const advice = sweeps < MAX_SWEEPS ? `Set \`impute.maxSweeps\` to ${more}, or leave` : "Leave";
	const message = `The imputation of ${quoted(unsettled)} had not converged at its limit of ${sweeps} sweeps, so the estimates may be biased and the intervals too narrow. ${advice} out a column that the others nearly determine, or that is rarely recorded with them.`;
	return [{ code: "study.imputation_unsettled", message }];
}

/** Warns of the terms that the imputation models lack. Those of a complete column bias the imputed ones too. */
export function curvedTermWarnings({ variables, pool }: Survey): AnswerWarning[] {
	const interactions = pool.design.terms.filter(
		({ columns, label }) => columns.length > 1 && label.includes(":"),
	);
	const curved = variables.filter(({ column, levels, scale }) =>
		levels ? interactions.some(({ columns }) => columns.includes(column.name)) : !scale.isLinear,
	);
	if (curved.length === 0) return [];
	const message = `The model has an interaction, spline, threshold or other curve in ${quoted(curved.map(({ column }) => column.name))}, which the imputation lacks. Such terms and those of the imputed columns can be biased, usually toward 0. Compare them with a fit of the complete records.`;
	return [{ code: "study.imputed_curve", message }];
}

function quoted(names: readonly string[]): string {
	return listText(names.map((name) => `"${name}"`));
}
