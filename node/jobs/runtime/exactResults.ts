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
		setAside = [],
	}: {
		readonly self: PeerId;
		readonly ledger: Pick<BudgetLedger, "account">;
		/** Uses this node's clock, because a submitter can backdate its proposal. */
		readonly knownSince: (jobId: string) => string | undefined;
		/** Accepted jobs with exact results that have no runtime. */
		readonly setAside?: readonly { readonly id: string; readonly dataset: string }[];
	},
): number {
	const accountOf = (dataset: string) => ledger.account(dataset)?.id ?? dataset;
	const own = accountOf(job.spec.data.set);
	const since = Date.now() - YEAR_MS;
	const counts = (jobId: string, dataset: string) =>
		accountOf(dataset) === own && !(Date.parse(knownSince(jobId) ?? "") < since);

	const restored = all.filter(
		(other) =>
			other !== job &&
			answersExactly(other.spec, self) &&
			other.agreement.ownResponse?.accept === true &&
			(other.agreement.started !== undefined || other.agreement.isOpen) &&
			counts(other.jobId, other.spec.data.set),
	);
	return restored.length + setAside.filter(({ id, dataset }) => counts(id, dataset)).length;
}
