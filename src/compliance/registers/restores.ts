/** What the registers of a restored node lack: whatever the former node did after its backup was taken. */

import type { Entry } from "../../audit/entry.ts";
import type { EntryRange } from "../assessment.ts";
import { minuteText } from "../sentences.ts";
import { RESTORE_WORDING, type Wording } from "../wordings.ts";
import { cited, type History } from "./history.ts";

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
	log: "What the former node did after that is missing here, including whole jobs, and what was done about requests and erasures. Consult saved reports and the other members' records.",
} as const;

function markOf({ facts: { takenAt } }: Entry<"backup.restored">, subject: keyof typeof CONSEQUENCES) {
	const caveat = `This node was restored from a backup of ${minuteText(takenAt)}. ${CONSEQUENCES[subject]}`;
	return { missingAfter: takenAt, caveat };
}

/** Returns the mark of a job's or dataset's record, which is empty unless a restore affects it. */
export function incompleteAfter(
	restored: Entry<"backup.restored"> | undefined,
	subject: "job" | "dataset",
	wording: Wording,
): Incomplete {
	return restored === undefined || wording < RESTORE_WORDING ? {} : markOf(restored, subject);
}

export function restoreRecords(history: History, wording: Wording): RestoreRecord[] {
	if (wording < RESTORE_WORDING) return [];
	return history.restores
		.filter((entry) => !history.isBeforePeriod(entry))
		.map((entry) => ({ ...markOf(entry, "log"), restoredAt: entry.time, entries: cited([entry]) }));
}
