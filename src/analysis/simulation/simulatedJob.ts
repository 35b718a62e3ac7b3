/** Determines which jobs can be simulated in one process, and how many records they imply. */

import { AlthingError } from "#crypto/error.ts";
import { techniqueOf } from "../../catalog/techniques.ts";
import type { Specification } from "../../jobs/specification.ts";
import { isSplineJob } from "../../techniques/boostedSplines/job/opaque.ts";
import type { ResolvedJobSpec } from "../../techniques/training/job/jobSpec.ts";
import { recordRate } from "../../techniques/training/job/privacyChoice.ts";
import type { ResolvedTreeJob } from "../../techniques/trees/job/treeJob.ts";
import { isTreeJob } from "../../techniques/trees/job/treeKinds.ts";

/** A federated or single-organization training job. */
export type SimulatedJob = ResolvedJobSpec | ResolvedTreeJob;

export function trainsTrees(spec: SimulatedJob): spec is ResolvedTreeJob {
	return isTreeJob(spec);
}

/** Returns the first job key that cannot be simulated, if any. */
export function unsimulatedKey(job: Specification): string | undefined {
	if (!techniqueOf(job).trains) return `technique ${job.technique}`;
	if (isSplineJob(job)) return `model.kind ${job.model.kind}`;
	const spec = job as SimulatedJob;
	if (spec.data.time !== undefined) return "data.time";
	// Simulated records have no persons, and a result for rows would not hold for them.
	if ("unit" in spec.privacy && spec.privacy.unit === "person") return "privacy.unit person";
	if (spec.selection !== undefined) return "selection";
	if (trainsTrees(spec)) return undefined;
	const { model, training, personalization, robustness: { mode } = { mode: "none" } } = spec;
	if (model.kind === "trainer") return "model.kind trainer";
	if (model.start !== undefined) return "model.start";
	if (training.schedule !== "synchronous") return `training.schedule ${training.schedule}`;
	if (personalization !== undefined) return "personalization";
	return ["none", "norm_bound", "clear"].includes(mode) ? undefined : `robustness.mode ${mode}`;
}

/**
 * @param job a resolved specification
 * @throws AlthingError `analysis.unsupported`
 */
export function simulatedJob(job: Specification): SimulatedJob {
	const key = unsimulatedKey(job);
	if (key !== undefined) throw unsimulated(key);
	return job as SimulatedJob;
}

/** @param key as {@link unsimulatedKey} names it */
export function unsimulated(key: string): AlthingError {
	return new AlthingError(
		"analysis.unsupported",
		`A job with ${key} cannot be simulated. Simulations train one global model from scratch, on unrelated rows and with every participant in every round. Change that key, or run the job with \`althing testnet\`.`,
		{ key },
	);
}

/** Returns the total number of training records implied by the job's public batch size, if it has one. */
export function statedRecords(spec: SimulatedJob, sites: number): number | undefined {
	if (trainsTrees(spec)) return undefined;
	const { privacy, training } = spec;
	if (privacy.mechanism === "none" || privacy.unit === "client") return undefined;
	if (privacy.mechanism === "site_gaussian")
		return sites * Math.floor(training.localBatch / privacy.samplingRate);
	return training.expectedBatch && Math.floor(training.expectedBatch / recordRate(privacy));
}

/**
 * Returns the job with its public batch size fitted to this many training records. Gradient sums are divided
 * by that size.
 */
export function sizedFor(spec: SimulatedJob, trainingRecords: number, sites: number): SimulatedJob {
	const perSite = Math.ceil(trainingRecords / sites);
	if (trainsTrees(spec)) {
		const { maximumRecordsPerSite: cap } = spec.data;
		const maximumRecordsPerSite = typeof cap === "number" ? Math.max(cap, perSite) : perSite;
		return { ...spec, data: { ...spec.data, maximumRecordsPerSite } };
	}
	const { privacy, training } = spec;
	if (privacy.mechanism === "none" || privacy.unit === "client") return spec;
	const batch =
		privacy.mechanism === "site_gaussian"
			? { localBatch: Math.ceil(perSite * privacy.samplingRate) }
			: { expectedBatch: Math.ceil(trainingRecords * recordRate(privacy)) };
	return { ...spec, training: { ...training, ...batch } };
}
