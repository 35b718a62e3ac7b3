/**
 * Reports backups to the audit log. A backup runs without the store key, so it leaves an empty marker file in
 * the data directory. The file name carries all the information, because the node may be unable to read a
 * file that another user wrote.
 */
import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { FactsOf } from "../../src/audit/entry.ts";
import { defineDataFile } from "../api/restoreRules.ts";

const NAME = defineDataFile("backup-made", "discard");

const NOTE = /^backup-made\.(\d{1,14})\.(\d{1,15})$/;

/** @returns false if the directory is read-only or full; the backup is still valid */
export function leaveBackupNote(
	dataDirectory: string,
	{ takenAt, sizeBytes }: FactsOf<"backup.made">,
): Promise<boolean> {
	const path = join(dataDirectory, `${NAME}.${Date.parse(takenAt)}.${sizeBytes}`);
	return writeFile(path, "", { flag: "wx", mode: 0o600 }).then(
		() => true,
		() => false,
	);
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
