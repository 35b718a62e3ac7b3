/** Everything that registration counts, in a form that merges over consecutive shards. */

import { chunksUntil } from "#src/data/cancellation.ts";
import type { ColumnChunk, RecordSource } from "#src/data/columns.ts";
import { fileSchema } from "#src/data/mapping/fileSchema.ts";
import { MAX_DISTINCT } from "#src/data/occurrenceCounter.ts";
import { type Splitter, splitterOf } from "#src/data/split/split.ts";
import { DIGEST_RANGE, SplitSurvey } from "#src/data/split/splitSurvey.ts";
import type { RecordSurvey } from "#src/data/survey/recordSurvey.ts";
import { hashesOfKeys, KeyTally } from "#src/data/survey/repeatedKeys.ts";
import { FileSamples } from "#src/data/survey/repeatedRecords.ts";
import { IdScreen } from "../../describing/repeatedIds.ts";
import { SketchBuilder } from "../../overlap/sketch.ts";
import { createRecordSurvey } from "../../report.ts";
import type { FolderFile } from "../../sources/location.ts";
import { wholeColumns } from "../../splitWarnings.ts";
import { splitIn } from "../jobRecords.ts";
import type { FileDigests, SurveyedSet, SurveyPart } from "../streamTasks.ts";

export class SurveyTotals {
	readonly records: RecordSurvey;
	readonly split: SplitSurvey;
	readonly keys: KeyTally;
	/** Undefined unless {@link checksRepeats}. */
	readonly ids: IdScreen | undefined;
	/** One entry for each file of a folder. */
	readonly files: FileDigests[] = [];
	/** Undefined unless the source is a folder. */
	readonly samples: FileSamples | undefined;
	sketch: SketchBuilder | undefined;
	/** The size of the test set under the split `raw`. */
	rawHeldOutRows = 0;
	readonly #set: SurveyedSet;
	readonly #source: RecordSource;
	readonly #rawSplitter: Splitter | undefined;

	/**
	 * @param source opened with raw codes and cells
	 * @param folderRows the rows of the whole folder, or 0 for any other source
	 */
	constructor(set: SurveyedSet, source: RecordSource, folderRows: number) {
		const rows = folderRows || (source.records ?? 0);
		// Of so many rows, far more are for training than are ever counted, so none needs to be counted or listed.
		const kind = set.split === "occurrences" && rows > MAX_DISTINCT ? "cells" : set.split;
		const split = { ...splitIn(set), kind };
		this.#set = set;
		this.#source = source;
		this.#rawSplitter = kind === "raw" ? splitterOf(split, source, set.description) : undefined;
		this.records = createRecordSurvey(set.description);
		this.split = new SplitSurvey({ ...split, rows, isShard: set.shardRows !== undefined });
		this.keys = KeyTally.forRows(folderRows);
		if (checksRepeats(set)) {
			if (set.description.key !== undefined) this.keys.expect(source.records ?? 0);
			this.ids = new IdScreen(source, fileSchema(set.description, set.location.mapping));
		}
		if (folderRows > 0 && set.known === undefined) {
			const whole = new Set(wholeColumns(set.location, source.cellColumns));
			this.samples = new FileSamples(
				folderRows,
				source.cellColumns?.map((name) => whole.has(name)),
			);
		}
	}

	/**
	 * Reads the source. Invalid cells do not throw (see unusableRecords.ts).
	 * @param visit called with every chunk
	 * @throws AlthingError `data.*` from the source, or `data.pass_ended`
	 */
	async read(signal: AbortSignal, visit?: (chunk: ColumnChunk) => void): Promise<void> {
		const { location } = this.#set;
		const files: readonly FolderFile[] = location.kind === "folder" ? location.files : [];
		let before = { content: 0, fingerprint: 0 };
		let fileRows = 0;
		for await (const chunk of chunksUntil(this.#source, signal, { hashedKeys: true })) {
			this.#add(chunk);
			visit?.(chunk);
			fileRows += chunk.rows;
			if (fileRows !== files[this.files.length]?.records) continue;
			const now = { content: this.records.content, fingerprint: this.split.fingerprint };
			const added = (key: keyof FileDigests) => (now[key] - before[key] + DIGEST_RANGE) % DIGEST_RANGE;
			this.files.push({ content: added("content"), fingerprint: added("fingerprint") });
			this.records.endFile(fileRows);
			[before, fileRows] = [now, 0];
		}
	}

	part(): SurveyPart {
		const { records, split, keys, sketch, rawHeldOutRows, files } = this;
		return {
			records: records.part(),
			split: split.part(),
			keys: keys.part(),
			ids: this.ids?.part(),
			sketch: sketch?.part(),
			rawHeldOutRows,
			files,
			samples: this.samples?.files ?? [],
		};
	}

	/** Adds the next shard, with the same result as reading its records. */
	merge(part: SurveyPart): void {
		this.records.merge(part.records);
		this.split.merge(part.split);
		this.keys.merge(part.keys);
		this.ids?.merge(part.ids!);
		this.#sketchOf(this.#source.allColumns!.length)?.merge(part.sketch!);
		this.rawHeldOutRows += part.rawHeldOutRows;
		this.files.push(...part.files);
		this.samples?.files.push(...part.samples);
	}

	#add(chunk: ColumnChunk): void {
		const { raw = [], keys = [], keyHashes, rows } = chunk;
		this.records.add(chunk);
		this.#sketchOf(raw.length)?.add(raw, rows);
		this.split.add(chunk);
		this.samples?.add(chunk);
		this.ids?.add(chunk);
		if (checksRepeats(this.#set)) this.keys.add(keyHashes ?? hashesOfKeys(keys));
		for (let row = 0; row < rows; row++) if (this.#rawSplitter?.isHeldOut(chunk, row)) this.rawHeldOutRows++;
	}

	#sketchOf(width: number): SketchBuilder | undefined {
		const { sketchKey, location, known } = this.#set;
		// A folder is read again in shards, and a known dataset is not compared with others.
		const rows = location.kind === "folder" || known !== undefined ? undefined : this.#source.records;
		this.sketch ??= sketchKey && new SketchBuilder(sketchKey, this.#source, width, rows);
		return this.sketch;
	}
}

/** Whether to look for signs that persons have several rows. */
function checksRepeats({ description, known }: SurveyedSet): boolean {
	return description.person === undefined && known === undefined;
}
