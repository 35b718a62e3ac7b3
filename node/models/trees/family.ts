/** Explainable boosting machines and boosted trees. */

import { tableOf } from "#src/techniques/trees/job/table.ts";
import type { ResolvedTreeJob } from "#src/techniques/trees/job/treeJob.ts";
import { summaryIn } from "#src/techniques/trees/state/treeState.ts";
import { treeFormats } from "../../api/jobs/modelFormats.ts";
import type { ModelFamily } from "../family.ts";
import { WorkerModel } from "../workerModel.ts";

export const treeFamily: ModelFamily<ResolvedTreeJob> = {
	name: "trees",
	open: (source, options) =>
		new WorkerModel({ family: "trees", formats: treeFormats, identify: summaryIn }, source, options),
	describe: (spec) => ({ task: tableOf(spec).task, isBinned: true }),
	loadTasks: async () => (await import("./treeTasks.ts")).performOnTrees,
};
