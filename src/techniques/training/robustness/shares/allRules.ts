/** The robust aggregation rules that are available under MPC, and the number of participants that each supports. */
import type { SharedRuleName } from "../robustnessChoice.ts";
import { coordinateMedianSearch, MAX_VOTERS } from "./coordinateMedian.ts";
import { sharedMultiKrum } from "./multiKrum.ts";
import type { SharedRule } from "./sharedRule.ts";
import { sharedTrimmedMean } from "./trimmedMean.ts";

export const MAX_PARTICIPANTS: Readonly<Record<SharedRuleName, number>> = {
	coordinate_median: MAX_VOTERS,
	trimmed_mean: 16,
	multi_krum: 101,
};

export const SHARED_RULES: Readonly<Record<SharedRuleName, SharedRule>> = {
	coordinate_median: coordinateMedianSearch,
	trimmed_mean: sharedTrimmedMean,
	multi_krum: sharedMultiKrum,
};
