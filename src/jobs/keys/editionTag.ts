/**
 * The key `edition` is a tag that selects no behavior. It is part of stored jobs' hashes, and src/jobs/stored reads from it
 * how their metrics were measured.
 */
import { z } from "zod";

const EDITION = 5;

// A default in the schema would change the hash of stored jobs.
export const editionField = {
	edition: z.literal(EDITION).optional().meta({ readOnly: true, description: "Set by the submitting node." }),
};

export function addEditionTag<Spec extends object>(spec: Spec): Spec {
	return { ...spec, edition: EDITION };
}
