/** Validates a model on all rows of a file or a dataset, in a stream thread. */
import { dirname } from "node:path";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { openFitScorer } from "../../../src/analysis/validation/fitScorer.ts";
import { measureRecords } from "../../../src/analysis/validation/measureRecords.ts";
import { NeededColumns } from "../../../src/analysis/validation/neededColumns.ts";
import {
	type ScoredRecords,
	type Scoring,
	scoreRecords,
} from "../../../src/analysis/validation/scoreRecords.ts";
import type { Scorer } from "../../../src/analysis/validation/scorer.ts";
import { findSubgroups, type Subgroups } from "../../../src/analysis/validation/subgroups.ts";
import { openTrainedScorer } from "../../../src/analysis/validation/trainedScorer.ts";
import { chunksUntil } from "../../../src/data/cancellation.ts";
import type { RecordSource } from "../../../src/data/columns.ts";
import { readableColumns } from "../../../src/data/derivation/compile.ts";
import { formatsFor, readingSchema, strictSchema } from "../../../src/data/derivation/inputSchemas.ts";
import { EmbeddedCells } from "../../../src/data/features/embeddedCells.ts";
import { embeddedColumnsOf } from "../../../src/data/features/featureColumns.ts";
import { caseless } from "../../../src/data/features/text.ts";
import { fileSchema } from "../../../src/data/mapping/fileSchema.ts";
import { fileNamer } from "../../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { closingAfter, examined, openLocation } from "../sources/openLocation.ts";
import { embedChunks } from "./embeddedChunks.ts";
import { type OpenedRecords, TrainingComparison } from "./trainingOverlap.ts";
import type { UnregisteredFile, ValidationResult, ValidationTask } from "./validationTask.ts";

const NO_PERSON =
	"The file lacks the schema's person column, so its rows are treated as independent. If a person has several rows, the intervals are too narrow.";

/** Records that are ready to be read. */
interface Prepared extends OpenedRecords, Pick<Scoring, "columns" | "cohort" | "refusesOutcomes"> {
	readonly warnings: readonly string[];
}

/** @throws AlthingError `data.*`, `evaluation.*`, `expression.*`, `model.*`, `query.*` */
export async function validateModel(task: ValidationTask, signal: AbortSignal): Promise<ValidationResult> {
	const { model, horizons } = task;
	const scorer =
		"fit" in model ? openFitScorer(model.fit, horizons) : await openTrainedScorer(model.trained, horizons);
	try {
		return await validateWith(scorer, task, signal);
	} finally {
		await scorer.dispose();
	}
}

async function validateWith(
	scorer: Scorer,
	task: ValidationTask,
	signal: AbortSignal,
): Promise<ValidationResult> {
	const { set, by, thresholds, training } = task;
	const { predicts } = scorer;
	if (thresholds !== undefined && predicts.task !== "classification")
		throw new AlthingError("rpc.invalid_params", "Only a classifier has thresholds. Leave them out.");

	const needed = new NeededColumns(scorer, task.where);
	const isByName = set === undefined && "columns" in needed.derivation.from.features;
	const subgroups = by === undefined ? undefined : findSubgroups(by, needed.all, isByName);
	const prepared: Prepared =
		set === undefined
			? await prepareFile(task.file, scorer, needed, subgroups, signal)
			: {
					...set,
					columns: readableColumns(set.description),
					cohort: needed.cohort,
					refusesOutcomes: false,
					warnings: [],
				};

	const comparison = training && new TrainingComparison(prepared, training);
	const scoring = { ...prepared, scorer, needed, subgroups };
	const scored = await readRecords(prepared, scoring, { file: task.file, comparison }, signal);
	return {
		predicts,
		rows: scored.total,
		excluded: scored.excluded,
		gaps: scored.gaps,
		performance: measureRecords(scored, scorer, subgroups, thresholds),
		overlap: await comparison?.finish(signal),
		warnings: prepared.warnings,
		notes: scorer.notes,
	};
}

