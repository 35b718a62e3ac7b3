/**
 * The registration pass over a dataset. It detects the format, validates every record and counts the
 * train/test split.
 */

import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import { passOver } from "#src/data/batches/streamedPass.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { keyColumnsOf } from "#src/data/features/keyColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import { fileSchema } from "#src/data/mapping/fileSchema.ts";
import { listAbsentColumns } from "#src/data/mapping/keys.ts";
import { PersonSurvey } from "#src/data/persons/personSurvey.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { changed, isLegacySplit, personSplitter } from "#src/data/split/split.ts";
import { manyCellsInFiles } from "#src/data/survey/manyCells.ts";
import { describeNonRecords } from "#src/data/survey/nonRecords.ts";
import { type DataSummary, type RowWarning, withWarnings } from "#src/data/survey/recordSurvey.ts";
import type { RepeatedKeys } from "#src/data/survey/repeatedKeys.ts";
import { unusable } from "#src/data/survey/unusableRecords.ts";
import { closing } from "#src/resources.ts";
import { HELD_OUT_FRACTION } from "#src/techniques/training/local/localData.ts";
import {
	type IdSampler,
	type IdScreen,
	listIdColumns,
	repeatedIdsIn,
	repeatedIdWarning,
} from "../describing/repeatedIds.ts";
import { headerlessWarning } from "../files/textWarnings.ts";
import { PersonSketchBuilder, sketchIds } from "../overlap/personSketch.ts";
import type { CellCounts } from "../sources/columns/cellCounts.ts";
import { SharedEngine } from "../sources/engine/lockedEngine.ts";
import { digestOf, versionOf } from "../sources/fileDigest.ts";
import { recognized, requireUnchanged, type StreamedLocation } from "../sources/location.ts";
import { inColumnsNotation, inNotation } from "../sources/notation.ts";
import { examined, limitsOf } from "../sources/openLocation.ts";
import { textsUntil } from "../sources/sourceFormats.ts";
import {
	copiedRowWarnings,
	hasIds,
	repeatedFileWarnings,
	repeatedKeyWarning,
	wholeColumns,
} from "../splitWarnings.ts";
import { reading } from "./cohortSet.ts";
import { digestOfNames } from "./earlierSplit.ts";
import { splitIn } from "./jobRecords.ts";
import type { MapExecutor } from "./mapExecutor.ts";
import { surveyClusters } from "./registration/clusterSurvey.ts";
import { withImages } from "./registration/imageSurvey.ts";
import { examiningPasses, idSampler, validateShards } from "./registration/passes.ts";
import { SurveyTotals } from "./registration/surveyTotals.ts";
import { unspacedTextWarnings } from "./registration/textSurvey.ts";
import { rowsIn } from "./shards.ts";
import type { Mapper } from "./slots.ts";
import type { Surveyed, SurveyedSet } from "./streamTasks.ts";

/**
 * @param executor reads the shards of a folder; without it, this thread reads everything
 * @throws AlthingError `data.*` with everything that is wrong with the records; `data.pass_ended`
 */
export async function surveySet(
	{ except, earlier, notation, ...set }: SurveyedSet,
	signal: AbortSignal,
	executor?: MapExecutor,
): Promise<Surveyed> {
	const { location: given, description, settings, stated, known } = set;
	const mapper = executor && { executor, signal };
	// Starting an engine takes longer than reading a small file, so a file's passes share one.
	await using shared = closing(new SharedEngine(given.kind === "file" ? [given] : [], limitsOf(settings)));
	const surveyOf = (location: StreamedLocation, counts?: CellCounts) => {
		// A person's rows are counted together, and may be in any file.
		const isSharded = location.kind === "folder" && description.person === undefined;
		const survey = (source: RecordSource) =>
			surveyAt({ ...set, location }, source, signal, isSharded ? mapper : undefined);
		return reading({ ...set, location }, survey, {
			raw: true,
			cells: true,
			written: true,
			counts,
			signal,
			shared,
		});
	};

	if (known !== undefined) {
		const found = given.kind === "file" ? await recognized(given, description) : given;
		return await surveyOf({ ...(notation ? inNotation(found, notation) : found), ...known });
	}

	let early: Surveyed | undefined;
	const earlyPass = async (guessed: StreamedLocation, counts: CellCounts) => {
		early = await surveyOf(guessed, counts);
	};
	const how = { stated, signal, shared, except, earlier, passes: mapper && examiningPasses(set, mapper) };
	// The split of release 0.1 takes a second pass, which would count every cell again.
	const { location, warnings } = await examined(given, description, settings, {
		...how,
		...(set.split !== "scaled" && { earlyPass }),
	});
	const surveyed =
		early !== undefined && isDeepStrictEqual(early.location.formats, location.formats)
			? { ...early, location: { ...early.location, ...location } }
			: await surveyOf(location);
	const toSketch = set.sketchKey && inColumnsNotation(location);
	const { sketch } = toSketch ? await surveyOf(toSketch) : surveyed;
	return { ...surveyed, sketch, summary: withWarnings(surveyed.summary, warnings) };
}

