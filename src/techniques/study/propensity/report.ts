/** The balance plot and the tidy rows of a propensity model. */

import { BALANCE_THRESHOLD, balancePlots } from "#src/charts/balancePlot.ts";
import { type Figure, pagedFigures } from "#src/charts/figure.ts";
import type { Propensity } from "../contract/answer.ts";
import type { KindReport } from "../contract/presentation.ts";
import { eventRows, fieldRows, fitRows } from "../presentation/commonRows.ts";
import type { Context } from "../presentation/context.ts";
import { termLabeler } from "../presentation/termRows.ts";

export const propensityReport: KindReport<Propensity> = {
	rows: (fit) => [
		...fitRows(fit),
		...fit.groups.flatMap((one) => fieldRows(one, ["records", "effectiveRecords"], { group: one.group })),
		...fit.balance.flatMap(({ term, before, after }) => [
			{ quantity: "differenceBeforeWeighting", term, estimate: before },
			{ quantity: "differenceAfterWeighting", term, estimate: after },
		]),
		...eventRows(fit.groups[1]?.group),
	],
	figures: balanceFigures,
};

function balanceFigures(fit: Propensity, context: Context): Figure[] {
	const labelOfTerm = termLabeler(fit, context);
	const rows = fit.balance.map(({ term, before, after }) => ({ label: labelOfTerm(term), before, after }));
	const caption = `The dashed line is the conventional threshold of ${BALANCE_THRESHOLD}.`;
	return pagedFigures("Covariate balance", caption, balancePlots(rows));
}
