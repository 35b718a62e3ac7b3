import { createHash } from "node:crypto";

const MAX_NAME_LENGTH = 63;

interface Question {
	readonly subject: string;
	readonly set: string;
	readonly isExact: boolean;
}

/**
 * Returns a job name such as `validate-44da1053ede7-r55-on-later-exact-9c1e`. Its last part is a digest of the study, which
 * tells apart validations that differ only in their subgroups, coefficients or other settings.
 */
export function nameValidation({ subject, set, isExact }: Question, study: object): string {
	const digest = createHash("sha256").update(JSON.stringify(study)).digest("hex").slice(0, 4);
	const ending = `-${isExact ? "exact" : "private"}-${digest}`;
	return `validate-${subject}-on-${set}`.slice(0, MAX_NAME_LENGTH - ending.length) + ending;
}
