/** The figures and tidy rows of a generalized linear model. */

import type { GlmFit } from "../contract/answer.ts";
import type { KindReport } from "../contract/presentation.ts";
import { eventRows, fitRows } from "../presentation/commonRows.ts";
import { listDispersionRows } from "../presentation/dispersionText.ts";
import { forestFigures } from "../presentation/fitFigures.ts";
import { clusterRows } from "./clusterSection.ts";
import { listComponentRows } from "./componentSection.ts";

export const glmReport: KindReport<GlmFit> = {
	rows: (fit, context) => [
		...fitRows(fit),
		...clusterRows(fit),
		...listComponentRows(fit, context),
		...(fit.theta ? [{ quantity: "theta", ...fit.theta }] : []),
		...listDispersionRows(fit, context),
		...eventRows(fit.eventLevel),
	],
	figures: forestFigures,
};
