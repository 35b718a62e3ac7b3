/** Compares the records of a validation with the sketches of a model's training data. It stores nothing. */
import { chunksUntil } from "#src/data/cancellation.ts";
import type { ColumnChunk, RecordSource } from "#src/data/columns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { lookUp } from "../overlap/lookup.ts";
import { overlapping, type Reread } from "../overlap/overlap.ts";
import { countShared, PersonSketchBuilder } from "../overlap/personSketch.ts";
import { type PersonSketch, type Sketch, SketchBuilder, type SourceLayout } from "../overlap/sketch.ts";
import type { StreamedLocation, StreamSettings, UnreadFile } from "../sources/location.ts";
import { inColumnsNotation } from "../sources/notation.ts";
import { closingAfter, openLocation } from "../sources/openLocation.ts";
import { equalRowsIn, hasIds } from "../splitWarnings.ts";

export interface OpenedRecords {
	readonly location: StreamedLocation | UnreadFile;
	readonly description: DatasetSchema;
	readonly settings: StreamSettings;
}

export interface TrainingSketches {
	/** The node's secret 32-byte sketch key. */
	readonly key: Uint8Array;
	readonly sketches: readonly Sketch[];
}

export interface TrainingOverlap {
	/** Whether a fifth or more of the smaller table's rows are in both, even if their columns differ. */
	readonly isLarge: boolean;
	/** An estimate of the rows that are equal in every column, or 0 if chance explains them. */
	readonly rows: number;
	/** An estimate of the persons in both, or 0 if either has no person column. */
	readonly persons: number;
}

/** Up to this many raw cells (128 MiB) are kept, which spares a second reading of the records. */
const MAX_KEPT_CELLS = 2 ** 25;

/** Sketches records while another reader goes through them, and then compares them. */
export class TrainingComparison {
	readonly #records: OpenedRecords;
	readonly #training: TrainingSketches;
	readonly #persons: PersonSketchBuilder;
	/** Present if the sketches read the text in another notation than the model does, which takes a pass of its own. */
	readonly #otherNotation: StreamedLocation | undefined;
	#builder: SketchBuilder | undefined;
	#layout: SourceLayout = {};
	#cells = 0;
	#kept: Pick<ColumnChunk, "raw" | "rows">[] | undefined = [];

	constructor(records: OpenedRecords, training: TrainingSketches) {
		const { location } = records;
		this.#records = records;
		this.#training = training;
		this.#persons = new PersonSketchBuilder(training.key);
		this.#otherNotation = location.kind === "file" ? undefined : inColumnsNotation(location);
	}

	/** @param source opened with its raw codes */
	observe(source: RecordSource, chunk: ColumnChunk): void {
		if (this.#otherNotation === undefined) this.#add(source, chunk);
	}

	#add(source: RecordSource, chunk: ColumnChunk): void {
		const { raw = [], rows } = chunk;
		this.#builder ??= new SketchBuilder(this.#training.key, source, raw.length, source.records);
		this.#builder.add(raw, rows);
		if (chunk.persons !== undefined) this.#persons.add(chunk);

		this.#layout = source;
		this.#cells += rows * raw.length;
		if (this.#cells > MAX_KEPT_CELLS) this.#kept = undefined;
		this.#kept?.push({ rows, raw: raw.map((cells) => cells.slice(0, rows)) });
	}

	/**
	 * Call it after all rows, at least one, were observed. If the samples cannot decide, it goes through the rows again.
	 * @throws AlthingError `data.*`
	 */
	async finish(signal: AbortSignal): Promise<TrainingOverlap> {
		const { location, description, settings } = this.#records;
		const { key } = this.#training;
		const read = <Result>(use: (source: RecordSource) => Promise<Result>) =>
			closingAfter(
				openLocation(this.#otherNotation ?? location, description, settings, { raw: true, signal }),
				use,
			);
		if (this.#otherNotation !== undefined)
			await read(async (source) => {
				for await (const chunk of chunksUntil(source, signal)) this.#add(source, chunk);
			});

		const sketch = this.#builder!.finish();
		const kept = this.#kept;
		const reread: Reread = (lookups) => {
			if (kept !== undefined) return lookUp(key, lookups, this.#layout, () => kept);
			return read((source) =>
				lookUp(key, lookups, source, (raw) => chunksUntil(source, signal, { features: [], raw })),
			);
		};
		return compareSketches(
			{ ...sketch, persons: this.#persons.finish() },
			this.#training,
			description,
			reread,
		);
	}
}

/** @param reread without it, two large tables with different columns may be found distinct */
export async function compareSketches(
	sketch: Sketch,
	{ key, sketches }: TrainingSketches,
	description: DatasetSchema,
	reread?: Reread,
): Promise<TrainingOverlap> {
	const relations = await overlapping(key, sketch, sketches, reread);
	const isIdentified = hasIds(description, description.ignore);
	return {
		isLarge: relations.includes("overlaps"),
		rows: Math.max(0, ...sketches.map((earlier) => equalRowsIn(earlier, sketch, isIdentified))),
		persons: Math.max(
			0,
			...sketches.map((earlier) => estimateSharedPersons(sketch.persons, earlier.persons)),
		),
	};
}

function estimateSharedPersons(one: PersonSketch | undefined, other: PersonSketch | undefined): number {
	if (one === undefined || other === undefined) return 0;
	const { shared, rate } = countShared(one, other);
	return Math.round(shared / rate);
}
