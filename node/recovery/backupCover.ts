/** Decides whether a backup holds all that a reported job has cost. In doubt it does not, and the job is charged. */
import type { Evidence } from "../../protocols/recovery/messages.ts";
import type { Entry } from "../../src/audit/entry.ts";
import type { EntryFilter } from "../../src/audit/entryFilter.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import { isFinal } from "../api/jobs/jobEnds.ts";
import type { JobState } from "../api/jobs/jobs.ts";

/** Members that fail together notice it within this time. */
const SAME_FAILURE_MS = 3_600_000;

/** Before each of these entries, the data directory may have been replaced by an older copy. */
const RESTARTS = ["node.started", "backup.restored"] as const;

type Log = Pick<AuditLog, "entries" | "latest">;

export interface Backup {
	/** The restored node's log, which continues the backup's. */
	readonly audit: Log;
	/** Its ISO time. */
	readonly takenAt: string;
	/** The job's state in it. Undefined if the job is unknown, or was pruned as an ended proposal. */
	readonly state: JobState | undefined;
}

/** @param end how the job ended at the member that reports it, if it has */
export async function isCoveredBy(
	{ audit, takenAt, state }: Backup,
	job: string,
	end: Evidence["end"],
): Promise<boolean> {
	const [own] = await audit.latest(1, { types: ["job.ended"], job });
	const known = state ?? own?.facts.state;
	if (known === undefined) return false;
	if (known === "completed" || own === undefined) return isFinal(known);

	const [accepted] = await audit.latest(1, { types: ["job.accepted"], job });
	const alarm = await firstOwnAlarm(audit, (accepted ?? own).index);
	if (alarm !== undefined) {
		// A rolled-back node also ends the jobs that it has forgotten running.
		const restart = await firstOf(audit, { types: RESTARTS, from: (accepted ?? own).index, to: own.index });
		if (restart !== undefined || alarm.index < own.index) return false;
	}
	if (isFinal(known)) return true;

	// A job that had failed could be resumed, but not once it had ended at the others too.
	if (end === undefined || own.facts.code === "job.restored") return false;
	const last = alarm === undefined ? await lastBeforeRestart(audit, own) : own;
	const noticedMs = Date.parse(own.time) + (end.state === "completed" ? 0 : SAME_FAILURE_MS);
	return Date.parse(end.at) < Math.min(Date.parse(takenAt), Math.max(Date.parse(last.time), noticedMs));
}

/**
 * Returns the entry up to which the log would show a resumption. The backup's time does not tell, because the backup of a
 * rolled-back directory is younger than what it knows.
 */
async function lastBeforeRestart(audit: Log, since: Entry): Promise<Entry> {
	const restart = await firstOf(audit, { types: RESTARTS, from: since.index });
	const [last = since] = await audit.latest(1, { from: since.index, to: restart?.index });
	return last;
}

async function firstOwnAlarm(audit: Log, from: number): Promise<Entry | undefined> {
	for await (const alarm of audit.entries({ types: ["log.alarm"], from })) if (alarm.facts.own) return alarm;
	return undefined;
}

async function firstOf(audit: Log, filter: EntryFilter): Promise<Entry | undefined> {
	for await (const entry of audit.entries(filter)) return entry;
	return undefined;
}
