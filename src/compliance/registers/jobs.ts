/** The job records of the registers. In all registers, `null` means unknown or not yet happened. */

import type { Safeguard } from "../../audit/safeguards.ts";
import type { StatedDisclosure } from "../../audit/statedDisclosure.ts";
import { unitText } from "../../privacy/budget/unitText.ts";
import type { EntryRange } from "../assessment.ts";
import { safeguardsIn } from "../evidence/safeguards.ts";
import type { History, JobHistory } from "./history.ts";
import { type Incomplete, incompleteAfter, missedMark } from "./restores.ts";

export const REFUSED_HERE = "refused here";
const MISSED = "missed (ran after the backup)";

export interface JobRecord extends Incomplete {
	readonly job: string;
	readonly name: string;
	readonly technique: string | null;
	readonly dataset: string | null;
	/** The organization or, for a query or tuning run, the access token. */
	readonly proposedBy: string | null;
	/** `policy`, `standing approval ID`, or the access token of a person. */
	readonly decidedBy: string | null;
	/** Whether `decidedBy` is a person. Absent if nobody decided. */
	readonly isDecidedByPerson?: boolean | undefined;
	readonly state: string;
	/** Within the period. */
	readonly firstAt: string;
	readonly lastAt: string;
	readonly releases: number;
	readonly usedRecords: boolean;
	readonly columnsRead: number;
	/** The other participants. */
	readonly recipients: readonly string[];
	readonly safeguards: readonly Safeguard[];
	readonly promise: { readonly epsilon: number; readonly delta: number } | null;
	/** Absent, not null, where the log has none: reports of older logs must keep their bytes to verify. */
	readonly disclosure?: StatedDisclosure | undefined;
	/** The unit of privacy in words. Absent, for the same reason, unless the job or its account protects persons. */
	readonly unit?: string | undefined;
	/** The epsilon spent since the job began, including before the period. */
	readonly epsilonSpent: number | null;
	/** Present only for a job that a restored node knows from a member's report. */
	readonly missed?: { readonly mayBeExact: boolean };
	readonly entries: readonly EntryRange[];
}

export function jobRecords(history: History): JobRecord[] {
	return history.jobsInScope().map((job) => {
		const { proposed, decided, use, missed } = job;
		const { first, last } = job.active!;
		const promise = proposed?.facts.privacy;
		const standing = decided?.type === "job.accepted" ? decided.facts.standingApproval : undefined;
		const rule = standing === undefined ? decided?.facts.by : `standing approval ${standing.id}`;
		return {
			job: job.id,
			name: nameOf(job),
			technique: proposed?.facts.technique ?? null,
			dataset: job.dataset ?? null,
			// The actor of a job's use of records is a peer ID, not a token.
			proposedBy:
				proposed?.facts.submitter.organization ?? (use?.facts.use === "job" ? null : (use?.actor ?? null)),
			decidedBy: (decided?.facts.by === "person" ? decided.actor : rule) ?? null,
			...(decided && { isDecidedByPerson: decided.facts.by === "person" }),
			state: stateOf(job),
			firstAt: first.time,
			lastAt: last.time,
			releases: job.releases,
			usedRecords: job.firstUse !== undefined,
			columnsRead: (use?.facts.columns.length ?? 0) + (use?.facts.furtherColumns ?? 0),
			recipients: [...job.participants]
				.flatMap(([peer, name]) => (job.ownPeers.has(peer) ? [] : [name]))
				.sort(),
			safeguards: safeguardsOf(job),
			promise: promise === undefined ? null : { epsilon: promise.epsilon, delta: promise.delta },
			disclosure: proposed?.facts.disclosure,
			unit: unitIn(job),
			epsilonSpent: missed === undefined ? (job.epsilonSpent ?? null) : null,
			...incompleteAfter(decided?.type === "job.refused" ? undefined : job.restored, "job"),
			...(missed && { ...missedMark(missed), missed: { mayBeExact: missed.reported.facts.exact } }),
			entries: [[first.index, last.index]],
		};
	});
}

export function nameOf({ proposed, missed, use }: JobHistory): string {
	return (
		proposed?.facts.name ??
		missed?.reported.facts.name ??
		(use === undefined ? "job from before the log" : `own ${use.facts.use.replace("_", " ")}`)
	);
}

export function stateOf({ proposed, decided, ended, missed, firstUse, releases }: JobHistory): string {
	if (decided?.type === "job.refused") return REFUSED_HERE;
	if (missed !== undefined) return MISSED;
	if (ended !== undefined) return ended.facts.state;
	if (proposed === undefined) return releases > 0 ? "completed" : "no end recorded";
	return firstUse === undefined ? "proposed" : "running";
}

function unitIn({ proposed, charged }: JobHistory): string | undefined {
	const person = proposed?.facts.privacy?.person;
	if (person !== undefined) return unitText({ unit: "person", ...person });
	return charged?.facts.unit && unitText(charged.facts);
}

function safeguardsOf({ proposed, mechanism }: JobHistory): readonly Safeguard[] {
	if (proposed !== undefined) return safeguardsIn(proposed.facts);
	return mechanism === undefined ? [] : ["differential_privacy"];
}
