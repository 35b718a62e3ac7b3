/** The figures and tidy rows of a proportional odds model. */
import type { KindReport } from "../contract/presentation.ts";
import { fitRows, testRows } from "../presentation/commonRows.ts";
import { forestFigures } from "../presentation/fitFigures.ts";
import type { OrdinalFit } from "./ordinal.ts";
import { splitThresholds } from "./section.ts";

export const ordinalReport: KindReport<OrdinalFit> = {
	rows(fit) {
		const slopes = splitThresholds(fit);
		const thresholds = slopes.thresholds.map(({ term, estimate, standardError, lower, upper }) => ({
			quantity: "threshold",
			term,
			estimate,
			standardError,
			lower,
			upper,
		}));
		const { terms = [], global } = fit.proportionalOdds ?? {};
		const quantity = "proportionalOddsTest";
		return [
			...fitRows(slopes),
			...thresholds,
			...terms.flatMap(({ term, test }) => testRows(test, term, quantity)),
			...testRows(global, undefined, quantity),
		];
	},
	figures: (fit, context) => forestFigures(splitThresholds(fit), context),
};
