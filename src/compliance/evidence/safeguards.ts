/**
 * The safeguards of a job, as its technique stated them in the log. Entries of earlier releases lack these facts, so they
 * are derived from the names that those releases logged.
 */
import type { FactsOf } from "../../audit/entry.ts";
import type { Safeguard } from "../../audit/safeguards.ts";

type Proposal = FactsOf<"job.proposed">;

const EARLIER_HIDING_RUNS = ["mpc", "training_on_shares", "encryption", "psi", "psi_of_many"];
const EARLIER_TECHNIQUES = ["secure_mpc", "homomorphic_encryption"] as const;

export function safeguardsIn({
	safeguards,
	privacy,
	secureAggregation,
	technique,
}: Proposal): readonly Safeguard[] {
	return (
		safeguards ?? [
			...(privacy === undefined ? [] : ["differential_privacy" as const]),
			...(secureAggregation ? ["secure_aggregation" as const] : []),
			...EARLIER_TECHNIQUES.filter((name) => name === technique),
		]
	);
}

/** Whether inputs leave an organization only masked, secret-shared, encrypted or blinded. */
export function hidesInputsIn({ hidesInputs, secureAggregation, protocol }: Proposal): boolean {
	return hidesInputs ?? (secureAggregation || EARLIER_HIDING_RUNS.includes(protocol));
}
