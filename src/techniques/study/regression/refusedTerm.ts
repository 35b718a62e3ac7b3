/** The refusal of one term of a formula, to which ../mixed/nearest.ts adds the nearest model that is allowed. */
import { AlthingError } from "../../../../crypto/error.ts";

/**
 * `site()`, `cluster()`, random intercepts that strata can replace, so many that `cluster()` can too, or a grouping that
 * nothing can.
 */
export type RefusedTerm = "site" | "errors" | "random" | "manyRandom" | "grouping";

export function refuseTerm(
	refusedTerm: RefusedTerm,
	reason: string,
	code: AlthingError["code"] = "study.disclosive",
): AlthingError {
	return new AlthingError(code, reason, { refusedTerm });
}
