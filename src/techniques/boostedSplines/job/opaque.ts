/** Recognizes jobs of boosted splines, and the values of theirs that the `Technique` contract treats as opaque. */
import type { JobModel } from "../../../jobs/traits.ts";
import { SPLINE_KIND } from "../../training/job/exactTraining.ts";
import type { ResolvedSplineJob, SplineJob } from "./splineJob.ts";

/** Whether a validated job trains boosted splines, in a federation or alone. */
export function isSplineJob<Spec extends { technique: string; model?: unknown }>(
	spec: Spec,
): spec is Spec & SplineJob {
	return (spec.model as { kind?: unknown } | undefined)?.kind === SPLINE_KIND;
}

/** Returns the job that trains a model, if the model is made of boosted splines. */
export function splineJobOf(model: JobModel | undefined): ResolvedSplineJob | undefined {
	return model?.family === SPLINE_KIND ? (model.spec as ResolvedSplineJob) : undefined;
}