/** A dataset has stored embeddings, and those of a file are computed while it is read. */
function readRecords(
	{ location, description, settings }: Prepared,
	scoring: Scoring,
	{ file, comparison }: { file: UnregisteredFile | undefined; comparison: TrainingComparison | undefined },
	signal: AbortSignal,
): Promise<ScoredRecords> {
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
	const schema = strictSchema(
		embedded.length > 0 ? restoreColumn(cells.schema, scoring.subgroups) : description,
	);
	const folders = {
		images: location.kind === "folder" ? file.path : dirname(file.path),
		encoders: settings.encodersFolder ?? "",
	};
	return closingAfter(openLocation(location, schema, settings, { raw, signal }), (source) => {
		const chunks = readChunks(source);
		return scoreRecords(embedChunks(chunks, { embedded, columns: scoring.columns, cells, folders }), scoring);
	});
}

function restoreColumn(schema: DatasetSchema, subgroups: Subgroups | undefined): DatasetSchema {
	const { features } = schema;
	if (!subgroups?.isExtra || !("columns" in features)) return schema;
	return { ...schema, features: { ...features, columns: features.columns.with(-1, subgroups.column) } };
}

/** As for a prediction, a file may lack the person and the columns that only the cohort needs. */
async function prepareFile(
	file: UnregisteredFile,
	scorer: Scorer,
	needed: NeededColumns,
	subgroups: Subgroups | undefined,
	signal: AbortSignal,
): Promise<Prepared> {
	const { derivation, cohort, condition } = needed;
	const { from } = derivation;
	const { path, sheet, mapping, settings, isRegistered, trainedOn } = file;
	const required = [...(condition?.columns ?? []), ...(subgroups ? [subgroups.column.name] : [])];

	async function examine(hasCohort: boolean, person: string | undefined): Promise<Prepared> {
		const named = [
			...needed.listSources([...required, ...((hasCohort && cohort?.columns) || [])]),
			...(subgroups?.isExtra ? [subgroups.column] : []),
		];
		// A file's own names mean nothing to a positional schema, so the file needs all its columns.
		const isPositional = !("columns" in from.features);
		const description = { ...(isPositional ? from : readingSchema(derivation, named)), person };
		const stated = formatsFor(fileSchema(description, mapping), file.stated);
		const unread = { kind: "file", path, sheet, stated, mapping } as const;
		const how = { isRegistered, trainedOn, signal };
		const { location, warnings } = await examined(unread, description, settings, how);
		return {
			location,
			description,
			settings,
			columns: isPositional ? readableColumns(from) : named,
			cohort: hasCohort ? cohort : undefined,
			refusesOutcomes: !scorer.hasIntervals,
			warnings,
		};
	}

	try {
		return await examine(true, from.person);
	} catch (error) {
		const missing = hasCode(error, "data.wrong_columns") ? error.facts.missing : undefined;
		if (!Array.isArray(missing)) throw error;
		const absent = new Set(missing.map((name) => caseless(String(name))));
		const isAbsent = (name: string) => absent.has(caseless(fileNamer(mapping)(name)));
		const lacksPerson = from.person !== undefined && isAbsent(from.person);
		const lacksCohort =
			cohort !== undefined && needed.listSources(cohort.columns).some(({ name }) => isAbsent(name));
		if (!lacksPerson && !lacksCohort) throw error;

		const prepared = await examine(!lacksCohort, lacksPerson ? undefined : from.person);
		const uncheckedCohort = `The model was trained on rows where ${cohort?.text}. The file lacks the columns to check that, so no row is left out for it.`;
		const warnings = [...(lacksPerson ? [NO_PERSON] : []), ...(lacksCohort ? [uncheckedCohort] : [])];
		return { ...prepared, warnings: [...prepared.warnings, ...warnings] };
	}
}
