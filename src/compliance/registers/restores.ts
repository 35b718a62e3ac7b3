/** What the registers of a restored node lack: whatever the former node did after its backup was taken. */

import type { Entry } from "../../audit/entry.ts";
import type { EntryRange } from "../assessment.ts";
import { counted, minuteText } from "../sentences.ts";
import { cited, type History, type Missed } from "./history.ts";

/** Marks a record whose figures may be too low. Both fields are absent from any other record. */
export interface Incomplete {
	/** The ISO time of the backup. */
	readonly missingAfter?: string | undefined;
	readonly caveat?: string | undefined;
}

/** A restore that leaves a part of the period without entries. */
export interface RestoreRecord extends Incomplete {
	readonly caveat: string;
	readonly restoredAt: string;
	readonly entries: readonly EntryRange[];
}

const CONSEQUENCES = {
	job: "The job could still run then, so its state may not be its outcome. Its figures are only those up to the backup, and more may have left this organization.",
	dataset: "The jobs, recipients and privacy spending shown lack what the former node did after that.",
	datasetWithMissed:
		"The jobs and privacy spending shown include the later jobs that members reported, each at its whole cost. They lack the recipients of those jobs, and whatever no member reported, such as local queries.",
	logWithMissed:
		"Later jobs that members reported are listed as missed, without their details. Everything else that the former node did after that is missing here, including local queries, and what was done about requests and erasures. Consult saved reports and the other members' records.",
	log: "What the former node did after that is missing here, including whole jobs, and what was done about requests and erasures. Consult saved reports and the other members' records.",
} as const;

function markOf({ facts: { takenAt } }: Entry<"backup.restored">, consequence: string) {
	const caveat = `This node was restored from a backup of ${minuteText(takenAt)}. ${consequence}`;
	return { missingAfter: takenAt, caveat };
}

/** Returns the mark of a job that a restored node knows from a member's report. */
export function missedMark({ reported: { facts }, restored }: Missed): Incomplete {
	const sentences = [
		"The job went on after that, and a member reported it. The log lacks its outcome and its later recipients and releases, and dates it by the report.",
		facts.chargeIds.length > 0 && "It is charged at its whole cost.",
		facts.exact && "It may have revealed exact results.",
		facts.keysQueried > 0 && `It may have answered up to ${counted(facts.keysQueried, "queried key")}.`,
	];
	return markOf(restored, sentences.filter(Boolean).join(" "));
}

/** Returns the jobs that members have reported to a restored node, whatever the scope. */
export function missedIn(history: History): Missed[] {
	return [...history.jobs.values()].flatMap(({ missed }) => missed ?? []);
}

/** Returns the mark of a job's or dataset's record, which is empty unless a restore affects it. */
export function incompleteAfter(
	restored: Entry<"backup.restored"> | undefined,
	subject: "job" | "dataset" | "datasetWithMissed",
): Incomplete {
	return restored === undefined ? {} : markOf(restored, CONSEQUENCES[subject]);
}

export function restoreRecords(history: History): RestoreRecord[] {
	const withMissed = new Set(missedIn(history).map(({ restored }) => restored));
	return history.restores
		.filter((entry) => !history.isBeforePeriod(entry))
		.map((entry) => ({
			...markOf(entry, CONSEQUENCES[withMissed.has(entry) ? "logWithMissed" : "log"]),
			restoredAt: entry.time,
			entries: cited([entry]),
		}));
}
