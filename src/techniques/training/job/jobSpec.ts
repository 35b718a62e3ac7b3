/**
 * Parses, validates and resolves a training job. The resolved specification includes the dataset's schema and
 * is what every organization signs.
 */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { withMiddles } from "#src/data/features/middles.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { described } from "#src/jobs/keys/describedRecords.ts";
import { selectionContradiction } from "#src/jobs/keys/selectionChoice.ts";
import { checkSpecification } from "#src/jobs/specification.ts";
import { metricsContradiction } from "../evaluation/namedMetrics.ts";
import { clientMomentumOf, robustnessContradiction, weighsAlike } from "../robustness/robustnessChoice.ts";
import { findAdapterContradiction } from "./adapterChoice.ts";
import { automaticContradiction } from "./automaticChoice.ts";
import { buffersContradiction } from "./bufferChoice.ts";
import { compressionContradiction } from "./compressionChoice.ts";
import { robustnessGap, robustnessOf, sharedContradiction, withRobustness } from "./defaultRobustness.ts";
import { gossipContradiction } from "./gossipChoice.ts";
import { type JobSpec, jobFileSchema } from "./jobSchema.ts";
import { keepContradiction } from "./keepChoice.ts";
import { factorsContradiction } from "./learningRateFactors.ts";
import { loopContradiction } from "./loopChoice.ts";
import { sentCodeContradiction } from "./modelChoice.ts";
import { personalizationContradiction } from "./personalizationChoice.ts";
import { contradiction } from "./privacyChoice.ts";
import { refuseRemovedOptions } from "./removedOptions.ts";
import { contributionTimeContradiction, scheduleContradiction } from "./scheduleChoice.ts";
import { statisticsContradiction } from "./statisticsChoice.ts";
import { trainingContradiction } from "./trainingChoice.ts";
import { SURVIVAL_EVALUATION } from "./untunedJob.ts";

/** A job with its schema filled in. This is what is hashed, signed and run. */
export type ResolvedJobSpec = JobSpec & { data: { description: DatasetSchema } };

/**
 * Validates a new training job that arrived as an object.
 * @throws AlthingError `job.invalid`
 */
export function checkJobSpec(value: unknown): JobSpec {
	const spec = validated(checkSpecification(withMiddles(value), jobFileSchema), "job");
	refuseRemovedOptions(spec);
	return spec;
}

/**
 * Checks the rules between keys, taking the default robustness into account.
 * @param where names the job in errors
 * @throws AlthingError `job.invalid`
 */
export function validated(spec: JobSpec, where: string): JobSpec {
	const refuse = (message: string): never => {
		throw new AlthingError("job.invalid", `${where}: ${message}`, { where });
	};
	const { privacy, training, personalization, selection, compression } = spec;
	const robustness = robustnessOf(spec);
	const alike = privacy.mechanism !== "none" || weighsAlike({ robustness });
	const contradicts =
		findSurvivalContradiction(spec) ??
		loopContradiction(spec) ??
		sentCodeContradiction(spec) ??
		buffersContradiction(spec) ??
		findAdapterContradiction(spec) ??
		gossipContradiction(spec) ??
		trainingContradiction(training) ??
		statisticsContradiction(spec) ??
		factorsContradiction(spec) ??
		metricsContradiction(spec) ??
		keepContradiction(spec) ??
		automaticContradiction(spec, privacy.mechanism === "none" ? clientMomentumOf({ robustness }) : 0) ??
		scheduleContradiction(spec) ??
		contributionTimeContradiction(spec) ??
		(personalization && personalizationContradiction(personalization, training, privacy)) ??
		contradiction(privacy, training) ??
		(selection === undefined ? undefined : selectionContradiction(selection, privacy, spec)) ??
		(compression === undefined
			? undefined
			: compressionContradiction(compression, privacy, training, personalization, alike)) ??
		(robustness === undefined ? undefined : robustnessContradiction(robustness, privacy)) ??
		robustnessGap(spec) ??
		sharedContradiction(spec);
	if (contradicts !== undefined) refuse(contradicts);
	return spec;
}

function findSurvivalContradiction({ data, model, training }: JobSpec): string | undefined {
	if (data.time === undefined) return undefined;
	if (model.kind !== "additive")
		return `model.kind ${model.kind} cannot predict a time to an event. Use model.kind additive.`;
	const keys = Object.keys(SURVIVAL_EVALUATION) as (keyof typeof SURVIVAL_EVALUATION)[];
	const changed = keys.find((key) => training[key] !== SURVIVAL_EVALUATION[key]);
	return changed && `a survival model is evaluated once, by its concordance. Remove training.${changed}.`;
}

/**
 * Fills in the dataset's schema and the default robustness.
 * @param own this organization's schema of the dataset, for a job that states none
 * @throws AlthingError `job.unknown_data`, `job.invalid`
 */
export function resolveJobSpec(spec: JobSpec, own?: DatasetSchema): ResolvedJobSpec {
	const resolved = withRobustness(described(spec, own));
	// Only the schema tells whether the test set has an accuracy or an error.
	const conflict = keepContradiction(resolved);
	if (conflict !== undefined) throw new AlthingError("job.invalid", `job: ${conflict}`, { where: "job" });
	return resolved;
}

/** SHA-256 of the canonical encoding of a resolved specification. */
export function jobSpecHash(spec: ResolvedJobSpec): Uint8Array {
	return hashFields("althing/job-spec/1", encodeCanonical(spec as never));
}
