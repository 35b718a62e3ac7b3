/** Neural networks, regressions, additive models and the models of custom trainers. */

import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { monitoredMetric } from "#src/techniques/training/job/monitoredMetric.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import type { ModelFamily } from "../family.ts";
import { JobNetwork, type NetworkOptions } from "./jobNetwork.ts";

export const networkFamily: ModelFamily<ResolvedJobSpec, NetworkOptions> = {
	name: "network",
	open: (source, options) => new JobNetwork(source, options),
	describe: (spec) => ({ modelKind: spec.model.kind, task: modelOf(spec).task, isBinned: false }),
	monitor: monitoredMetric,
};
