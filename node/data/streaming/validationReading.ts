/** Reads a file or a dataset for a validation, and scores its rows with one model. */
import { dirname } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { NeededColumns } from "#src/analysis/validation/neededColumns.ts";
import { type ScoredRecords, type Scoring, scoreRecords } from "#src/analysis/validation/scoreRecords.ts";
import type { Scorer } from "#src/analysis/validation/scorer.ts";
import { findSubgroups, type Subgroups } from "#src/analysis/validation/subgroups.ts";
import { chunksUntil } from "#src/data/cancellation.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { readableColumns } from "#src/data/derivation/compile.ts";
import { EmbeddedCells } from "#src/data/features/embeddedCells.ts";
import { embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { settleDoubts } from "#src/data/survey/farValues.ts";
import type { UnregisteredFile } from "../checkedFile.ts";
import { openPrepared, type Prepared, prepareFile } from "../modelFile.ts";
import { closingAfter, openLocation } from "../sources/openLocation.ts";
import { withScoreColumn } from "../sources/scoreColumn.ts";
import { embedChunks } from "./embeddedChunks.ts";
import { TrainingComparison, type TrainingOverlap } from "./trainingOverlap.ts";
import type { ModelOnRecords, ValidationTask } from "./validationTask.ts";

const NO_PERSON =
	"The file lacks the schema's person column, so its rows are treated as independent. If a person has several rows, the intervals are too narrow.";

export type Reading = ModelOnRecords &
	Pick<ValidationTask, "by" | "where"> &
	Pick<Scoring, "wanted"> & {
		/** The column of scores that the model is compared with. */
		readonly scoreColumn?: string | undefined;
	};

export interface ScoredSource {
	readonly scored: ScoredRecords;
	readonly subgroups: Subgroups | undefined;
	readonly overlap: TrainingOverlap | undefined;
	/** Sentences about how the file was read. */
	readonly warnings: readonly string[];
	/** The file's columns that neither the model's schema nor the request names. */
	readonly unused: readonly string[];
	/** With a column of scores, its value in each row of the source. */
	readonly scores: Float64Array | undefined;
}

/** @throws AlthingError `data.*`, `evaluation.*`, `expression.*`, `model.*`, `query.*` */
export async function scoreSource(
	scorer: Scorer,
	reading: Reading,
	signal: AbortSignal,
): Promise<ScoredSource> {
	const { set, file, by, training, wanted, scoreColumn } = reading;
	const needed = new NeededColumns(scorer, reading.where);
	const isByName = set === undefined && "columns" in needed.derivation.from.features;
	const subgroups = by === undefined ? undefined : findSubgroups(by, needed.all, isByName);
	const prepare = async (groups: Subgroups | undefined): Promise<Prepared> =>
		set === undefined
			? await prepareFile(reading.file, { needed, subgroups: groups, scoreColumn }, signal)
			: {
					...set,
					columns: readableColumns(set.description),
					cohort: needed.cohort,
					warnings: [],
					unused: [],
				};
	const prepared = await prepare(subgroups);

	let scores: Float64Array | undefined;
	// The subgroups may come from the same column, and read it as text.
	if (scoreColumn !== undefined)
		scores = await readScoreColumn(
			subgroups?.isExtra ? await prepare(undefined) : prepared,
			scoreColumn,
			signal,
		);

	const comparison = training && new TrainingComparison(prepared, training);
	const refusesOutcomes = file !== undefined && !scorer.hasIntervals;
	const { learnedBuckets } = reading;
	const scoring = { ...prepared, scorer, needed, subgroups, wanted, refusesOutcomes, learnedBuckets };
	const scored = await readRecords(prepared, scoring, { file, comparison }, signal);
	if (scores !== undefined && scores.length !== scored.total) throw refuseChange();

	// A dataset had its checks when it was registered, and an external model has no ranges or lists but the file's own.
	const doubts = file === undefined || "external" in reading.model ? [] : scored.doubts;
	const warnings = [
		...prepared.warnings,
		...describeLacks(prepared, needed),
		...settleDoubts(doubts, file?.accept),
	];
	return {
		scored,
		subgroups,
		overlap: await comparison?.finish(signal),
		warnings,
		unused: prepared.unused,
		scores,
	};
}

function describeLacks({ description, cohort }: Prepared, needed: NeededColumns): string[] {
	const lacksPerson = needed.derivation.from.person !== undefined && description.person === undefined;
	const uncheckedCohort = `The model was trained on rows where ${needed.cohort?.text}. The file lacks the columns needed to check this condition, so its rows are not filtered.`;
	return [...(lacksPerson ? [NO_PERSON] : []), ...(cohort === needed.cohort ? [] : [uncheckedCohort])];
}

export function refuseChange(): AlthingError {
	return new AlthingError(
		"data.changed",
		"The records changed while they were being read. Run the evaluation again.",
	);
}

async function readScoreColumn(prepared: Prepared, name: string, signal: AbortSignal): Promise<Float64Array> {
	const { location, description, scoreAt } = await withScoreColumn(prepared, name, signal);
	const opening = openLocation(location, description, prepared.settings, { raw: false, signal });
	return closingAfter(opening, async (source) => {
		const scores: number[] = [];
		for await (const { columns, rows } of chunksUntil(source, signal, { features: [scoreAt!], raw: [] }))
			for (let row = 0; row < rows; row++) scores.push(columns[scoreAt!]![row]!);
		return Float64Array.from(scores);
	});
}

/** A dataset has stored embeddings, and those of a file are computed while it is read. */
function readRecords(
	prepared: Prepared,
	scoring: Scoring,
	{ file, comparison }: { file: UnregisteredFile | undefined; comparison: TrainingComparison | undefined },
	signal: AbortSignal,
): Promise<ScoredRecords> {
	const { location, description, settings } = prepared;
	const embedded = embeddedColumnsOf(scoring.scorer.schema.features);
	const raw = comparison !== undefined;
	async function* readChunks(source: RecordSource) {
		for await (const chunk of chunksUntil(source, signal)) {
			comparison?.observe(source, chunk);
			yield { ...chunk, embeddings: source.embeddings };
		}
	}
	if (file === undefined) {
		const opening = openLocation(location, description, settings, { raw, embedded, signal });
		return closingAfter(opening, (source) => scoreRecords(readChunks(source), scoring));
	}

	// The column of the subgroups has codes of its own.
	const cells = new EmbeddedCells(description);
	const schema = embedded.length > 0 ? restoreColumn(cells.schema, scoring.subgroups) : description;
	const folders = {
		images: location.kind === "folder" ? file.path : dirname(file.path),
		encoders: settings.encodersFolder ?? "",
	};
	return closingAfter(openPrepared(prepared, schema, { raw, signal }), (source) => {
		const chunks = readChunks(source);
		return scoreRecords(embedChunks(chunks, { embedded, columns: scoring.columns, cells, folders }), scoring);
	});
}

function restoreColumn(schema: DatasetSchema, subgroups: Subgroups | undefined): DatasetSchema {
	const { features } = schema;
	if (!subgroups?.isExtra || !("columns" in features)) return schema;
	return { ...schema, features: { ...features, columns: features.columns.with(-1, subgroups.column) } };
}
