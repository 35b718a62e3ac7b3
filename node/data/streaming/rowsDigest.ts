/** Identifies the rows that one pass reads, in any order, because a database promises none. */
import { hash } from "node:crypto";
import type { ColumnChunk, RecordSource } from "#src/data/columns.ts";
import { cohortSource } from "#src/data/derivation/cohortSource.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { PERSON_WORDS } from "#src/data/persons/personIds.ts";
import { type DatasetSchema, isEffective } from "#src/data/schema.ts";

/** The sum of the rows' SHA-256 hashes, word by word. It notices changes, but not ones crafted by the table's owner. */
export class RowsDigest {
	readonly #sums = new Uint32Array(8);

	get hex(): string {
		return Buffer.from(this.#sums.buffer).toString("hex");
	}

	/** Covers the rows outside a cohort too. Otherwise a submitter could ask whether one person's row has changed. */
	async watch(
		schema: DatasetSchema,
		open: (schema: DatasetSchema) => Promise<RecordSource>,
	): Promise<RecordSource> {
		if (isEffective(schema)) return cohortSource(await this.watch(schema.derivation.from, open), schema);

		// No study reads text or images, whose codes differ between passes.
		const places = columnsOf(schema.features).flatMap((column, place) => (isEmbedded(column) ? [] : place));
		const source = await open(schema);
		return {
			name: source.name,
			columns: source.columns,
			chunks: () => this.#read(source, places),
			interrupt: () => source.interrupt(),
			close: () => source.close(),
		};
	}

	async *#read(source: RecordSource, places: readonly number[]): AsyncIterable<ColumnChunk> {
		for await (const chunk of source.chunks()) {
			this.#add(chunk, [chunk.labels, ...places.map((place) => chunk.columns[place]!)]);
			yield chunk;
		}
	}

	#add({ rows, persons }: ColumnChunk, columns: readonly Float64Array[]): void {
		const record = new Float64Array(columns.length + PERSON_WORDS);
		for (let row = 0; row < rows; row++) {
			// NaN has many encodings.
			for (const [at, codes] of columns.entries())
				record[at] = Number.isNaN(codes[row]) ? Number.MAX_VALUE : codes[row]!;
			if (persons) record.set(persons.subarray(row * PERSON_WORDS, (row + 1) * PERSON_WORDS), columns.length);

			const digest = hash("sha256", record, "buffer");
			for (let word = 0; word < this.#sums.length; word++) this.#sums[word]! += digest.readUInt32LE(4 * word);
		}
	}
}
