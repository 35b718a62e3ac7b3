/** Counts a dataset's jobs with exact results, across all names that its records have had. */

import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { BudgetLedger } from "../../../src/privacy/budget/ledger.ts";
import { answersExactly } from "../admission/policyChecks.ts";
import type { JobRuntime } from "./jobRuntime.ts";

const YEAR_MS = 365 * 24 * 3600 * 1000;

/**
 * Counts the jobs with exact results on the same records within a year, including accepted ones that may
 * still start.
 * @param job excluded from the count
 */
export function exactResultsBefore(
	job: Pick<JobRuntime, "spec">,
	all: readonly JobRuntime[],
	{
		self,
		ledger,
		knownSince,
	}: {
		readonly self: PeerId;
		readonly ledger: Pick<BudgetLedger, "account">;
		/** Uses this node's clock, because a submitter can backdate its proposal. */
		readonly knownSince: (jobId: string) => string | undefined;
	},
): number {
	const accountOf = ({ spec }: typeof job) => ledger.account(spec.data.set)?.id ?? spec.data.set;
	const own = accountOf(job);
	const since = Date.now() - YEAR_MS;
	const isOld = ({ jobId }: JobRuntime) => Date.parse(knownSince(jobId) ?? "") < since;
	return all.filter(
		(other) =>
			other !== job &&
			answersExactly(other.spec, self) &&
			other.agreement.ownResponse?.accept === true &&
			(other.agreement.started !== undefined || other.agreement.isOpen) &&
			!isOld(other) &&
			accountOf(other) === own,
	).length;
}
