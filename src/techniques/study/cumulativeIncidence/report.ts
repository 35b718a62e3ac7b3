/** The figures and tidy rows of cumulative incidence curves. */

import type { Figure } from "#src/charts/figure.ts";
import type { CumulativeIncidence } from "../contract/answer.ts";
import type { KindReport, TidyRow } from "../contract/presentation.ts";
import { curveFigures } from "../kaplanMeier/report.ts";
import { COUNTS, fieldRows, pointRows, testRows } from "../presentation/commonRows.ts";
import type { Context } from "../presentation/context.ts";
import { pStatement } from "../presentation/numbers.ts";
import { observed } from "./section.ts";

export const cumulativeIncidenceReport: KindReport<CumulativeIncidence> = {
	rows: incidenceRows,
	figures: incidenceFigures,
};

function incidenceFigures(result: CumulativeIncidence, context: Context): Figure[] {
	return observed(result, context).flatMap(({ label, test, ...curves }) =>
		curveFigures(curves, context, {
			title: `Cumulative incidence of ${label}`,
			test: test && `Gray's test ${pStatement(test.pValue)}`,
			isIncidence: true,
		}),
	);
}

function incidenceRows(result: CumulativeIncidence): TidyRow[] {
	return result.causes.flatMap(({ cause, curves, test }) =>
		[
			...curves.flatMap((curve) => [
				...pointRows(curve, "incidence"),
				...fieldRows(curve, COUNTS, { group: curve.group }),
			]),
			...testRows(test),
		].map((row) => ({ ...row, level: cause })),
	);
}
