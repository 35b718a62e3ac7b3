/** The list of programs that run under secret sharing. */

import { largestGroupsUnderMpc, largestSiteUnderMpc } from "./garbled/programs/secretShared.ts";
import type { Program } from "./program.ts";
import { correlation } from "./programs/regression/correlation.ts";
import { linearRegression } from "./programs/regression/linearRegression.ts";
import { groupBy, histogram } from "./programs/statistics/groupBy.ts";
import { mean, variance } from "./programs/statistics/mean.ts";
import { quantiles } from "./programs/statistics/quantiles.ts";
import { sum } from "./programs/statistics/sum.ts";
import { survival } from "./programs/survival/survival.ts";
import { logisticRegression } from "./programs/training/logisticRegression.ts";
import { perceptron } from "./programs/training/perceptron.ts";
import { scoring } from "./programs/training/scoring.ts";

export const ALL_PROGRAMS: readonly Program[] = [
	sum,
	mean,
	variance,
	histogram,
	groupBy,
	quantiles,
	largestSiteUnderMpc,
	largestGroupsUnderMpc,
	correlation,
	survival,
	linearRegression,
	logisticRegression,
	perceptron,
	scoring,
];
