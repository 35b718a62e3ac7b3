/** Recognizes a job that trains boosted splines. */
import { SPLINE_KIND } from "../../training/job/exactTraining.ts";
import type { SplineJob } from "./splineJob.ts";

/** Whether a validated job trains boosted splines, in a federation or alone. */
export function isSplineJob<Spec extends { technique: string; model?: unknown }>(
	spec: Spec,
): spec is Spec & SplineJob {
	return (spec.model as { kind?: unknown } | undefined)?.kind === SPLINE_KIND;
}
