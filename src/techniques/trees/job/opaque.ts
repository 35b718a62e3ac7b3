/**
 * Creates and reads the tree-specific values that the `Technique` contract treats as opaque: histogram passes
 * and the job's model.
 */
import type { Passes } from "#src/jobs/passes.ts";
import type { JobModel } from "#src/jobs/traits.ts";
import type { ResolvedTreeJob } from "./treeJob.ts";

/** A pass computes the histograms of one round. */
export interface HistogramPasses {
	readonly kind: "histograms";
	readonly spec: ResolvedTreeJob;
}

export function histogramPasses(spec: ResolvedTreeJob): HistogramPasses {
	return { kind: "histograms", spec };
}

export function isHistogramPasses(passes: Passes): passes is HistogramPasses {
	return passes.kind === "histograms";
}

export function treeJobModel(spec: ResolvedTreeJob, parameters: () => number): JobModel {
	return { family: "trees", spec, parameters };
}