/** How the records divide into the training and test sets. */
type SplitCounts = Pick<Surveyed, "split" | "splitColumnsDigest" | "heldOutRows" | "occurrences" | "persons">;

async function surveyAt(
	set: SurveyedSet & { readonly location: StreamedLocation },
	source: RecordSource,
	signal: AbortSignal,
	mapper: Mapper | undefined,
): Promise<Surveyed> {
	const { location, description, split: kind, sketchKey } = set;
	const local = fileSchema(description, location.mapping);
	const personSurvey =
		kind === "person" ? new PersonSurvey(personSplitter(splitIn(set)).isHeldOut) : undefined;
	const personSketch =
		description.person === undefined ? undefined : sketchKey && new PersonSketchBuilder(sketchKey);
	const folderRows = location.kind === "folder" ? rowsIn(location.files) : 0;
	const totals = new SurveyTotals(set, source, folderRows);
	if (mapper !== undefined) await validateShards(set, folderRows, totals, mapper);
	else
		await totals.read(signal, (chunk) => {
			const earlierRows = personSurvey?.add(chunk);
			personSketch?.add(chunk, earlierRows);
		});
	const { records, keys, sketch, rawHeldOutRows } = totals;
	const summary = await records.summary(source.columns, source.texts);
	if (location.kind === "folder" && summary.rows !== folderRows) throw changed(source.name);
	requireRecords(source, location, summary, description);
	const found = totals.split.finish();
	const allColumns = digestOfNames(source.allColumns);
	const cellColumns = digestOfNames(source.cellColumns ?? source.allColumns);
	const byPerson = personSurvey?.finish();
	const countSplit = async (): Promise<SplitCounts> => {
		if (byPerson !== undefined) {
			const { heldOutRows, persons } = byPerson;
			// The file's name for the column: a mapping that takes the persons from another one is another split.
			return {
				split: kind,
				splitColumnsDigest: digestOfNames([personName(source, local.person!)]),
				heldOutRows,
				persons,
			};
		}
		if (isLegacySplit(kind)) {
			const heldOutRows =
				kind === "raw" ? rawHeldOutRows : await heldOutOfScaled(source, description, set.splitKey, signal);
			return { split: kind, splitColumnsDigest: allColumns, heldOutRows };
		}
		const { heldOutRows, assignment, repeatedRows } = found;
		return {
			split: found.kind,
			splitColumnsDigest: cellColumns,
			heldOutRows,
			occurrences: { assignment, repeatedRows },
		};
	};
	const counted = await countSplit();
	const idColumns = personSketch ? [] : listIdColumns(description, location.mapping, summary.rows);
	const idsKey = idColumns.length > 0 ? sketchKey : undefined;
	const ids = idsKey && (await sketchIds(idsKey, textsUntil(source, signal), idColumns));
	const sampler = mapper && idSampler(set, mapper);
	const repetitions = totals.ids
		? await repetitionWarnings(source, local, keys.finish(), totals.ids, signal, sampler)
		: [];
	const files =
		location.kind === "folder" && location.files.map((file, i) => ({ ...file, ...totals.files[i] }));
	if (files && totals.samples)
		repetitions.push(
			...repeatedFileWarnings(
				{ ...location, files },
				totals.samples,
				hasIds(local, wholeColumns(location, source.cellColumns)),
			),
		);
	const sketched = sketch?.finish();
	if (sketched && totals.ids && !repetitions.some(({ kind }) => kind === "repeatedRecords"))
		repetitions.unshift(...copiedRowWarnings(sketched, found.repeatedRows));
	const isNewFile = "sizeBytes" in location && set.known === undefined;
	const version = isNewFile && (await versionOf(location));
	const digest = isNewFile && (await digestOf(location, signal));
	// The file must not have changed while it was counted.
	await requireUnchanged(location);
	const nameOf = source.texts?.files?.nameOf;
	const fileWarnings = [
		...(nameOf ? manyCellsInFiles(summary, records.files, nameOf) : []),
		...(await unspacedTextWarnings(local, source, signal)),
		...(await surveyClusters(description, location, source, signal)),
	];
	const absent = listAbsentColumns(location.mapping);
	const surveyed: Surveyed = {
		location: { ...location, ...(files && { files }), ...(digest && version && { digest, version }) },
		columns: source.columns,
		...counted,
		content: `${allColumns}/${summary.rows}/${records.content}`,
		fingerprint: `${cellColumns}/${summary.rows}/${found.fingerprint}`,
		trainingRows: summary.rows - counted.heldOutRows,
		summary: {
			...summary,
			...(fileWarnings.length > 0 && { fileWarnings }),
			...(absent.length > 0 && { absent }),
			...(byPerson && { persons: byPerson.summary }),
			...(repetitions.length > 0 && { repetitions }),
		},
		sketch: sketched && { ...sketched, persons: personSketch?.finish(), ids },
	};
	return withImages(surveyed, set, source, signal);
}

