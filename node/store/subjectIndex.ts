/** Reads the journal records of one subject (journalShelf.ts), such as a job, without reading the rest. */
import { oneAtATime } from "../api/oneAtATime.ts";
import type { ArchivedRecord, ArchivePosition, JournalArchive } from "./journalArchive.ts";
import type { JournalFile } from "./journalFile.ts";
import { addPlaces, type Places, subjectOf } from "./journalShelf.ts";

interface Located {
	readonly places: Places;
	/** The end of the blocks that `places` covers. */
	readonly position: ArchivePosition;
}

interface FileSubjects {
	readonly subjects: Set<string | undefined>;
	/** Whether `subjects` includes those that an earlier process wrote. */
	isComplete: boolean;
}

export class SubjectIndex {
	readonly #archive: JournalArchive;
	readonly #summary: () => Promise<Located | undefined>;
	readonly #inTurn = oneAtATime();
	readonly #inFile = new WeakMap<JournalFile, FileSubjects>();
	/** Loaded by the first read. */
	#located: Located | undefined;

	constructor(archive: JournalArchive, summary: () => Promise<Located | undefined>) {
		this.#archive = archive;
		this.#summary = summary;
	}

	/** Call before the records are written. */
	noteAppended(file: JournalFile, records: readonly { readonly kind: string }[]): void {
		const { subjects } = this.#subjectsIn(file);
		for (const { kind } of records) subjects.add(subjectOf(kind));
	}

	/**
	 * Yields a subject's records in batches, in order.
	 * @param file follows the archive's end, `archived`
	 * @throws AlthingError `store.corrupt`
	 */
	async *read(
		subject: string,
		archived: ArchivePosition,
		file: JournalFile,
	): AsyncGenerator<readonly ArchivedRecord[], void> {
		const isOwn = ({ kind }: ArchivedRecord) => subjectOf(kind) === subject;
		const release = file.hold();
		try {
			const places = await this.#inTurn(() => this.#placesUpTo(archived));
			// A later reader may have added blocks with the file's records.
			const blocks = places.get(subject)?.filter(({ offset }) => offset < archived.offset) ?? [];
			for (const after of blocks)
				for await (const { records } of this.#archive.read(after, { ...after, offset: after.offset + 1 }))
					yield records.filter(isOwn);

			const known = this.#subjectsIn(file);
			if (known.isComplete && !known.subjects.has(subject)) return;
			for await (const records of file.read()) {
				this.noteAppended(file, records);
				yield records.filter(isOwn);
			}
			known.isComplete = true;
		} finally {
			release();
		}
	}

	async #placesUpTo(archived: ArchivePosition): Promise<Places> {
		const { places, position } = this.#located ??
			(await this.#summary()) ?? { places: new Map(), position: this.#archive.start };
		for await (const block of this.#archive.read(position, archived)) addPlaces(places, block);

		this.#located = { places, position: position.offset > archived.offset ? position : archived };
		return places;
	}

	#subjectsIn(file: JournalFile): FileSubjects {
		return this.#inFile.getOrInsertComputed(file, () => ({ subjects: new Set(), isComplete: false }));
	}
}
