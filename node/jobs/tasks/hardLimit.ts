/**
 * Says which jobs can never cost a node more than their epsilon, and what a node reports after it has enforced that.
 * roundCharges.ts enforces it.
 */
import { isHeldToPlan } from "#src/catalog/hardLimit.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { isFree } from "#src/privacy/budget/charges.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { isMeasuring } from "#src/techniques/queries/followedBy.ts";

export function hasHardLimit(spec: ResolvedSpecification): boolean {
	return isHeldToPlan(spec, traitsOf(spec));
}

/** Returns the notice for a job in which this node has left its records out of a round. */
export function describeOmittedRounds(
	{ jobId, spec }: { readonly jobId: string; readonly spec: ResolvedSpecification },
	ledger: BudgetLedger,
): string | undefined {
	if (!hasHardLimit(spec)) return undefined;
	const omitted = new Set(ledger.jobs.listCharges(jobId).flatMap((one) => (isFree(one) ? one.round : [])));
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
