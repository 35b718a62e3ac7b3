/** Finds a dataset's jobs with exact results, across all names that its records have had. */

import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { BudgetLedger } from "../../../src/privacy/budget/ledger.ts";
import { answersExactly } from "../admission/policyChecks.ts";
import type { JobRuntime } from "./jobRuntime.ts";

const YEAR_MS = 365 * 24 * 3600 * 1000;

interface Known {
	readonly self: PeerId;
	readonly ledger: Pick<BudgetLedger, "account">;
	/** Uses this node's clock, because a submitter can backdate its proposal. */
	readonly knownSince: (jobId: string) => string | undefined;
	/** Accepted jobs with exact results that have no runtime. */
	readonly setAside?: readonly { readonly id: string; readonly dataset: string }[];
}

/**
 * Returns the other jobs with exact results on the same records within a year: those that were accepted and have started
 * or still may, and those that await an answer.
 */
export function otherExactJobs(
	job: Pick<JobRuntime, "spec">,
	all: readonly JobRuntime[],
	{ self, ledger, knownSince, setAside = [] }: Known,
): { readonly jobs: JobRuntime[]; readonly unreadable: string[] } {
	const accountOf = (dataset: string) => ledger.account(dataset)?.id ?? dataset;
	const own = accountOf(job.spec.data.set);
	const since = Date.now() - YEAR_MS;
	const counts = (jobId: string, dataset: string) =>
		accountOf(dataset) === own && !(Date.parse(knownSince(jobId) ?? "") < since);
	const mayHaveResult = ({ agreement: { ownResponse, started, isOpen } }: JobRuntime) =>
		ownResponse === undefined ? isOpen : ownResponse.accept && (started !== undefined || isOpen);

	return {
		jobs: all.filter(
			(other) =>
				other !== job &&
				answersExactly(other.spec, self) &&
				mayHaveResult(other) &&
				counts(other.jobId, other.spec.data.set),
		),
		unreadable: setAside.flatMap(({ id, dataset }) => (counts(id, dataset) ? id : [])),
	};
}

/** Counts the accepted ones among {@link otherExactJobs}. */
export function exactResultsBefore(...given: Parameters<typeof otherExactJobs>): number {
	const { jobs, unreadable } = otherExactJobs(...given);
	return jobs.filter(({ agreement }) => agreement.ownResponse !== undefined).length + unreadable.length;
}
