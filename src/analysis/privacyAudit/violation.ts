/** Turns an audit that refutes a privacy claim into an error. */
import { AlthingError } from "#crypto/error.ts";
import type { TrainingAudit } from "./trainingAudit.ts";

/** The fields of an audit result that determine the verdict. */
type Verdict = Pick<
	TrainingAudit,
	"violated" | "claimedEpsilon" | "delta" | "epsilonLower" | "significance"
> & {
	readonly independent: Pick<TrainingAudit["independent"], "gaussianEpsilonLower">;
};

/** @throws AlthingError `audit.violation` with the measurements, if the claim is refuted */
export function requireNoViolation(audit: Verdict): void {
	if (!audit.violated) return;
	const { claimedEpsilon, delta, epsilonLower, significance, independent } = audit;
	const shown = Math.max(epsilonLower, independent.gaussianEpsilonLower);
	throw new AlthingError(
		"audit.violation",
		`The training leaks more than it claims: the claim is epsilon ${claimedEpsilon.toFixed(3)} at delta ${delta}, but the audit measures at least ${shown.toFixed(3)} (significance ${significance}). Do not release any model trained this way. Keep the job file and report the problem.`,
		{ claimedEpsilon, delta, epsilonLower, significance },
	);
}
