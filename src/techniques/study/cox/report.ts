/** The figures and tidy rows of a Cox model. */

import type { CoxFit } from "../contract/answer.ts";
import type { KindReport } from "../contract/presentation.ts";
import { eventRows, fitRows, testRows } from "../presentation/commonRows.ts";
import { forestFigures } from "../presentation/fitFigures.ts";

export const coxReport: KindReport<CoxFit> = {
	rows: (fit) => [
		...fitRows(fit),
		...eventRows(fit.eventLevel),
		...(fit.competing ?? []).map((level) => ({ quantity: "competingEvent", level })),
		...(fit.split?.terms ?? []).flatMap(({ term, test }) => testRows(test, term, "equalPeriodsTest")),
	],
	figures: forestFigures,
};
