/** Finds a dataset's jobs with exact results, across all names that its records have had. */

import type { PeerId } from "#crypto/primitives/identity.ts";
import { markJob, markMovedJob } from "#src/privacy/budget/attribution.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { answersExactly } from "../admission/policyChecks.ts";
import type { JobRuntime } from "./jobRuntime.ts";

const YEAR_MS = 365 * 24 * 3600 * 1000;

/** What the limits need to know of a job, which may be one of a former identity. */
export interface ExactJob extends Pick<JobRuntime, "jobId" | "spec" | "self"> {
	/** The dataset of a closed job that is known to count. Its specification is costly to read. */
	readonly countsOn?: string;
	readonly proposal: { readonly submitter: PeerId };
	readonly agreement: {
		readonly ownResponse: { readonly accept: boolean } | undefined;
		readonly started: object | undefined;
		readonly isOpen: boolean;
	};
}

interface Known {
	readonly ledger: Pick<BudgetLedger, "account">;
	/** Uses this node's clock, because a submitter can backdate its proposal. */
	readonly knownSince: (jobId: string) => string | undefined;
	/** Whether a missed job may have read any dataset's records. */
	readonly isUnattributed?: BudgetLedger["isUnattributed"];
	/** See `StudyNotes.wholeOf`. */
	readonly wholeOf?: (jobId: string) => string;
	/** Accepted jobs with exact results that have no runtime. */
	readonly setAside?: readonly { readonly id: string; readonly dataset: string }[];
}

/**
 * Returns the other jobs with exact results on the same records within a year: those that were accepted and have started
 * or still may, and those that await an answer.
 */
export function otherExactJobs(
	job: { readonly jobId?: string; readonly spec: { readonly data: { readonly set: string } } },
	all: readonly ExactJob[],
	{ ledger, knownSince, isUnattributed, setAside = [] }: Known,
): { readonly jobs: ExactJob[]; readonly unreadable: string[] } {
	const accountOf = (dataset: string) => ledger.account(dataset)?.id ?? dataset;
	const own = accountOf(job.spec.data.set);
	const mayBeOwn = (dataset: string, jobId: string) =>
		accountOf(dataset) === own ||
		isUnattributed?.(dataset, jobId) ||
		accountOf(markJob(dataset, jobId)) === own ||
		accountOf(markMovedJob(markJob(dataset, jobId), own)) === own;
	const since = Date.now() - YEAR_MS;
	const isRecent = (jobId: string) => !(Date.parse(knownSince(jobId) ?? "") < since);

	return {
		jobs: all
			.filter((other) => other !== job && isRecent(other.jobId))
			.filter((other) => other.countsOn !== undefined || mayHaveExactResult(other))
			.filter((other) => mayBeOwn(other.countsOn ?? other.spec.data.set, other.jobId)),
		unreadable: setAside.flatMap(({ id, dataset }) => (isRecent(id) && mayBeOwn(dataset, id) ? id : [])),
	};
}

/** Whether a job gives exact results, and was accepted and has started or still may, or awaits an answer. */
export function mayHaveExactResult({
	spec,
	self,
	agreement: { ownResponse, started, isOpen },
}: ExactJob): boolean {
	const mayRun = ownResponse === undefined ? isOpen : ownResponse.accept && (started !== undefined || isOpen);
	return mayRun && answersExactly(spec, self);
}

/** Counts the accepted ones among {@link otherExactJobs}. A study and its part have the same sums, and count once. */
export function exactResultsBefore(...given: Parameters<typeof otherExactJobs>): number {
	const { jobs, unreadable } = otherExactJobs(...given);
	const [{ jobId: own = "" }, , { wholeOf = (jobId: string) => jobId }] = given;
	const accepted = jobs.flatMap(({ jobId, agreement }) => (agreement.ownResponse === undefined ? [] : jobId));
	return new Set([...accepted, ...unreadable].map(wholeOf).filter((jobId) => jobId !== wholeOf(own))).size;
}
