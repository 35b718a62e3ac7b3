/**
 * Reports backups to the audit log. A backup runs without the store key, so it leaves an empty marker file in
 * the data directory. The file name carries all the information.
 */
import { writeFileSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { FactsOf } from "../../src/audit/entry.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { asOwnerOfSync } from "./directoryOwner.ts";

const NAME = defineDataFile("backup-made", "discard");

const NOTE = /^backup-made\.(\d{1,14})\.(\d{1,15})$/;

/** @returns false if the directory is read-only or full; the backup is still valid */
export async function leaveBackupNote(
	dataDirectory: string,
	{ takenAt, sizeBytes }: FactsOf<"backup.made">,
): Promise<boolean> {
	const name = `${NAME}.${Date.parse(takenAt)}.${sizeBytes}`;
	try {
		asOwnerOfSync(dataDirectory, (own) => writeFileSync(join(own, name), "", { flag: "wx", mode: 0o600 }));
		return true;
	} catch {
		return false;
	}
}

/** Yields the markers, oldest first. Each is deleted when the caller requests the next. */
export async function* backupNotes(dataDirectory: string): AsyncGenerator<FactsOf<"backup.made">, void> {
	// If listing fails, for example for lack of file descriptors, the next call finds the markers.
	for (const name of (await readdir(dataDirectory).catch(() => [])).sort()) {
		const [, takenMs, sizeBytes] = NOTE.exec(name) ?? [];
		if (takenMs === undefined) continue;
		yield { takenAt: new Date(Number(takenMs)).toISOString(), sizeBytes: Number(sizeBytes) };
		await rm(join(dataDirectory, name), { force: true });
	}
}
