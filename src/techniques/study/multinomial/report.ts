/** The figures and tidy rows of a multinomial logistic model. */
import type { KindReport } from "../contract/presentation.ts";
import { fitRows } from "../presentation/commonRows.ts";
import { forestFigures } from "../presentation/fitFigures.ts";
import { termTidyRows } from "../presentation/termSection.ts";
import type { MultinomialFit } from "./multinomial.ts";
import { listEquations } from "./section.ts";

/** The quantities that each level has. `group` names the level, because `level` is a term's own. */
const OF_LEVELS = ["coefficient", "oddsRatio", "splineEffect", "nonlinearityTest"];

export const multinomialReport: KindReport<MultinomialFit> = {
	rows: (fit, context) => [
		...listEquations(fit, context).flatMap(({ level, fit: own }) =>
			[...fitRows(own), ...termTidyRows(own as MultinomialFit)]
				.filter(({ quantity }) => OF_LEVELS.includes(quantity))
				.map((row) => ({ ...row, group: level })),
		),
		{ quantity: "reference", term: fit.outcome, level: fit.levels[0] },
		...fitRows({ ...fit, coefficients: [] }),
	],
	figures: (fit, context) =>
		listEquations(fit, context).flatMap(({ fit: own, comparison }) =>
			forestFigures(own, context).map((figure) => ({ ...figure, title: `${figure.title}: ${comparison}` })),
		),
};
