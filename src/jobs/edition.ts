/**
 * The edition of a signed job, which selects all corrections that version 0.5 makes to what participants compute together.
 * It is not a setting. The submitter's node writes it, whatever the job file says. A job
 * without it is computed exactly as version 0.4.0 computes it. Studies have `revision` instead.
 */
import { z } from "zod";

const EDITION = 5;

export interface WithEdition {
	readonly edition?: typeof EDITION | undefined;
}

// A default in the schema would change the hash of stored jobs.
export const editionField = {
	edition: z.literal(EDITION).optional().meta({
		readOnly: true,
		description: "Set by the submitting node. A value in a job file is replaced.",
	}),
};

export function isEdition5({ edition }: WithEdition): boolean {
	return edition === EDITION;
}

/** Returns a new job with the current edition. */
export function stampEdition<Spec extends WithEdition>(spec: Spec): Spec {
	return { ...spec, edition: EDITION };
}
