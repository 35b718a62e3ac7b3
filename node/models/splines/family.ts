/** Boosted splines, the default model without noise. */

import type { ResolvedSplineJob } from "#src/techniques/boostedSplines/job/splineJob.ts";
import { LOCAL_TRAINING, SPLINE_KIND } from "#src/techniques/training/job/exactTraining.ts";
import { splineFormats } from "../../api/jobs/modelFormats.ts";
import type { ModelFamily } from "../family.ts";
import { WorkerModel } from "../workerModel.ts";
import { identifySplines } from "./identity.ts";

export const splineFamily: ModelFamily<ResolvedSplineJob> = {
	name: SPLINE_KIND,
	localTechnique: LOCAL_TRAINING,
	hasTestedFit: true,
	open: (source, options) =>
		new WorkerModel(
			{ family: SPLINE_KIND, formats: splineFormats, identify: identifySplines },
			source,
			options,
		),
	describe({ data }) {
		const { label } = data.description;
		const facts = { modelKind: SPLINE_KIND, isBinned: false };
		if (label.kind !== "class") return { ...facts, task: "regression" };
		return { ...facts, task: label.classes.length === 2 ? "binary" : "multiclass" };
	},
	loadTasks: async () => (await import("./splineTasks.ts")).performOnSplines,
};
