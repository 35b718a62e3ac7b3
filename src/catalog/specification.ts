/**
 * What can be proposed to a federation. The technique decides which keys a job file has; the resolved
 * specification is what every organization signs.
 */
import { z } from "zod";
import type { DatasetSchema } from "../data/schema.ts";
import { checkSpecification, readSpecification } from "../jobs/specificationText.ts";
import type { Specification } from "../jobs/technique.ts";
import { ALL_TECHNIQUES } from "./allTechniques.ts";
import { techniqueNames, techniqueOf } from "./techniques.ts";

/** With its data description filled in: what every organization signs. */
export type ResolvedSpecification = Specification;

const techniqueSchema = z.looseObject({
	technique: z.enum(techniqueNames, {
		error: ({ input }) =>
			`${input === undefined ? "is missing" : `unknown technique "${input}"`}; allowed: ${techniqueNames.join(", ")}`,
	}),
});

/**
 * The keys of a job file that select its schema. Their keywords are listed so that the reader recognizes them in any
 * capitals; the technique's own schema checks all other values.
 */
export const jobHeadSchema = techniqueSchema.extend({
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
 * A job's file, of any technique, written for this version or an earlier one.
 * @param onNote is told what the job is proposed as, where it asks for something that has been replaced
 * @throws AlthingError `job.invalid_file` naming file, line, column and key, `job.invalid`
 */
export function parseAnyJob(text: string, file: string, onNote?: (note: string) => void): Specification {
	const technique = techniqueOf(readSpecification(text, file, jobHeadSchema));
	return inThisVersion(
		technique.validated(readSpecification(text, file, technique.schema), file),
		file,
		onNote,
	);
}

/** The same for a job that is proposed over RPC. @throws AlthingError `job.invalid` */
export function checkAnyJob(value: unknown, onNote?: (note: string) => void): Specification {
	return inThisVersion(checkSignedJob(value), "job", onNote);
}

/** A job that somebody has signed, maybe under an earlier version: it stays as it is. @throws AlthingError `job.invalid` */
export function checkSignedJob(value: unknown): Specification {
	const technique = techniqueOf(checkSpecification(value, techniqueSchema));
	return technique.validated(checkSpecification(value, technique.schema), "job");
}

function inThisVersion(spec: Specification, where: string, onNote?: (note: string) => void): Specification {
	const technique = techniqueOf(spec);
	const replaced = technique.replaced?.(spec, where);
	if (replaced === undefined) return spec;
	onNote?.(replaced.note);
	return technique.validated(replaced.spec, where);
}

/**
 * Fills in what is not in the file, the description of the records above all.
 * @param own this organization's description of the set, for a submitter who left it out
 * @throws AlthingError `job.unknown_data`, `job.model_mismatch`
 */
export function resolveSpecification(spec: Specification, own?: DatasetSchema): ResolvedSpecification {
	return techniqueOf(spec).resolved(spec, own);
}

/** SHA-256 of the canonical encoding of a resolved specification. */
export function specificationHash(spec: ResolvedSpecification): Uint8Array {
	return techniqueOf(spec).hash(spec);
}
