/** The register of standing approvals, with the jobs that were accepted under each. */

import { type Approval, type ApprovalState, endOf, stateOf, totalOf } from "../../audit/approvalBook.ts";
import type { Share } from "../../audit/entryTypes/approvals.ts";
import type { EntryRange } from "../assessment.ts";
import { cited, type History } from "./history.ts";
import type { JobRecord } from "./jobs.ts";

export interface ApprovalRecord {
	readonly id: string;
	readonly purpose: string;
	readonly dataset: string | null;
	readonly members: readonly string[];
	readonly columns: "all" | readonly string[];
	readonly techniques: readonly string[];
	readonly until: string;
	readonly grantedAt: string;
	readonly grantedBy: string | null;
	/** At the end of the period. */
	readonly state: ApprovalState;
	/** Present if something other than its end date ended it. */
	readonly ended?: { readonly at: string; readonly by: string | null } | undefined;
	readonly limits: Share;
	/** By all its jobs, including those before the period or out of scope. */
	readonly used: Share;
	/** Those in scope. */
	readonly jobs: readonly (Pick<JobRecord, "job" | "name" | "proposedBy" | "state"> & {
		readonly share: Share;
	})[];
	readonly entries: readonly EntryRange[];
}

/** @param asOf the ISO time at which the period ends */
export function approvalRecords(
	history: History,
	jobs: readonly JobRecord[],
	asOf: string,
): ApprovalRecord[] {
	const book = history.approvals;
	return [...book.approvals.values()].flatMap((approval) => {
		const { granted, ended } = approval;
		const { id, purpose, members, columns, techniques, until, limits } = granted.facts;
		const own = jobs.flatMap(({ job, name, proposedBy, state }) => {
			const use = book.uses.get(job);
			return use?.id === id ? { job, name, proposedBy, state, share: use.share } : [];
		});
		if (own.length === 0 && !isInScope(approval, history)) return [];

		const state = stateOf(approval, Date.parse(asOf));
		const ending = state === "expired" ? undefined : ended;
		return {
			id,
			purpose,
			dataset: granted.dataset ?? null,
			members: members.map(({ organization }) => organization),
			columns,
			techniques,
			until,
			grantedAt: granted.time,
			grantedBy: granted.actor ?? null,
			state,
			ended: ending && { at: ending.time, by: ending.actor ?? null },
			limits,
			used: totalOf(book.usesOf(id).map(({ share }) => share)),
			jobs: own,
			entries: cited([granted, ending]),
		};
	});
}

/** Whether an approval without jobs in scope was in force for the scope's datasets during the period. */
function isInScope({ granted, ended }: Approval, history: History): boolean {
	const { job, from, federation = granted.facts.federationId } = history.scope;
	const hasEndedBefore =
		(ended !== undefined && history.isBeforePeriod(ended)) ||
		(from !== undefined && endOf(granted.facts.until) <= Date.parse(from));
	return (
		job === undefined &&
		federation === granted.facts.federationId &&
		history.isInAccount(granted.dataset) &&
		!hasEndedBefore
	);
}
