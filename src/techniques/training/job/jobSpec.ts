/**
 * The job specification: what one training is, in the words of the YAML file that a data
 * scientist submits. Unknown keys are refused; every default is stated here; the resolved
 * specification (data set description filled in) is what every organization signs for.
 */
import { z } from "zod";
import { encodeCanonical } from "../../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../../crypto/error.ts";
import { hashFields } from "../../../../crypto/primitives/hash.ts";
import type { DatasetSchema } from "../../../data/schema.ts";
import {
	cohortSize,
	jobDescription,
	jobName,
	minimumSurvivors,
	phaseTimeoutMs,
} from "../../../jobs/commonKeys.ts";
import { described, describedData } from "../../../jobs/describedRecords.ts";
import { checkSpecification, readSpecification } from "../../../jobs/specificationText.ts";
import { sharedContradiction } from "../plan/sharedRounds.ts";
import { scheduleContradiction } from "../release/bufferedRounds.ts";
import { weighsAlike } from "../release/robustUpdate.ts";
import { robustnessContradiction, robustnessSchema } from "../robustness/robustnessChoice.ts";
import { selectionContradiction, selectionSchema } from "../selection/selectionChoice.ts";
import { cohortTreeContradiction } from "./cohortTreeChoice.ts";
import { compressionContradiction, compressionSchema } from "./compressionChoice.ts";
import { robustnessGap, robustnessOf, withRobustness } from "./defaultRobustness.ts";
import { gossipContradiction } from "./gossipChoice.ts";
import { modelChoiceSchema } from "./modelChoice.ts";
import { personalizationContradiction, personalizationSchema } from "./personalizationChoice.ts";
import { contradiction, privacySchema } from "./privacyChoice.ts";
import { withoutRetiredOptions } from "./retiredOptions.ts";
import { contributionTimeContradiction, contributionTimeoutMs } from "./scheduleChoice.ts";
import { statisticsContradiction } from "./statisticsChoice.ts";
import { trainingContradiction, trainingSchema } from "./trainingChoice.ts";

const aggregationSchema = z.strictObject({
	minimumSurvivors,
	cohortSize,
	phaseTimeoutMs,
	contributionTimeoutMs,
	updateNormBound: z
		.number()
		.positive()
		.max(1e6)
		.default(10)
		.describe("without record-level privacy: L2 bound that each site's update is clipped to"),
});

export const jobSpecSchema = z.strictObject({
	name: jobName,
	technique: z.literal("federated_learning"),
	description: jobDescription,
	data: describedData,
	model: modelChoiceSchema,
	training: trainingSchema,
	privacy: privacySchema,
	personalization: personalizationSchema
		.optional()
		.describe("models of the organizations' own beside the common one; they never leave their organization"),
	selection: selectionSchema
		.optional()
		.describe("who is asked to contribute to a round, drawn from the public beacon; without it everybody"),
	aggregation: aggregationSchema.prefault({}),
	compression: compressionSchema
		.optional()
		.describe("fewer bytes for the same sum: rotation, quantization, sparsification, sketches"),
	robustness: robustnessSchema
		.optional()
		.describe(
			"against participants that send wrong updates; without it norm_bound, with clientMomentum 0.9 for fedsgd and 0 for local steps, buffers and compression; none with distributed_gaussian, unless asked for",
		),
});

/** A job as submitted. */
export type JobSpec = z.infer<typeof jobSpecSchema>;
/** A job with its data description filled in: the thing that is hashed, signed and run. */
export type ResolvedJobSpec = JobSpec & { data: { description: DatasetSchema } };

/**
 * Parses a training job's file.
 * @param text the YAML (or JSON) text; `file` names it in errors.
 * @throws AlthingError `job.invalid_file` naming file, line, column, key and what is allowed, `job.invalid`
 */
export function parseJobSpec(text: string, file: string): JobSpec {
	return validated(readSpecification(text, file, jobSpecSchema), file);
}

/** Checks a training specification that arrived as an object over RPC. @throws AlthingError `job.invalid` */
export function checkJobSpec(value: unknown): JobSpec {
	const spec = checkSignedJobSpec(value);
	const replaced = withoutRetiredOptions(spec, "job");
	return replaced === undefined ? spec : validated(replaced.spec, "job");
}

/** One that somebody has signed, maybe under an earlier version: it stays as it is. @throws AlthingError `job.invalid` */
export function checkSignedJobSpec(value: unknown): JobSpec {
	return validated(checkSpecification(value, jobSpecSchema), "job");
}

/**
 * Rules between fields, with the robustness that a job without a choice may get.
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
		gossipContradiction(spec) ??
		trainingContradiction(training) ??
		statisticsContradiction(spec) ??
		scheduleContradiction(spec) ??
		contributionTimeContradiction(spec) ??
		cohortTreeContradiction({ ...spec, robustness }) ??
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

/**
 * Fills in the public data description, and what a job gets that names no robustness.
 * @param own this organization's description of the set, for a submitter who left it out
 * @throws AlthingError `job.unknown_data`
 */
export function resolveJobSpec(spec: JobSpec, own?: DatasetSchema): ResolvedJobSpec {
	return withRobustness(described(spec, own));
}

/** SHA-256 of the canonical encoding of a resolved specification. */
export function jobSpecHash(spec: ResolvedJobSpec): Uint8Array {
	return hashFields("althing/job-spec/1", encodeCanonical(spec as never));
}
