/** Verifies a store's files without changing them. They may belong to a running node, or be on a read-only disk. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { inspectBlobs } from "./blobs.ts";
import { corruptStore } from "./corruption.ts";
import { archivePath, olderCopy, summaryPath } from "./journal.ts";
import { type ArchivedRecord, JournalArchive } from "./journalArchive.ts";
import { JournalFile } from "./journalFile.ts";
import { readSummary } from "./journalSummary.ts";
import { journalIn, type StoreOptions, subkey } from "./store.ts";

type Location = Pick<StoreOptions, "directory" | "key">;

export interface VerifiedJournal {
	readonly records: number;
	/** The active file, as it is stored. A running node replaces that file whenever it is full. */
	readonly activeFile: Uint8Array;
	/** The length of the part of the archive that precedes it, or 0 without an archive. That part never changes. */
	readonly archiveBytes: number;
}

/**
 * Authenticates every record and every link of the journal's chain, including the blocks that startup skips.
 * @param take receives the records in order. Its error ends the verification.
 * @param writtenRecords the number of records that the caller knows to be durable
 * @throws AlthingError `store.corrupt`, `store.wrong_key`; the file system's errors
 */
export async function verifyJournal(
	location: Location,
	take: (records: readonly ArchivedRecord[]) => void,
	writtenRecords = 0,
): Promise<VerifiedJournal> {
	const { path, key } = journalIn(location.directory, location.key);
	let file: JournalFile | undefined;
	const archive = await JournalArchive.open(archivePath(path), key, { isReadOnly: true });
	try {
		// The summary is read first, so that it cannot be newer than the active file.
		const summary = archive && (await readSummary(summaryPath(path), key, archive.id));
		const expected = Math.max(writtenRecords, typeof summary === "object" ? summary.position.sequence : 0);
		({ file } = await JournalFile.open(path, key, { isReadOnly: true }));
		if (file === undefined) throw missing(path);
		if (file.lastSequence < expected) throw olderCopy(path, file, expected);
		if (archive === undefined && file.sequenceBefore > 0) throw missing(archivePath(path));

		const end = await archive?.find(archive.start, file.sequenceBefore, file.before);
		if (archive && end) for await (const { records } of archive.read(archive.start, end)) take(records);
		for await (const records of file.read()) take(records);
		return { records: file.lastSequence, activeFile: await file.readBytes(), archiveBytes: end?.offset ?? 0 };
	} finally {
		await file?.close();
		await archive?.close();
	}
}

/** Authenticates each blob, and yields its path within the store. It skips those that a running node deletes meanwhile. */
export async function* verifyBlobs({
	directory,
	key,
}: Location): AsyncGenerator<{ readonly path: string; readonly isIntact: boolean }, void> {
	if (!existsSync(join(directory, "blobs"))) return;

	const blobs = inspectBlobs(join(directory, "blobs"), subkey(key, "blobs"));
	for (const hash of (await blobs.sizes()).keys()) {
		const state = await blobs.inspect(hash);
		if (state !== "absent") yield { path: `blobs/${hash.slice(0, 2)}/${hash}`, isIntact: state === "intact" };
	}
}

function missing(file: string): Error {
	return corruptStore(`${file} is missing or empty, but this node had stored records in it.`, { file });
}
