/**
 * Parses and resolves jobs of any technique. The technique determines the keys of a job file, and every
 * organization signs the resolved specification.
 */
import { z } from "zod";
import { withMiddles } from "../data/features/middles.ts";
import type { DatasetSchema } from "../data/schema.ts";
import { refuseCohortSize } from "../jobs/keys/cohortSize.ts";
import type { Specification } from "../jobs/specification.ts";
import { checkSpecification, readSpecification } from "../jobs/specification.ts";
import { isMapping } from "../yaml/schemaForms.ts";
import { ALL_TECHNIQUES, techniqueNames, techniqueOf } from "./techniques.ts";

/** A job with its dataset schema filled in, as every organization signs it. */
export type ResolvedSpecification = Specification;

/** Returns the technique that a job names. A job with a model may name none, and then trains in the federation. */
export function techniqueNamedBy(job: Readonly<Record<string, unknown>>): unknown {
	return job.technique === undefined && job.model !== undefined ? "federated_learning" : job.technique;
}

function withTechnique(job: unknown): unknown {
	return isMapping(job) ? { ...job, technique: techniqueNamedBy(job) } : job;
}

const namesTechnique = z.looseObject({ technique: z.enum(techniqueNames) });
const techniqueSchema = z.preprocess(withTechnique, namesTechnique);

const headKeys = namesTechnique.extend({
	protocol: z.union([z.literal("automatic"), z.unknown()]).optional(),
	model: z
		.union([
			z.looseObject({
				kind: z.enum(["trainer", ...ALL_TECHNIQUES.flatMap(({ modelKinds = [] }) => modelKinds)]),
			}),
			z.unknown(),
		])
		.optional(),
});

/**
 * The keys of a job file that select its schema. Their keywords are listed so that the reader recognizes them in any
 * capitals; the technique's own schema checks all other values.
 */
export const jobHeadSchema = z.preprocess(withTechnique, headKeys);

/**
 * Parses a job file of any technique.
 * @throws AlthingError `job.invalid_file` with the file, line, column and key; `job.invalid`
 */
export function parseAnyJob(text: string, file: string): Specification {
	const technique = techniqueOf(readSpecification(text, file, jobHeadSchema));
	const spec = technique.validated(readSpecification(text, file, technique.schema), file);
	refuseCohortSize(spec, file);
	technique.refuseRemovedOptions?.(spec, file);
	return spec;
}

/**
 * Checks a job that was submitted over RPC, as {@link parseAnyJob} checks a file.
 * @throws AlthingError `job.invalid`
 */
export function checkAnyJob(value: unknown): Specification {
	const spec = checkSignedJob(withMiddles(value));
	refuseCohortSize(spec);
	techniqueOf(spec).refuseRemovedOptions?.(spec, "job");
	return spec;
}

/**
 * Checks a signed job. It may be a stored one, so removed options are not refused.
 * @throws AlthingError `job.invalid`
 */
export function checkSignedJob(value: unknown): Specification {
	const technique = techniqueOf(checkSpecification(value, techniqueSchema));
	return technique.validated(checkSpecification(value, technique.schema), "job");
}

/**
 * Fills in what the file leaves out, above all the dataset schema.
 * @param own this organization's schema of the dataset, used if the submitter gave none
 * @throws AlthingError `job.unknown_data`, `job.model_mismatch`
 */
export function resolveSpecification(spec: Specification, own?: DatasetSchema): ResolvedSpecification {
	return techniqueOf(spec).resolved(spec, own);
}

/** SHA-256 of the canonical encoding of a resolved specification. */
export function specificationHash(spec: ResolvedSpecification): Uint8Array {
	return techniqueOf(spec).hash(spec);
}
