/**
 * Keeps the records of finished work out of the start-up state. A kind such as `training/ID` has the subject `ID`. A
 * shelf record replaces all records of a subject with a short note, until the subject gets another record. The records
 * stay in the journal, and {@link Places} finds them without reading the rest.
 */
import { defineRecordKind } from "../api/restoreRules.ts";
import { VERSION } from "../version.ts";
import type { ArchivePosition, Block } from "./journalArchive.ts";

export const SHELF_KIND = defineRecordKind("shelf", "discard");

/**
 * A note holds what one version concluded from the records, so any other version ignores it and reads them again.
 * Increment the number whenever a note's content changes, because a node may run from a checkout between releases.
 */
export const NOTE_WRITER = `${VERSION}, notes 3`;

export interface Shelving {
	readonly subject: string;
	/** Undefined takes the subject off the shelf. */
	readonly note: string | undefined;
}

export function encodeShelving({ subject, note }: Shelving, writer = NOTE_WRITER): Uint8Array {
	return Buffer.from([writer, subject, ...(note === undefined ? [] : [note])].join("\0"));
}

/** Another version's note reads as none, because that version may have changed the subject since. */
export function decodeShelving(body: Uint8Array): Shelving {
	const [writer, subject = "", ...note] = Buffer.from(body.buffer, body.byteOffset, body.length)
		.toString()
		.split("\0");
	return { subject, note: writer === NOTE_WRITER && note.length > 0 ? note.join("\0") : undefined };
}

export function subjectOf(kind: string): string | undefined {
	const at = kind.indexOf("/");
	return at < 0 ? undefined : kind.slice(at + 1);
}

/** The archive's blocks that hold each subject's records, in order. */
export type Places = Map<string, ArchivePosition[]>;

/** Adds a block of the archive. Adding the last block again changes nothing. */
export function addPlaces(places: Places, { after, records }: Block): void {
	for (const subject of new Set(records.map(({ kind }) => subjectOf(kind)))) {
		if (subject === undefined) continue;
		const known = places.get(subject);
		if (known === undefined) places.set(subject, [after]);
		else if ((known.at(-1) as ArchivePosition).offset < after.offset) known.push(after);
	}
}
