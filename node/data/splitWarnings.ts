/** Registration warnings about repeated rows. They depend on exact counts, so only the operator sees them. */

import { isIdentifierName } from "../../src/data/identifierNames.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { shortList } from "../../src/data/shortList.ts";
import { MAX_COUNTED_TRAINING_ROWS } from "../../src/data/split/splitSurvey.ts";
import type { RowWarning } from "../../src/data/survey/recordSurvey.ts";
import type { RepeatedKeys } from "../../src/data/survey/repeatedKeys.ts";
import {
	COUNTED_TWICE,
	copiesAmong,
	type FileSamples,
	repetitionsAmong,
} from "../../src/data/survey/repeatedRecords.ts";
import { warnOfPersons } from "./describing/repeatedIds.ts";
import { countCommonRows } from "./overlap/extract.ts";
import { areNumberedAlike, countRenumberedRows } from "./overlap/rowNumbers.ts";
import { DIGEST_RANGE, type Sketch } from "./overlap/sketch.ts";
import { type RegisteredDataset, splitKind } from "./registered.ts";
import { fileName } from "./sources/folders/shownPaths.ts";
import type { FolderLocation, StreamedLocation, UnreadFile } from "./sources/location.ts";

/** Far outside the error of the sketch's estimate of distinct rows. */
const MIN_DISTINCT_SHARE = 0.75;

export function repeatedKeyWarning(
	columns: readonly string[],
	{ keys, maxRows, isPartial }: RepeatedKeys,
): RowWarning {
	const atLeast = isPartial ? "at least " : "";
	const finding = `The key "${columns.join(", ")}" repeats: ${atLeast}${keys} ${keys === 1 ? "key has" : "keys have"} more than one row, and the most frequent has ${atLeast}${maxRows}. Jobs that join records by key refuse repeated keys.`;
	return warnOfPersons("repeatedKey", finding, columns.length === 1 ? columns[0]! : "COLUMN");
}

/** Whether two different records are unlikely to have equal rows. */
export function hasIds({ key }: DatasetSchema, columns: readonly string[] = []): boolean {
	return key !== undefined || columns.some(isIdentifierName);
}

/** Returns the columns of cells that all files of a folder have. */
export function wholeColumns(
	location: StreamedLocation | UnreadFile,
	cellColumns: readonly string[] = [],
): string[] {
	const columns = ("columns" in location && location.columns) || [];
	const partial = new Set(
		columns.filter(({ isPartial }) => isPartial).map(({ name, hashedAs }) => hashedAs ?? name),
	);
	return cellColumns.filter((name) => !partial.has(name));
}

/** Warns of files that repeat records of earlier ones. Samples miss a small file, so whole files are compared too. */
export function repeatedFileWarnings(
	folder: FolderLocation,
	samples: FileSamples,
	isIdentified: boolean,
): RowWarning[] {
	const found = new Map(
		repetitionsAmong(samples.files, samples.rate, isIdentified).map((one) => [one.part, one]),
	);
	const firstOf = new Map<string, number>();
	for (const [part, { fingerprint, records: rows }] of folder.files.entries()) {
		const earlier = firstOf.get(`${fingerprint}/${rows}`);
		if (earlier === undefined) firstOf.set(`${fingerprint}/${rows}`, part);
		else found.set(part, { part, earlier, rows });
	}
	const nameOf = (index: number) => fileName(folder.path, folder.files[index]!.path, index);
	const files = [...found.values()].map(
		({ part, earlier, rows }) =>
			`${nameOf(part)} has ${samples.rate < 1 ? "about " : ""}${rows} of ${nameOf(earlier)}`,
	);
	if (files.length === 0) return [];
	const message = `Files repeat records of earlier files: ${shortList(files)}. ${COUNTED_TWICE} Export the table to an empty folder.`;
	return [{ kind: "repeatedRecords", message }];
}

/**
 * Warns of more identical rows than chance explains, wherever they are.
 * @param repeatedRows the split's exact count. The sketch alone would take the times of one day, and long ids, for equal.
 */
export function copiedRowWarnings({ counts, threshold }: Sketch, repeatedRows: number): RowWarning[] {
	const copies = (copiesAmong(counts) * DIGEST_RANGE) / threshold;
	if (copies === 0 || 2 * repeatedRows < copies) return [];
	const message = `${repeatedRows} rows repeat an earlier one in every column, as when an export is appended twice. ${COUNTED_TWICE} Remove the copies.`;
	return [{ kind: "repeatedRecords", message }];
}

/** Estimates the number of rows that two tables with the same columns have in common beyond chance. */
export function equalRowsIn(earlier: Sketch, added: Sketch, isIdentified: boolean): number {
	const threshold = Math.min(earlier.threshold, added.threshold);
	const samples = [earlier, added].map(
		({ digests, counts }) =>
			new Map([...digests].flatMap((digest, row) => (digest < threshold ? [[digest, counts[row]!]] : []))),
	);
	const rate = threshold / DIGEST_RANGE;
	const rows =
		repetitionsAmong(samples, rate, isIdentified)[0]?.rows ?? countCommonRows(earlier, added, isIdentified);
	return rows > 0 && !areNumberedAlike(earlier, added, rows * rate)
		? rows
		: countRenumberedRows(earlier, added);
}

/** @param earlier the registration whose split the dataset continues */
export function splitWarnings(
	dataset: RegisteredDataset,
	sketch: Sketch,
	earlier: RegisteredDataset | undefined,
): string[] {
	const kind = splitKind(dataset);
	if (kind === "occurrences" || kind === "person") return [];
	const cause =
		kind === "cells"
			? `its public size is above ${MAX_COUNTED_TRAINING_ROWS.toLocaleString("en-US")} training rows`
			: "it keeps the train/test split of an earlier release";
	const warnings: string[] = [];
	if (hasIdenticalRows(sketch, dataset.trainingRows + dataset.heldOutRows))
		warnings.push(
			`The dataset has identical rows, and ${cause}, so all copies of a row are on the same side of the split. If many rows repeat, test metrics are biased. To split the copies independently, add a column with a unique id for each row and list it under \`ignore\`.`,
		);
	if (kind === "raw" && dataset.revision !== earlier?.revision)
		warnings.push(
			`The file differs from the one registered before, and ${cause}, which depends on how cells are written. A row that was edited or saved with another spelling may have moved between the training and test sets, so earlier models may have been trained on rows of the test set.`,
		);
	return warnings;
}

function hasIdenticalRows({ counts, threshold }: Sketch, rows: number): boolean {
	const distinct = (counts.length * DIGEST_RANGE) / threshold;
	return counts.some((count) => count > 1) || distinct < MIN_DISTINCT_SHARE * rows;
}
