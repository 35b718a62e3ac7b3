/** Counts a dataset's jobs with exact results, across all names that its records have had. */
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { BudgetLedger } from "../../../src/privacy/budget/ledger.ts";
import { answersExactly } from "../admission/acceptance.ts";
import type { JobRuntime } from "./jobRuntime.ts";

const YEAR_MS = 365 * 24 * 3600 * 1000;

/**
 * Jobs with exact results that took this organization's same records within a year: those that began, or still may.
 * @param job not counted itself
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
		/** By this node's clock: whoever proposes a job may date it as it likes. */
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