/** Warns about signs that persons have several rows. It may leave a pass over the source unfinished. */
async function repetitionWarnings(
	source: RecordSource,
	description: DatasetSchema,
	repeatedKeys: RepeatedKeys | undefined,
	screen: IdScreen,
	signal: AbortSignal,
	sampler: IdSampler | undefined,
): Promise<RowWarning[]> {
	const key = keyColumnsOf(description);
	const ids = await repeatedIdsIn(source, screen.suspects(), signal, sampler);
	const header = source.texts?.columns.map(({ name }) => name);
	const ofIds = ids.map((name) => repeatedIdWarning(name, header));
	return [...(repeatedKeys ? [repeatedKeyWarning(key, repeatedKeys)] : []), ...ofIds];
}

/** A delivery's mapping may rename the person column, and the split stays the same. */
function personName({ texts }: RecordSource, person: string): string {
	return caseless(texts?.columns.find(({ name }) => caseless(name) === caseless(person))?.hashedAs ?? person);
}

function requireRecords(
	{ name }: RecordSource,
	location: StreamedLocation,
	summary: DataSummary,
	description: DatasetSchema,
): void {
	if (summary.rows === 0)
		throw new AlthingError("data.empty", `${name} has no records. Register a source that has at least one.`, {
			source: name,
		});
	const problem = unusable(name, summary, description);
	if (problem === undefined) return;
	// In that case, the columns are probably in a different order.
	const order =
		location.kind === "csv" && location.format?.header === "none" && headerlessWarning(location.format);
	// Filling in their cells would turn these rows into records.
	const others = (summary.nonRecords ?? []).map(
		(found) => `${describeNonRecords(found)}: remove those first, and do not fill them in.`,
	);
	throw new AlthingError(
		problem.code,
		[problem.message, order || [], others].flat().join(" "),
		problem.facts,
	);
}

/** Counts the test set of a dataset that keeps its split from release 0.1. */
async function heldOutOfScaled(
	source: RecordSource,
	description: DatasetSchema,
	splitKey: Uint8Array,
	signal: AbortSignal,
): Promise<number> {
	const request = { source, description, splitKey, heldOutFraction: HELD_OUT_FRACTION, count: true, signal };
	return (await passOver(request)).heldOutRows;
}
