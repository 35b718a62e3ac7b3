/**
 * A job's epsilon is a *hard limit*: a node never releases more than the job's plan pays for, however often a round is
 * computed again. This file says how each job gets through such a round. roundCharges.ts enforces the limit.
 */
import { AlthingError } from "#crypto/error.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { isPrivateWithoutMasks } from "#src/jobs/smallSums.ts";
import { composed } from "#src/privacy/accounting/events.ts";
import type { ChargeRequest } from "#src/privacy/budget/charges.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { isMeasuring } from "#src/techniques/queries/followedBy.ts";

/** The runs that open at most one of a round's attempts. */
const OPENING_ONCE = new Set(["training", "alone", "mpc"]);

/** Whether a round's held charge may also pay for a new contribution to that round. */
export function mayShareCharge(spec: ResolvedSpecification): boolean {
	const traits = traitsOf(spec);
	// If the guarantee does not rely on masks, every vector that was sent counts as revealed. In a sum of two, for
	// example, the partner needs no unmasking to read it.
	if (!OPENING_ONCE.has(traits.run) || isPrivateWithoutMasks(spec, traits)) return false;
	// With a filter, the new contribution may have another noise level.
	return traits.promise?.filterEpsilon === undefined;
}

/**
 * Whether a node that has reached the limit takes part with noise alone. A model can do without some rounds of one
 * organization, but a statistic would be wrong.
 */
export function mayOmitRecords(spec: ResolvedSpecification): boolean {
	return traitsOf(spec).model !== undefined || isMeasuring(spec);
}

/** Returns a request as a charge of zero, which records that its round had none of this node's records. */
export function markOmitted(request: ChargeRequest): ChargeRequest {
	const event = composed();
	return { ...request, event, extraDelta: 0, ...(request.stated && { stated: event }) };
}

/** With correlated noise, most rounds are free although they have records. Their event is repeated zero times. */
function isOmitted({ event }: Pick<ChargeRequest, "event">): boolean {
	return event.kind === "composed" && event.events.length === 0;
}

export function refuseBeyondLimit(spec: ResolvedSpecification, round: number): AlthingError {
	const remedy = mayOmitRecords(spec)
		? "If the job is waiting for this node, resume the job. The node then takes part without using its records."
		: "Submit the job again.";
	return new AlthingError(
		"budget.repeated_round",
		`Nothing was released for round ${round + 1}, because it would exceed the job's epsilon. This node had to draw new noise after a restart or a lost round, and its earlier noise stays charged. ${remedy}`,
	);
}

/** Returns the notice for a job in which this node has left its records out of a round. */
export function describeOmittedRounds(
	{ jobId, spec }: { readonly jobId: string; readonly spec: ResolvedSpecification },
	ledger: BudgetLedger,
): string | undefined {
	const omitted = new Set(ledger.jobs.listCharges(jobId).flatMap((one) => (isOmitted(one) ? one.round : [])));
	if (omitted.size === 0) return undefined;

	const { rounds } = traitsOf(spec);
	const trained = [...omitted].filter((round) => round < rounds).length;
	const places = [
		...(trained === 0 ? [] : [`${trained} of the ${rounds} rounds`]),
		...(trained < omitted.size ? ["the final evaluation"] : []),
	];
	const where = isMeasuring(spec) ? "the measurement" : places.join(" and ");
	return `A round had to be computed again, after a restart or a lost sum, and this node's budget was charged for both attempts. To stay within the job's epsilon, the node sent only noise, without its records, for ${where}.`;
}
