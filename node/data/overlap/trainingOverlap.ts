/** Compares the records of a validation with the sketches of a model's training data. It stores nothing. */
import { chunksUntil } from "../../../src/data/cancellation.ts";
import type { RecordSource } from "../../../src/data/columns.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { StreamedLocation, StreamSettings, UnreadFile } from "../sources/location.ts";
import { inColumnsNotation } from "../sources/notation.ts";
import { closingAfter, openLocation } from "../sources/openLocation.ts";
import { equalRowsIn, hasIds } from "../splitWarnings.ts";
import { lookUp } from "./lookup.ts";
import { overlapping, type Reread } from "./overlap.ts";
import { PersonSketchBuilder } from "./personSketch.ts";
import { DIGEST_RANGE, type PersonSketch, type Sketch, SketchBuilder } from "./sketch.ts";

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

/** Takes one pass, and a second if the tables are too large for their samples to decide. @throws AlthingError `data.*` */
export async function compareWithTraining(
	{ location, description, settings }: OpenedRecords,
	{ key, sketches }: TrainingSketches,
	signal: AbortSignal,
): Promise<TrainingOverlap> {
	const sketched = location.kind === "file" ? location : (inColumnsNotation(location) ?? location);
	const read = <Result>(use: (source: RecordSource) => Promise<Result>) =>
		closingAfter(openLocation(sketched, description, settings, { raw: true, signal }), use);

	const persons = new PersonSketchBuilder(key);
	const sketch = await read(async (source) => {
		let builder: SketchBuilder | undefined;
		for await (const chunk of chunksUntil(source, signal, { features: [] })) {
			const { raw = [], rows } = chunk;
			builder ??= new SketchBuilder(key, source, raw.length, source.records);
			builder.add(raw, rows);
			if (chunk.persons !== undefined) persons.add(chunk);
		}
		return builder!.finish();
	});

	const reread: Reread = (lookups) =>
		read((source) =>
			lookUp(key, lookups, source, (raw) => chunksUntil(source, signal, { features: [], raw })),
		);
	const relations = await overlapping(key, sketch, sketches, reread);
	const isIdentified = hasIds(description, description.ignore);
	const ids = persons.finish();
	return {
		isLarge: relations.includes("overlaps"),
		rows: Math.max(0, ...sketches.map((earlier) => equalRowsIn(earlier, sketch, isIdentified))),
		persons: Math.max(0, ...sketches.map((earlier) => estimateSharedPersons(ids, earlier.persons))),
	};
}

function estimateSharedPersons(one: PersonSketch, other: PersonSketch | undefined): number {
	if (other === undefined) return 0;
	const shared = new Set(one.digests).intersection(new Set(other.digests)).size;
	return Math.round((shared * DIGEST_RANGE) / Math.min(one.threshold, other.threshold));
}
