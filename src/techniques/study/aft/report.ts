/** The figures and tidy rows of an accelerated failure time model. */
import type { KindReport } from "../contract/presentation.ts";
import { eventRows, fitRows } from "../presentation/commonRows.ts";
import { forestFigures } from "../presentation/fitFigures.ts";
import type { AftFit } from "./aft.ts";
import { estimateScale, withoutScale } from "./section.ts";

export const aftReport: KindReport<AftFit> = {
	rows: (fit) => [
		...fitRows(fit),
		{ quantity: "scale", estimate: fit.scale, ...estimateScale(fit), note: fit.distribution },
		...eventRows(fit.eventLevel),
	],
	figures: (fit, context) => forestFigures(withoutScale(fit), context),
};
