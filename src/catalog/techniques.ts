/** Looks up the technique of a job in the catalog. */
import { AlthingError } from "../../crypto/error.ts";
import type { Disclosure } from "../jobs/disclosure.ts";
import type { Specification } from "../jobs/specification.ts";
import type { Technique } from "../jobs/technique.ts";
import type { JobTraits } from "../jobs/traits.ts";
import { ALL_TECHNIQUES } from "./allTechniques.ts";

export const techniqueNames = [...new Set(ALL_TECHNIQUES.map(({ name }) => name))];

/**
 * Returns the technique that runs a job, by its name and the kind of its model.
 * @throws AlthingError `job.invalid` for an unknown name
 */
export function techniqueOf({ technique, model }: { technique: string; model?: unknown }): Technique {
	const kind = (model as { kind?: unknown } | null | undefined)?.kind;
	const named = ALL_TECHNIQUES.filter(({ name }) => name === technique);
	const found =
		named.find(({ modelKinds }) => modelKinds?.some((known) => known === kind)) ??
		named.find(({ modelKinds }) => modelKinds === undefined);
	if (found !== undefined) return found;
	throw new AlthingError("job.invalid", `This version does not support the technique ${technique}.`, {
		technique,
	});
}

/** A job that is about to be proposed, with the defaults that signed jobs do not get. */
export function asProposed(spec: Specification): Specification {
	return techniqueOf(spec).proposed?.(spec) ?? spec;
}

export function traitsOf(spec: Specification): JobTraits {
	return techniqueOf(spec).traits(spec);
}

/** The disclosure statement of a resolved job: the one source for approvals, reports and the replay audit. */
export function disclosureOf(spec: Specification): Disclosure {
	return techniqueOf(spec).disclosure(spec);
}
