/** Which jobs evaluate their models without a cap, and what that reveals. uncappedEvaluation.ts has the sums. */
import { isEdition5, type WithEdition } from "#src/jobs/edition.ts";

interface Job extends WithEdition {
	readonly privacy: { readonly mechanism: string };
}

/** Only noise needs a bound on what one record adds to a metric. Jobs of earlier editions have one nevertheless. */
export function isUncapped(spec: Job): boolean {
	return isEdition5(spec) && spec.privacy.mechanism === "none";
}

/** Returns the clause that such a job adds to the disclosure of its test set metrics; empty for any other job. */
export function describeUncappedSums(spec: Job): string {
	if (!isUncapped(spec)) return "";
	return "; no record's value is capped, so an extreme one can stand out; these sums are added in pieces, whose totals depend on how the sums are split among the participants; also the number of participants at which a metric is missing or not finite and, for the final model, the sums of the values' squares";
}
